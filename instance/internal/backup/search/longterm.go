package search

import (
	"context"
	"slices"

	"cnmsql.co/operator/instance/internal/backup/format"
	"cnmsql.co/operator/instance/internal/backup/repository"
	"cnmsql.co/operator/instance/protocol"
)

// OtherLongTerm describes the long-term backups in the other archives of the Cluster's name, where a recovery leaves them.
// It does not follow the parents, since one in between may be deleted. An error becomes an unusable entry.
func OtherLongTerm(ctx context.Context, d protocol.Destination) (others []protocol.CatalogAnswer, err error) {
	archives, err := repository.Archives(ctx, protocol.Recovery{Store: d.Store, Cluster: d.Cluster})
	for _, a := range archives {
		if a.ID == d.ArchiveID {
			continue
		}
		var c, held format.Catalog
		_, err := a.Repository.Refresh(ctx, &c)
		if err == nil {
			held, err = repository.InspectLongTerm(ctx, a.Repository, c)
		}
		backups := withLongTerm(nil, format.Catalog{LongTerm: c.LongTerm, Expired: c.Expired}, held)
		backups = slices.DeleteFunc(backups, func(b protocol.StoredBackup) bool { return len(b.KeptAs) == 0 })
		if err != nil {
			backups = []protocol.StoredBackup{{Unusable: protocol.FailureOf(err)}}
		}
		if len(backups) > 0 {
			others = append(others, protocol.CatalogAnswer{ArchiveID: a.ID, Backups: backups})
		}
	}
	return others, err
}
