package repository

import (
	"context"
	"slices"
	"time"

	"cnmsql.co/operator/instance/backup/format"
	"cnmsql.co/operator/instance/backup/store"
	"cnmsql.co/operator/internal/protocol"
)

// findNeeds finds the differential backups that have not expired. They include those whose manifest is unreadable, and
// those that may still get one: the active ones, and any with a recent object. It adds the long-term backups.
func findNeeds(ctx context.Context, r *Repository, c format.Catalog, active []string, now time.Time) (format.Needs, error) {
	ids, _, err := r.baseIDs(ctx)
	if err != nil {
		return nil, err
	}
	needs := append(c.LongTerm.Needs(), c.Differentials()...)
	for _, id := range ids {
		if c.Expired.HasBase(id) || slices.ContainsFunc(c.Bases, func(m format.Manifest) bool { return m.ID == id }) {
			continue
		}
		objects, err := r.list(ctx, format.BaseDir(id), store.Recursive)
		if err != nil {
			return nil, err
		}
		if !c.Has(id) && !slices.Contains(active, id) && abandoned(objects, now) {
			continue
		}
		for _, o := range objects {
			if need, is := format.ParseNeedKey(o.Key); is {
				needs = append(needs, need)
			}
		}
	}
	return needs, nil
}

// deleteBase removes a base backup that no differential one needs. One that is needed expires instead, and is removed
// with the last of those, here or by Prune.
func deleteBase(ctx context.Context, r *Repository, job protocol.DeleteJob, now time.Time) (protocol.DeleteResult, error) {
	c, err := r.withoutIndex(ctx)
	if err != nil {
		return protocol.DeleteResult{}, err
	}
	if c.LongTerm.Holds(job.BackupID) {
		return protocol.DeleteResult{Kept: true, LongTerm: true}, nil
	}
	needs, err := findNeeds(ctx, r, c, []string{job.Running}, now)
	if err != nil {
		return protocol.DeleteResult{}, err
	}
	needs = slices.DeleteFunc(needs, func(n format.Need) bool { return n.ID == job.BackupID })
	if by := needs.Of(job.BackupID); by != "" {
		_, err := put(ctx, r, format.ExpiredKey, c.Expired.WithDeleted(job.BackupID, now), store.PutOptions{})
		return protocol.DeleteResult{Kept: true, NeededBy: by}, err
	}
	if job.Live && c.Expired.HasBase(job.BackupID) { // It is left to its grace period.
		return protocol.DeleteResult{}, nil
	}
	ids := []string{job.BackupID}
	for _, b := range c.Expired.Bases {
		if b.Deleted && needs.Of(b.ID) == "" {
			ids = append(ids, b.ID)
		}
	}
	for _, id := range ids {
		objects, err := r.list(ctx, format.BaseDir(id), store.Recursive)
		if err == nil {
			err = r.removeBase(ctx, id, objects)
		}
		if err != nil {
			return protocol.DeleteResult{}, err
		}
	}
	return protocol.DeleteResult{}, nil
}
