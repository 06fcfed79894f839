package repository

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"cnmsql.co/operator/instance/backup/format"
	"cnmsql.co/operator/instance/backup/store"
	"cnmsql.co/operator/internal/protocol"
)

// ResolveLogical picks the archive that has the logical backup which a request means. Without a backupID, only the
// archives of one set of volumes may have logical backups: a guess could import a rehearsal or another Cluster's data.
func ResolveLogical(ctx context.Context, q protocol.Recovery) (*Repository, error) {
	s, codec, err := connect(q.Store)
	if err != nil {
		return nil, err
	}
	holders, choices, err := withLogical(ctx, s, codec, q)
	switch {
	case err != nil:
		return nil, err
	case len(holders) == 0:
		return nil, protocol.Failf(protocol.CauseBackupNotFound, "the store has no %s of Cluster %s: take a Backup with method logical, "+
			"or check the bucket, the path, the source's name, archiveID and backupID", strings.TrimSpace("logical backup "+q.BackupID), q.Cluster)
	case len(holders) == 1, q.BackupID != "", q.ArchiveID != "":
		return holders[0], nil
	}
	for _, r := range holders {
		a, err := r.Read(ctx)
		if err != nil {
			continue // It may need another key.
		}
		replaced, err := a.replaced(ctx)
		if err != nil {
			return nil, err
		}
		unrelated := func(other *Repository) bool {
			return other != r && !slices.ContainsFunc(replaced, func(e Archive) bool { return e.ID() == other.ID() })
		}
		if !slices.ContainsFunc(holders, unrelated) {
			return r, nil
		}
	}
	return nil, protocol.Failf(protocol.CauseAmbiguousArchive,
		"several Clusters named %s wrote logical backups to the store: set archiveID to one of %s", q.Cluster, strings.Join(choices, ", "))
}

// logicalArchives returns the IDs of the archives that a request may mean. A named one comes first, then those whose
// volumes it has adopted.
func logicalArchives(ctx context.Context, s store.Store, codec *store.Codec, q protocol.Recovery) ([]string, error) {
	ids, err := archiveIDs(ctx, s, q)
	if err != nil || q.ArchiveID == "" {
		return ids, err
	}
	return named(s, codec, q).withAdopted(ctx)
}

// withLogical returns the archives that have the requested logical backup, or any, with a description of each.
func withLogical(ctx context.Context, s store.Store, codec *store.Codec, q protocol.Recovery) (holders []*Repository, choices []string, err error) {
	ids, err := logicalArchives(ctx, s, codec, q)
	if err != nil {
		return nil, nil, err
	}
	for _, id := range ids {
		r := New(s, codec, format.Info{ID: id, Cluster: q.Cluster})
		all, err := LogicalsOf(r).List(ctx)
		if err != nil {
			return nil, nil, fmt.Errorf("archive %s: %w", id, err)
		}
		if !all.Has(q.BackupID) {
			continue
		}
		if n := len(all.Complete); n > 0 {
			id += " (newest " + all.Complete[n-1].ConsistentAt.UTC().Format(time.RFC3339) + ")"
		}
		holders, choices = append(holders, r), append(choices, id)
		if q.ArchiveID != "" {
			break
		}
	}
	return holders, choices, nil
}

// explainLogical adds the remedy to the refusal of a recovery that only a logical backup matches.
func explainLogical(ctx context.Context, s store.Store, codec *store.Codec, q protocol.Recovery, refusal error) error {
	const remedy = "load it with bootstrap.initdb.import instead of bootstrap.recovery, or with a Restore"
	if protocol.CauseOf(refusal) != protocol.CauseBackupNotFound {
		return refusal
	}
	switch holders, _, err := withLogical(ctx, s, codec, q); {
	case err != nil, len(holders) == 0:
		return refusal
	case q.BackupID != "":
		return protocol.Failf(protocol.CauseLogicalBackup, "backup %s is a logical backup, which is no base of a recovery: %s", q.BackupID, remedy)
	}
	return protocol.Failf(protocol.CauseLogicalBackup, "the store has no base backup of Cluster %s, but a logical backup: %s", q.Cluster, remedy)
}

// Named is an archive with the names that its keys begin with.
type Named struct {
	Cluster, ID string
	Repository  *Repository
}

// Archives opens the archives of a Cluster name, or of every Cluster in the store if the name is empty.
func Archives(ctx context.Context, q protocol.Recovery) ([]Named, error) {
	s, codec, err := connect(q.Store)
	if err != nil {
		return nil, err
	}
	clusters := []string{q.Cluster}
	if q.Cluster == "" {
		var objects []store.Object
		for o, err := range s.List(ctx, "", store.Shallow) {
			if err != nil {
				return nil, fmt.Errorf("listing the Clusters: %w", err)
			}
			objects = append(objects, o)
		}
		clusters = directories(objects, "")
	}
	var all []Named
	for _, q.Cluster = range clusters {
		ids, err := archiveIDs(ctx, s, q)
		if err != nil {
			return nil, err
		}
		for _, id := range ids {
			all = append(all, Named{q.Cluster, id, New(s, codec, format.Info{ID: id, Cluster: q.Cluster})})
		}
	}
	return all, nil
}
