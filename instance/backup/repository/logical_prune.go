package repository

import (
	"context"
	"slices"
	"strings"
	"time"

	"cnmsql.co/operator/instance/backup/format"
	"cnmsql.co/operator/instance/backup/store"
	"cnmsql.co/operator/internal/protocol"
)

// sweep deletes expired logical backups, and the parts of those that never got a manifest. It adds to the result.
func (l Logicals) sweep(ctx context.Context, job protocol.PruneJob, now time.Time, result *protocol.PruneResult) (deleted int, err error) {
	all, err := l.List(ctx)
	if err != nil {
		return 0, err
	}
	if len(all.Unreadable) > 0 {
		result.Warning = strings.TrimPrefix(result.Warning+"; kept: "+all.Unreadable[0].Message, "; ")
	}
	var usable []format.Logical
	for _, m := range all.Complete {
		// A backup that cannot be read must not displace the older ones.
		switch err := l.Check(ctx, m); {
		case err == nil:
			usable = append(usable, m)
		case !lost(err) && protocol.CauseOf(err) != protocol.CauseWrongEncryptionKey:
			return 0, err
		}
	}
	var deleteBefore time.Time
	result.LogicalKeptFrom, deleteBefore = format.ExpireLogical(usable, job.Retention, now)
	candidates := slices.DeleteFunc(slices.Clone(all.unfinished), func(id string) bool { return slices.Contains(job.Active, id) })
	for _, m := range all.Complete {
		if m.ConsistentAt.Before(deleteBefore) && now.Sub(m.ConsistentAt) > job.Retention+format.Grace {
			candidates = append(candidates, m.ID)
		}
	}
	for _, id := range candidates {
		objects, err := l.r.list(ctx, format.LogicalDir(id), store.Recursive)
		if err != nil {
			return deleted, err
		}
		if !all.Has(id) && !abandoned(objects, now) {
			continue
		}
		if err := l.remove(ctx, id, objects); err != nil {
			return deleted, err
		}
		deleted += len(objects)
	}
	return deleted, nil
}

// delete removes a logical backup, and reports whether the ID was one. No recovery window needs it.
func (l Logicals) delete(ctx context.Context, id string) (bool, error) {
	if err := checkNames(id); err != nil {
		return false, err
	}
	objects, err := l.r.list(ctx, format.LogicalDir(id), store.Recursive)
	if err != nil || len(objects) == 0 {
		return false, err
	}
	if _, err := l.Manifest(ctx, id); err != nil && !lost(err) {
		return true, err
	}
	return true, l.remove(ctx, id, objects)
}

func (l Logicals) remove(ctx context.Context, id string, objects []store.Object) error {
	if err := l.r.remove(ctx, []store.Object{{Key: format.LogicalManifestKey(id)}}); err != nil {
		return err
	}
	return l.r.remove(ctx, objects)
}
