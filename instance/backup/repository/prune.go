package repository

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"golang.org/x/sync/errgroup"

	"cnmsql.co/operator/instance/backup/format"
	"cnmsql.co/operator/instance/backup/store"
	"cnmsql.co/operator/internal/protocol"
)

// Prune applies the retention policy. It records what expires now, and deletes what expired more than format.Grace ago
// and what failed backups and demoted primaries left behind. Without a readable index it deletes no chunk.
func (r *Repository) Prune(ctx context.Context, job protocol.PruneJob, now time.Time) (protocol.PruneResult, error) {
	var result protocol.PruneResult
	c, err := r.withoutIndex(ctx)
	if err != nil {
		return result, err
	}
	var warnings []string
	listed, err := r.index(ctx)
	switch {
	case protocol.CauseOf(err) == protocol.CauseUnknownFormat:
		return result, err
	case err != nil:
		listed = nil
		warnings = append(warnings, "no archived binary logs were deleted: "+err.Error())
	case listed != nil:
		c.Index = new(*listed)
		c.Index.Drop(c.Expired)
		c = c.Named()
	}
	// An unreadable backup must not displace the older ones.
	found, err := r.Inspector().inspectSome(ctx, c.Bases, nil)
	if err != nil {
		return result, err
	}
	c = r.Opening(c.With(found), format.Server{})
	longTerm, faults, err := chooseLongTerm(ctx, r, c, job.LongTerm)
	if err != nil {
		return result, err
	}
	c, warnings, result.LongTerm = c.WithPrimary(job.ServerVersion), append(warnings, faults...), reportLongTerm(longTerm)
	for _, u := range c.Unreadable {
		warnings = append(warnings, "kept: "+u.Message)
	}
	if kept := c.Kept(job.Retention, now); len(kept) > 0 && job.Retention > 0 {
		result.KeptFrom = kept[0].ConsistentAt
		if c.HeldBack(job.Retention, now) {
			warnings = slices.Insert(warnings, 0, "nothing after backup "+kept[0].ID+" expires, because all later backups are volume snapshots, "+
				"which do not survive the loss of the Kubernetes cluster: take a backup with method clone")
		}
	}
	result.Warning = strings.Join(warnings[:min(len(warnings), 3)], "; ")
	if c, err = expire(ctx, r, c, longTerm, job, now); err != nil {
		return result, err
	}
	for _, sweep := range []func() (int, error){
		func() (int, error) { return r.sweepBases(ctx, c, job.Active, now) },
		func() (int, error) { return r.sweepChunks(ctx, c, now) },
		func() (int, error) { return LogicalsOf(r).sweep(ctx, job, now, &result) },
	} {
		n, err := sweep()
		if result.Deleted += n; err != nil {
			return result, err
		}
	}
	_, err = put(ctx, r, format.ExpiredKey, c.Expired.Pending(listed, now), store.PutOptions{})
	return result, err
}

// expire records what is kept for the long term and what is given up, and returns the catalog with both.
func expire(ctx context.Context, r *Repository, c format.Catalog, longTerm format.LongTerm, job protocol.PruneJob, now time.Time) (format.Catalog, error) {
	stale, err := markLongTerm(ctx, r, c, longTerm)
	if err != nil {
		return c, err
	}
	// A differential backup that expires now still counts, so that its base outlasts its grace period. So does the mark of a
	// long-term backup that is released now.
	needs, err := findNeeds(ctx, r, c, job.Active, now)
	if err != nil {
		return c, err
	}
	needs = append(needs, longTerm.Needs()...)
	c.Expired, c.LongTerm = c.Expire(job.Retention, now).Keeping(needs, now), longTerm
	if _, err := put(ctx, r, format.ExpiredKey, c.Expired, store.PutOptions{}); err != nil {
		return c, err
	}
	return c, r.remove(ctx, stale)
}

// sweepBases deletes expired bases, and the parts of backups that never got a manifest.
func (r *Repository) sweepBases(ctx context.Context, c format.Catalog, active []string, now time.Time) (deleted int, err error) {
	ids, _, err := r.baseIDs(ctx)
	if err != nil {
		return 0, err
	}
	for _, id := range ids {
		expired := c.Expired.HasBase(id)
		if expired && c.Expired.Pending(nil, now).HasBase(id) || !expired && (c.Has(id) || c.LongTerm.Holds(id) || slices.Contains(active, id)) {
			continue
		}
		objects, err := r.list(ctx, format.BaseDir(id), store.Recursive)
		if err != nil {
			return deleted, err
		}
		if !expired && !abandoned(objects, now) {
			continue
		}
		if err := r.removeBase(ctx, id, objects); err != nil {
			return deleted, err
		}
		deleted += len(objects)
	}
	return deleted, nil
}

// abandoned reports whether objects are the remains of a failed backup. One that started after the list of active ones
// was made has recent objects.
func abandoned(objects []store.Object, now time.Time) bool {
	return !slices.ContainsFunc(objects, func(o store.Object) bool {
		_, isNeed := format.ParseNeedKey(o.Key)
		return !strings.HasSuffix(o.Key, ".part") && !isNeed || now.Sub(o.Modified) < format.Grace
	})
}

// sweepChunks deletes obsolete chunks and the indexes of earlier writers.
func (r *Repository) sweepChunks(ctx context.Context, c format.Catalog, now time.Time) (int, error) {
	if c.Index == nil {
		return 0, nil
	}
	var obsolete []store.Object
	indexed := indexedChunks(c.Index)
	for _, prefix := range []string{format.BinlogPrefix, format.IndexPrefix} {
		for o, err := range r.store.List(ctx, r.key(prefix), store.Recursive) {
			if err != nil {
				return 0, fmt.Errorf("listing %s: %w", r.key(prefix), err)
			}
			o.Key = strings.TrimPrefix(o.Key, r.key(""))
			w, n, ok := format.ParseChunkKey(o.Key)
			if !ok {
				w, ok = format.ParseIndexKey(o.Key)
				n = 0 // No span has a chunk 0, so an index is treated like a chunk that was not adopted.
			}
			if ok && !indexed.hasChunks(w, n, n) && c.Obsolete(w, n, o.Modified, now) {
				obsolete = append(obsolete, o)
			}
		}
	}
	return len(obsolete), r.remove(ctx, obsolete)
}

// indexedChunks returns the chunks of an index. Looking one up takes a binary search, where Obsolete visits every span.
func indexedChunks(x *format.Index) *inventory {
	v := newInventory(nil)
	for _, s := range x.AllSpans() {
		v.chunks[s.Writer] = append(v.chunks[s.Writer], numbers{s.First, s.Last})
	}
	return v
}

// Delete removes one base backup, unless it is long-term or a live archive or a differential backup needs it, or the
// whole archive.
func (r *Repository) Delete(ctx context.Context, job protocol.DeleteJob, now time.Time) (protocol.DeleteResult, error) {
	if job.BackupID == "" {
		return protocol.DeleteResult{}, r.deleteAll(ctx)
	}
	if logical, err := LogicalsOf(r).delete(ctx, job.BackupID); logical || err != nil {
		return protocol.DeleteResult{}, err
	}
	if _, err := r.Manifest(ctx, job.BackupID); err != nil && !absent(err) && protocol.CauseOf(err) != protocol.CauseObjectDamaged {
		return protocol.DeleteResult{}, err
	}
	if job.Live {
		c, err := r.Catalog(ctx)
		if err != nil {
			return protocol.DeleteResult{}, err
		}
		found, err := r.Inspector().inspectSome(ctx, c.Bases, nil)
		if err != nil {
			return protocol.DeleteResult{}, err
		}
		c = r.Opening(c.With(found), format.Server{}).WithPrimary(job.ServerVersion)
		if c.Needs(job.BackupID, job.Retention, now) {
			return protocol.DeleteResult{Kept: true, LongTerm: c.LongTerm.Holds(job.BackupID)}, nil
		}
	}
	return deleteBase(ctx, r, job, now)
}

// deleteAll removes manifests first and archive.json last, so that an interrupted run leaves no backup that seems whole.
func (r *Repository) deleteAll(ctx context.Context) error {
	if _, err := get[format.Info](ctx, r, format.InfoKey); protocol.CauseOf(err) == protocol.CauseUnknownFormat {
		return err
	}
	objects, err := r.list(ctx, "", store.Recursive)
	if err != nil {
		return err
	}
	var manifests, data, info []store.Object
	for _, o := range objects {
		switch {
		case o.Key == format.InfoKey:
			info = append(info, o)
		case strings.HasPrefix(o.Key, format.BasePrefix) && !strings.HasSuffix(o.Key, ".part"), strings.HasSuffix(o.Key, "/manifest.json"):
			manifests = append(manifests, o)
		default:
			data = append(data, o)
		}
	}
	for _, batch := range [][]store.Object{manifests, data, info} {
		if err := r.remove(ctx, batch); err != nil {
			return err
		}
	}
	return nil
}

func (r *Repository) removeBase(ctx context.Context, id string, objects []store.Object) error {
	if err := r.remove(ctx, []store.Object{{Key: format.ManifestKey(id)}}); err != nil {
		return err
	}
	return r.remove(ctx, objects)
}

func (r *Repository) remove(ctx context.Context, objects []store.Object) error {
	group, ctx := errgroup.WithContext(ctx)
	group.SetLimit(parallelReads)
	for _, o := range objects {
		group.Go(func() error {
			if err := r.store.Delete(ctx, r.key(o.Key)); err != nil {
				return fmt.Errorf("deleting %s: %w", o.Key, err)
			}
			return nil
		})
	}
	return group.Wait()
}
