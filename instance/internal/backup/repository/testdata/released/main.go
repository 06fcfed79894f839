// Command released runs one task of a released version on a volume store, and prints the cause of its failure. It is
// compiled within the source of that version.
package main

import (
	"context"
	"fmt"
	"os"
	"time"

	"cnmsql.co/operator/instance/internal/repository"
	"cnmsql.co/operator/instance/protocol"
)

func main() {
	ctx, later := context.Background(), time.Now().AddDate(10, 0, 0)
	r, err := repository.Open(protocol.Destination{Store: protocol.Store{Directory: os.Args[1]}, Cluster: "c1", ArchiveID: "first"})
	if err != nil {
		panic(err)
	}
	switch os.Args[2] {
	case "read":
		_, err = r.Catalog(ctx)
	case "backup":
		err = r.Init(ctx)
	case "prune":
		_, err = r.Prune(ctx, protocol.PruneJob{Retention: time.Hour}, later)
	case "prune-later":
		for year := 1; year <= 3 && err == nil; year++ {
			_, err = r.Prune(ctx, protocol.PruneJob{Retention: time.Hour}, later.AddDate(year, 0, 0))
		}
	case "delete-live":
		_, err = r.Delete(ctx, protocol.DeleteJob{BackupID: "full", Live: true}, later)
	case "delete":
		_, err = r.Delete(ctx, protocol.DeleteJob{BackupID: "full"}, later)
	case "delete-all":
		_, err = r.Delete(ctx, protocol.DeleteJob{}, later)
	}
	fmt.Println(protocol.CauseOf(err))
}
