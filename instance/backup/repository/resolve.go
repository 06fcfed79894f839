package repository

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"cnmsql.co/operator/instance/backup/format"
	"cnmsql.co/operator/instance/backup/store"
	"cnmsql.co/operator/internal/protocol"
	"cnmsql.co/operator/internal/text/shortlist"
)

// Resolve picks the archive that a recovery request means, and plans the recovery from backups that a server can
// open. It only reads.
func Resolve(ctx context.Context, q protocol.Recovery, server format.Server) (*Repository, format.Plan, error) {
	s, codec, err := connect(q.Store)
	if err != nil {
		return nil, format.Plan{}, err
	}
	r, plan, err := ResolveIn(ctx, s, codec, q, server)
	return r, plan, explainLogical(ctx, s, codec, q, err)
}

// ResolveBootstrap is Resolve for a new Cluster, which also reaches the latest point of an archive without a backup.
func ResolveBootstrap(ctx context.Context, q protocol.Recovery, server format.Server) (*Repository, format.Plan, error) {
	r, plan, refusal := Resolve(ctx, q, server)
	cause := protocol.CauseOf(refusal)
	lacksBackup := cause == protocol.CauseBackupNotFound || cause == protocol.CauseAmbiguousArchive
	if !lacksBackup || q.Successor != nil || q.BackupID != "" || q.Target.Kind != protocol.TargetLatest {
		return r, plan, refusal
	}
	s, codec, err := connect(q.Store)
	if err != nil {
		return nil, plan, err
	}
	line, err := lineage(ctx, s, codec, q)
	if err != nil || !line[0].NeedsParent() {
		return nil, plan, refusal
	}
	return WithSnapshots(New(s, codec, line[0].Info), q.Snapshots).planFromParent(ctx, line, server, q.Target)
}

// ResolveIn is Resolve in a store that is open already.
func ResolveIn(ctx context.Context, s store.Store, codec *store.Codec, q protocol.Recovery, server format.Server) (*Repository, format.Plan, error) {
	if q.Successor != nil {
		return resolveSuccessor(ctx, s, codec, q, server)
	}
	if q.ArchiveID != "" {
		return resolveNamed(ctx, s, codec, q, server)
	}
	line, err := lineage(ctx, s, codec, q)
	if err != nil {
		return nil, format.Plan{}, err
	}
	if format.ReusedInLineage(line, q.Target) {
		return nil, format.Plan{}, format.Ambiguous(line, fmt.Sprintf("%s names different transactions in a Cluster and the one recovered from it", q.Target.GTIDs))
	}
	// Without an archiveID no Cluster is meant, so what an ancestor wrote after a recovery's target counts too.
	open := func(c format.Catalog) Archive { return WithSnapshots(New(s, codec, c.Info), q.Snapshots).With(c) }
	ancestors := func(yield func(Archive, error) bool) {
		for _, c := range line[1:] {
			if !yield(open(c), nil) {
				return
			}
		}
	}
	a, plan, err := open(line[0]).planAlong(ctx, ancestors, server, q.BackupID, q.Target)
	switch {
	case len(line) > 1 && protocol.CauseOf(err) == protocol.CauseBackupNotFound:
		return nil, format.Plan{}, format.Ambiguous(line, err.Error())
	case err != nil:
		return nil, format.Plan{}, err
	}
	plan.Unauthenticated, err = a.judgeChoice(ctx, line[slices.IndexFunc(line, func(c format.Catalog) bool { return c.Info.ID == a.ID() }):])
	return a.Repository, plan, err
}

// resolveNamed plans a recovery in the history of the archive that a request names.
func resolveNamed(ctx context.Context, s store.Store, codec *store.Codec, q protocol.Recovery, server format.Server) (*Repository, format.Plan, error) {
	if err := checkNames(q.Cluster, q.ArchiveID); err != nil {
		return nil, format.Plan{}, err
	}
	own, err := named(s, codec, q).Read(ctx)
	if err != nil {
		return nil, format.Plan{}, fmt.Errorf("archive %s: %w", q.ArchiveID, err)
	}
	a, plan, err := own.PlanInHistory(ctx, server, q.BackupID, q.Target)
	switch {
	case protocol.CauseOf(err) == protocol.CauseBackupNotFound && !own.hasBase() && own.Content.Since().IsZero() && len(q.Adopted) == 0:
		return nil, format.Plan{}, noBackup(q.Cluster)
	case err != nil:
		return nil, format.Plan{}, err
	}
	plan.Unauthenticated, err = a.judgeChoice(ctx, []format.Catalog{a.Content})
	return a.Repository, plan, err
}

// named returns the archive that a request names.
func named(s store.Store, codec *store.Codec, q protocol.Recovery) *Repository {
	info := format.Info{ID: q.ArchiveID, Cluster: q.Cluster}
	if len(q.Adopted) > 0 {
		info.Adopted, info.AdoptedEarlier = q.Adopted[0], q.Adopted[1:]
	}
	return WithSnapshots(New(s, codec, info), q.Snapshots)
}

func noBackup(cluster string) error {
	return protocol.Failf(protocol.CauseBackupNotFound, "the store has no backup of Cluster %s: check the bucket, the path, the source's name and archiveID", cluster)
}

// judgeChoice returns the warning about this archive, which is the first of a lineage. Anyone can add an archive that
// claims to descend from an authenticated one, so the user must choose it.
func (r *Repository) judgeChoice(ctx context.Context, line []format.Catalog) (string, error) {
	warning, err := r.Warning(ctx)
	if err != nil || !r.hasKey() {
		return "", err
	}
	if warning == "" {
		return r.ignoredDocuments(ctx, line[0]), nil
	}
	for _, ancestor := range line[1:] {
		switch authenticated, err := New(r.store, r.codec, ancestor.Info).Authenticated(ctx); {
		case err != nil:
			return "", err
		case authenticated:
			return "", format.Ambiguous(line, "archive "+r.info.ID+" is not authenticated, unlike the one that it names as its source")
		}
	}
	return warning, nil
}

// ignoredDocuments warns of those of an authenticated archive that a recovery does not trust, and can do without.
func (r *Repository) ignoredDocuments(ctx context.Context, c format.Catalog) string {
	if c.Index != nil && c.Index.Unverified {
		return "No identity in encryptionKey authenticates the index of the binary logs, so commits after the backup may be missing."
	}
	for _, u := range c.Unreadable {
		if u.Cause == protocol.CauseObjectDamaged {
			return format.ManifestKey(u.ID) + " is damaged or not authenticated, so that backup was ignored. Check who can write to the store."
		}
	}
	_, info := get[format.Info](ctx, r, format.InfoKey)
	_, expired := get[format.Expired](ctx, r, format.ExpiredKey)
	if protocol.CauseOf(info) == protocol.CauseObjectDamaged || protocol.CauseOf(expired) == protocol.CauseObjectDamaged {
		return "The data is authenticated, but archive.json or expired.json is not, and was ignored. Check who can write to the store."
	}
	return ""
}

// lineage reads the archives that a request may mean, last descendant first.
func lineage(ctx context.Context, s store.Store, codec *store.Codec, q protocol.Recovery) ([]format.Catalog, error) {
	ids, err := archiveIDs(ctx, s, q)
	if err != nil {
		return nil, err
	}
	var all []format.Catalog
	for _, id := range ids {
		c, err := New(s, codec, format.Info{ID: id, Cluster: q.Cluster}).Catalog(ctx)
		if lost(err) && len(ids) > 1 {
			return nil, fmt.Errorf("archive %s (archiveID selects one of %s): %w", id, shortlist.Of(ids), err)
		} else if err != nil {
			return nil, fmt.Errorf("archive %s: %w", id, err)
		}
		// The keys say where the archive is, also if it was copied from elsewhere.
		c.Info.ID, c.Info.Cluster = id, q.Cluster
		if q.BackupID != "" && (c.Has(q.BackupID) || c.Retains(q.BackupID)) {
			return []format.Catalog{c}, nil
		}
		all = append(all, c)
	}
	if q.BackupID != "" && len(all) > 1 {
		return nil, protocol.Failf(protocol.CauseBackupNotFound, "no archive of Cluster %s has a backup %s: check backupID", q.Cluster, q.BackupID)
	}
	line, err := format.Lineage(all)
	if err == nil && len(line) == 0 {
		err = noBackup(q.Cluster)
	}
	return line, err
}

func archiveIDs(ctx context.Context, s store.Store, q protocol.Recovery) ([]string, error) {
	if q.ArchiveID != "" {
		return []string{q.ArchiveID}, checkNames(q.Cluster, q.ArchiveID)
	}
	if err := checkNames(q.Cluster); err != nil {
		return nil, err
	}
	var objects []store.Object
	for o, err := range s.List(ctx, q.Cluster+"/", store.Shallow) {
		if err != nil {
			return nil, fmt.Errorf("listing the archives of %s: %w", q.Cluster, err)
		}
		objects = append(objects, o)
	}
	return directories(objects, q.Cluster+"/"), nil
}

// ReadNamed reads the archive that a request names by its ID.
func ReadNamed(ctx context.Context, q protocol.Recovery) (Archive, error) {
	s, codec, err := connect(q.Store)
	if err = cmp.Or(err, checkNames(q.Cluster, q.ArchiveID)); err != nil {
		return Archive{}, err
	}
	return named(s, codec, q).Read(ctx)
}
