package repository

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"cnmsql.co/operator/instance/backup/format"
	"cnmsql.co/operator/instance/backup/store"
	"cnmsql.co/operator/internal/protocol"
)

var (
	// ErrNoArchive answers a request with a Successor if the store was listed and has no object under the Cluster's name.
	ErrNoArchive = errors.New("the store has no archive of this Cluster's name")
	// ErrArchiveChanged means that a successor's plan is no longer the end of the newest archive.
	ErrArchiveChanged = errors.New("the store was written to during the recovery")
)

// resolveSuccessor plans the recovery of the newest archive. Unless its Cluster is known to be running, the wait for its
// next write runs beside the recovery, which ends with ConfirmSuccessor.
func resolveSuccessor(ctx context.Context, s store.Store, codec *store.Codec, q protocol.Recovery, server format.Server) (*Repository, format.Plan, error) {
	line, activity, err := predecessors(ctx, s, codec, q)
	if err == nil && activity.Overlaps {
		err = activity.CheckStopped(time.Now())
	}
	if err != nil {
		return nil, format.Plan{}, err
	}
	c := line[0]
	r := WithSnapshots(New(s, codec, c.Info), q.Snapshots)
	if c.NeedsParent() {
		base, plan, err := r.planFromParent(ctx, line, server, toEnd)
		if lost(err) || protocol.CauseOf(err) == protocol.CauseBackupNotFound {
			err = fmt.Errorf("%w. Put back what is missing, or %s", err, r.withoutNewest(line))
		}
		plan.Predecessor = activity
		return base, plan, err
	}
	plan, err := r.Plan(ctx, r.Opening(c, server), "", q.Target)
	if err == nil && c.Index == nil {
		err = protocol.Failf(protocol.CauseObjectMissing, "it has no index of binary logs, so its end is not known")
	}
	switch cause := protocol.CauseOf(err); {
	case cause == protocol.CauseBackupNotFound && len(c.Bases) == 0:
		return nil, format.Plan{}, protocol.Failf(cause, "%v. If one was deleted, put it back. Otherwise %s", err, r.withoutNewest(line))
	case cause == protocol.CauseBackupNotFound, lost(err):
		return nil, format.Plan{}, protocol.Failf(cause, "%s cannot be recovered to its end: %v. Restore its objects, or choose a point with "+
			"bootstrap.recovery instead of recoverIfExists", r.key(""), err)
	case err != nil:
		return nil, format.Plan{}, err
	}
	plan.Predecessor = activity
	plan.Unauthenticated, err = r.judgeChoice(ctx, line)
	return r, plan, err
}

// withoutNewest explains how to give up this archive, which is the first of a line.
func (r *Repository) withoutNewest(line []format.Catalog) string {
	if len(line) == 1 {
		return "set another path in spec.backup to start empty"
	}
	return fmt.Sprintf("move %s out of the store, which gives up only the commits since its Cluster started. "+
		"The recovery then goes on with archive %s", r.key(""), format.Describe(line[1:2]))
}

// ConfirmSuccessor succeeds once the Cluster of a plan counts as stopped, and nothing was written since the plan.
func (r *Repository) ConfirmSuccessor(ctx context.Context, q protocol.Recovery, plan format.Plan) error {
	if err := plan.Predecessor.CheckStopped(time.Now()); err != nil {
		return err
	}
	line, now, err := predecessors(ctx, r.store, r.codec, q)
	switch {
	case errors.Is(err, ErrNoArchive):
		return protocol.Failf(protocol.CauseObjectMissing, "%s was deleted during the recovery: restore it", r.key(""))
	case err != nil:
		return err
	case line[0].Info.ID != plan.Last().ArchiveID, !now.LastWrite.Equal(plan.Predecessor.LastWrite):
		return ErrArchiveChanged
	}
	return nil
}

// predecessors returns the archives that a successor continues, newest first, and the activity that it must wait for.
func predecessors(ctx context.Context, s store.Store, codec *store.Codec, q protocol.Recovery) (line []format.Catalog, last format.Activity, err error) {
	ids, err := occupiedArchives(ctx, s, q)
	if err != nil {
		return nil, last, err
	}
	var all []format.Catalog
	activity, faults := map[string]format.Activity{}, map[string]error{}
	for _, id := range ids {
		r := New(s, codec, format.Info{ID: id, Cluster: q.Cluster})
		c, err := r.Catalog(ctx)
		if faults[id] = err; err != nil && !unreadable(err) {
			return nil, last, fmt.Errorf("archive %s: %w", id, err)
		}
		indexed, err := r.lastIndexed(ctx)
		if err != nil {
			return nil, last, err
		}
		c.Info.ID, c.Info.Cluster = id, q.Cluster
		all, activity[id] = append(all, c), c.Activity(indexed, *q.Successor)
	}
	if line, err = format.Succession(all, q.Successor.Namespace, q.ArchiveID); err != nil {
		return nil, last, err
	}
	last = activity[line[0].Info.ID]
	if err := faults[last.ArchiveID]; err != nil {
		return nil, last, fmt.Errorf("archive %s: %w", last.ArchiveID, err)
	}
	for _, c := range all { // archiveID does not permit a second writer.
		if a := activity[c.Info.ID]; c.Info.Namespace == q.Successor.Namespace && a.LastWrite.After(last.LastWrite) && a.StoppedBy.After(last.StoppedBy) {
			last = a
		}
	}
	return line, last, nil
}

// NewestUnrelated returns the newest archive of a destination's Cluster name that does not descend from its own.
func NewestUnrelated(ctx context.Context, s store.Store, d protocol.Destination) (newest format.Catalog, found bool, err error) {
	codec, err := store.NewCodec(d.Store.EncryptionKey)
	if err != nil {
		return newest, false, err
	}
	ids, err := archiveIDs(ctx, s, protocol.Recovery{Cluster: d.Cluster})
	if err != nil {
		return newest, false, err
	}
	var others []format.Catalog
	for _, id := range slices.DeleteFunc(ids, func(id string) bool { return id == d.ArchiveID }) {
		c, err := New(s, codec, format.Info{ID: id, Cluster: d.Cluster}).Catalog(ctx)
		if unreadable(err) { // It may only need another key.
			c.Unreadable = append(c.Unreadable, format.Unreadable{Failure: *protocol.FailureOf(err)})
		} else if err != nil {
			return newest, false, fmt.Errorf("archive %s: %w", id, err)
		}
		c.Info.ID = id
		others = append(others, c)
	}
	newest, found = format.NewestUnrelated(others, d.ArchiveID)
	return newest, found, nil
}

func (r *Repository) lastIndexed(ctx context.Context) (last time.Time, err error) {
	objects, err := r.list(ctx, format.IndexPrefix, store.Shallow)
	for _, o := range objects {
		if o.Modified.After(last) {
			last = o.Modified
		}
	}
	return last, err
}

// occupiedArchives returns the IDs of the archives that have an object: at least one, and the one that q names.
func occupiedArchives(ctx context.Context, s store.Store, q protocol.Recovery) (ids []string, err error) {
	listed, err := archiveIDs(ctx, s, protocol.Recovery{Cluster: q.Cluster})
	if err != nil {
		return nil, err
	}
	for _, id := range listed {
		if key, err := firstKey(ctx, s, q.Cluster+"/"+id+"/"); err != nil {
			return nil, err
		} else if key != "" {
			ids = append(ids, id)
		}
	}
	if q.ArchiveID != "" && !slices.Contains(ids, q.ArchiveID) {
		return nil, protocol.Failf(protocol.CauseBackupNotFound,
			"the store has no archive %s/%s: check the bucket, the path and bootstrap.recoverIfExists.archiveID", q.Cluster, q.ArchiveID)
	}
	if len(ids) > 0 {
		return ids, nil
	}
	switch key, err := firstKey(ctx, s, q.Cluster+"/"); {
	case err != nil:
		return nil, err
	case key != "":
		return nil, protocol.Failf(protocol.CauseBackupNotFound, "the store is not empty, but %s is in no archive: check the path, or move that object", key)
	case store.MayListElsewhere(s):
		return nil, protocol.Failf(protocol.CauseStoreMisconfigured, "the store lists no archive, but endpoint seems to contain the bucket's name: "+
			"remove it from endpoint or, if endpoint is right, enable recoverIfExists only after the first start")
	}
	return nil, ErrNoArchive
}

// firstKey is empty if there is no object under the prefix.
func firstKey(ctx context.Context, s store.Store, prefix string) (string, error) {
	for o, err := range s.List(ctx, prefix, store.Recursive) {
		return o.Key, err
	}
	return "", nil
}
