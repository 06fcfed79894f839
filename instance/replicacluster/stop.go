package replicacluster

import (
	"context"
	"fmt"
	"strconv"
	"sync"

	"cnmsql.co/operator/instance/server/mysql"
	"cnmsql.co/operator/internal/clock"
)

// StopChannel runs the statement that stops a feed's channel. It kills an applier that does not stop within applierGrace:
// one that waits for a client's lock, or for the rest of a transaction. Its transactions are rolled back.
func StopChannel(ctx context.Context, server *mysql.Server, channel, statement string) error {
	// The threads are listed first, because queries about replication can wait for the stop.
	appliers, err := mysql.NamedRows(ctx, server, statements{server.Dialect()}.appliers(channel))
	if err != nil {
		return fmt.Errorf("listing the applier's threads: %w", err)
	}
	var killing sync.WaitGroup
	defer killing.Wait()
	waiting, stopped := context.WithCancel(ctx)
	defer stopped()
	killing.Go(func() {
		for clock.Sleep(waiting, applierGrace) {
			kill(waiting, server, appliers)
		}
	})
	return mysql.StopThreads(ctx, server, statement)
}

// kill ignores errors, because the stop reports its own result.
func kill(ctx context.Context, server *mysql.Server, sessions []map[string]string) {
	for _, row := range sessions {
		if id, err := strconv.ParseUint(row["id"], 10, 64); err == nil {
			_ = mysql.KillSession(ctx, server, id)
		}
	}
}
