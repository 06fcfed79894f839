package search

import (
	"context"
	"slices"

	"cnmsql.co/operator/instance/backup/format"
	"cnmsql.co/operator/instance/backup/repository"
	"cnmsql.co/operator/internal/protocol"
)

// Open reads the archive of a destination.
func Open(ctx context.Context, d protocol.Destination) (repository.Archive, error) {
	r, err := repository.Open(d)
	if err != nil {
		return repository.Archive{}, err
	}
	return r.Read(ctx)
}

// History describes the archive of a destination, what it inherits from earlier ones, and other long-term backups.
func History(ctx context.Context, d protocol.Destination) (*protocol.CatalogAnswer, error) {
	own, err := Open(ctx, d)
	if err != nil {
		return nil, err
	}
	answer, err := Describe(ctx, own.Repository, own.Content)
	if err != nil {
		return nil, err
	}
	listed := map[string]bool{}
	for a, err := range own.Ancestors(ctx) {
		var earlier *protocol.CatalogAnswer
		if err == nil {
			earlier, err = describeInherited(ctx, a)
		}
		if err != nil { // An earlier archive may need another key, which must not hide the Cluster's own.
			earlier = &protocol.CatalogAnswer{ArchiveID: a.ID(), Backups: []protocol.StoredBackup{{Unusable: protocol.FailureOf(err)}}}
		}
		for _, b := range earlier.Backups {
			listed[a.ID()+"/"+b.ID] = true
		}
		if len(earlier.Backups)+len(earlier.Logical) > 0 {
			answer.Earlier = append(answer.Earlier, *earlier)
		}
	}
	answer.Others, err = otherLongTerm(ctx, d, listed)
	return answer, err
}

// describeInherited is Describe without what an ancestor has beyond the point at which its descendant was recovered.
func describeInherited(ctx context.Context, a repository.Archive) (*protocol.CatalogAnswer, error) {
	answer, err := Describe(ctx, a.Repository, a.Content)
	if err != nil {
		return nil, err
	}
	answer.Backups = slices.DeleteFunc(answer.Backups, func(b protocol.StoredBackup) bool {
		return !a.Inherits(a.Content.Timeline().History(b.GTIDs.Position()))
	})
	if a.Inherited != nil {
		answer.Logical = nil // They are in no recovery.
	}
	answer.Windows, err = a.Clip(ctx, answer.Windows)
	return answer, err
}

// otherLongTerm describes the long-term backups in the other archives of the Cluster's name, where a recovery leaves them.
// It does not follow the parents, since one in between may be deleted. An error becomes an unusable entry. It leaves out
// the backups that are listed already, as archive/backup.
func otherLongTerm(ctx context.Context, d protocol.Destination, listed map[string]bool) (others []protocol.CatalogAnswer, err error) {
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
		backups = slices.DeleteFunc(backups, func(b protocol.StoredBackup) bool { return listed[a.ID+"/"+b.ID] })
		if len(backups) > 0 {
			others = append(others, protocol.CatalogAnswer{ArchiveID: a.ID, Backups: backups})
		}
	}
	return others, err
}
