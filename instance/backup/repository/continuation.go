package repository

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"cnmsql.co/operator/instance/backup/format"
	"cnmsql.co/operator/internal/mysql/gtid"
	"cnmsql.co/operator/internal/protocol"
)

// This file reaches what a Cluster committed before its first backup. It repeats the recovery that created that
// Cluster, or recovers the one whose volumes it adopted, and then replays its binary logs.

// toEnd is the target of the archives that only lead to a later one.
var toEnd = protocol.Target{Kind: protocol.TargetLatest}

// planBeforeBackups plans a GTID target that lies in one archive of a line, before its first backup. It returns the
// archive that has the plan's base backup, or else the refusal.
func planBeforeBackups(ctx context.Context, line []Archive, server format.Server, t protocol.Target, refusal error) (Archive, format.Plan, error) {
	catalogs := make([]format.Catalog, len(line))
	for i, a := range line {
		catalogs[i] = a.Content
	}
	for i, a := range line {
		if !a.Content.Continues() || !a.Content.Knows(t) {
			continue
		}
		base, plan, err := a.planFromParent(ctx, catalogs[i:], server, t)
		if protocol.CauseOf(err) == protocol.CauseStoreUnreachable {
			return line[0], format.Plan{}, err
		}
		if err != nil || !a.Inherits(plan.Last().End) {
			continue
		}
		if n := slices.IndexFunc(line, func(a Archive) bool { return a.ID() == base.ID() }); n >= 0 {
			return line[n], plan, a.checkNotReused(ctx, line[:i], t)
		}
	}
	return line[0], format.Plan{}, refusal
}

// Sibling returns another archive of the same Cluster name.
func (r *Repository) Sibling(id string) *Repository {
	return WithSnapshots(New(r.store, r.codec, format.Info{ID: id, Cluster: r.info.Cluster}), r.snapshots)
}

// planFromParent plans the recovery of this archive, which is the first of a line and Continues. It returns the
// archive that has the plan's base backup.
func (r *Repository) planFromParent(ctx context.Context, line []format.Catalog, server format.Server, t protocol.Target) (
	*Repository, format.Plan, error,
) {
	warning, err := r.judgeChoice(ctx, line)
	if err != nil {
		return nil, format.Plan{}, err
	}
	plan, err := r.planContinued(ctx, line[0], server, t, nil)
	if err != nil {
		needed := "backup " + line[0].Info.ParentBackup + " of an earlier archive"
		if line[0].Info.Adopted != "" {
			needed = "the archive of its adopted volumes"
		}
		return nil, format.Plan{}, fmt.Errorf("archive %s has no base backup yet, and needs %s: %w", r.info.ID, needed, err)
	}
	plan.Unauthenticated = cmp.Or(warning, plan.Unauthenticated)
	return r.Sibling(plan.ArchiveID), plan, nil
}

// planContinued plans the way to the point at which this archive began, and from there to a target. descendants are the
// archives that wait for this plan.
func (r *Repository) planContinued(ctx context.Context, c format.Catalog, server format.Server, t protocol.Target, descendants []string) (
	plan format.Plan, err error,
) {
	if c.Info.Adopted != "" {
		return r.planAdopted(ctx, c, server, t, descendants)
	}
	start, err := gtid.ParseAny(c.Info.ParentEnd)
	if err != nil || checkNames(c.Info.Parent) != nil || slices.Contains(descendants, c.Info.Parent) {
		return plan, damaged(r.key(format.InfoKey), "its parent is not valid")
	}
	parent := r.Sibling(c.Info.Parent)
	before, err := parent.Catalog(ctx)
	if err != nil {
		return plan, err
	}
	if before.Info.ID = c.Info.Parent; before.NeedsParent() {
		plan, err = parent.planContinued(ctx, before, server, toEnd, append(descendants, r.info.ID))
	} else {
		plan, err = parent.planTo(ctx, parent.Opening(before, server), c.Info.ParentBackup, start)
	}
	if err != nil {
		return plan, err
	}
	if !endsAt(plan, start) {
		return plan, protocol.Failf(protocol.CauseBackupNotFound, "archive %s cannot be recovered to exactly %s", c.Info.Parent, start)
	}
	return r.continueFrom(ctx, c, parent, plan, start, t)
}

// continueFrom adds this archive's binary logs to a plan that leads through its parent to start.
func (r *Repository) continueFrom(ctx context.Context, c format.Catalog, parent *Repository, plan format.Plan, start gtid.Set, t protocol.Target) (
	format.Plan, error,
) {
	warning, err := parent.Warning(ctx)
	if err != nil {
		return plan, err
	}
	plan.Unauthenticated = cmp.Or(plan.Unauthenticated, warning)
	next, err := r.continuation(ctx, c, start, t)
	return plan.Then(next), err
}

// planAdopted is planContinued for an archive that began on adopted volumes. It begins at the end of the earlier archive.
func (r *Repository) planAdopted(ctx context.Context, c format.Catalog, server format.Server, t protocol.Target, descendants []string) (
	plan format.Plan, err error,
) {
	replaced, err := r.With(c).replaced(ctx)
	if err != nil {
		return plan, err
	}
	n := slices.IndexFunc(replaced, func(a Archive) bool { return a.hasBase() || len(a.Content.Index.AllSpans()) > 0 })
	if n < 0 || slices.Contains(descendants, replaced[n].ID()) {
		return plan, protocol.Failf(protocol.CauseBackupNotFound, "archive %s has no backup, or its Cluster kept running", c.Info.Adopted)
	}
	earlier := replaced[n]
	if earlier.Content.NeedsParent() {
		plan, err = earlier.planContinued(ctx, earlier.Content, server, toEnd, append(descendants, r.info.ID))
	} else {
		plan, err = earlier.Plan(ctx, earlier.Opening(earlier.Content, server), "", toEnd)
	}
	if err != nil {
		return plan, err
	}
	start := format.PlainPosition(plan.Last().End)
	if continues, err := c.AdoptedAt(r.reader(ctx), start, earlier.Content); err != nil || !continues {
		return plan, cmp.Or[error](err, protocol.Failf(protocol.CauseBackupNotFound, "its binary logs do not show that the volumes had all of archive %s", earlier.ID()))
	}
	return r.continueFrom(ctx, c, earlier.Repository, plan, start, t)
}

// reader returns a format.Reader for one question about this archive's chunks.
func (r *Repository) reader(ctx context.Context) format.Reader {
	return (&planReader{r: r, inspector: r.Inspector(), headers: map[string][]format.Chunk{}}).bind(ctx)
}

func endsAt(plan format.Plan, end gtid.Set) bool {
	return format.PlainPosition(plan.Last().End).Equal(end)
}

// planTo plans an earlier recovery again, from its backup and its end. The backup selects the history, in case GTIDs
// were reused.
func (r *Repository) planTo(ctx context.Context, c format.Catalog, backupID string, end gtid.Set) (plan format.Plan, err error) {
	for _, t := range []protocol.Target{{Kind: protocol.TargetLatest}, {Kind: protocol.TargetImmediate}, {Kind: protocol.TargetGTID, GTIDs: end}} {
		plan, err = r.Plan(ctx, c, backupID, t)
		plan.Rewound = t.Kind != protocol.TargetLatest
		if err == nil && endsAt(plan, end) || protocol.CauseOf(err) == protocol.CauseStoreUnreachable {
			break
		}
	}
	return plan, err
}

// continuation is Catalog.Continuation that also inspects the chunks.
func (r *Repository) continuation(ctx context.Context, c format.Catalog, start gtid.Set, t protocol.Target) (format.Plan, error) {
	c, err := r.WithEnd(ctx, c)
	if err != nil {
		return format.Plan{}, err
	}
	reader := &planReader{r: r, inspector: r.Inspector(), headers: map[string][]format.Chunk{}}
	found, err := reader.inspector.inspectSome(ctx, nil, c.Index.Spans)
	if err != nil {
		return format.Plan{}, err
	}
	return r.Opening(c.With(found), format.Server{}).Continuation(reader.bind(ctx), start, t)
}
