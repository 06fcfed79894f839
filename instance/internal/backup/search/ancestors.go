package search

import (
	"cmp"
	"context"
	"fmt"
	"iter"
	"slices"
	"time"

	"cnmsql.co/operator/instance/gtid"
	"cnmsql.co/operator/instance/internal/backup/format"
	"cnmsql.co/operator/instance/internal/backup/repository"
	"cnmsql.co/operator/instance/protocol"
)

// Archive is an archive with its content.
type Archive struct {
	*repository.Repository
	Content format.Catalog

	destination protocol.Destination
	// inherited is set for an ancestor: its transactions that the Cluster descends from.
	inherited *gtid.Set
}

// Open reads the catalog of a destination.
func Open(ctx context.Context, d protocol.Destination) (a Archive, err error) {
	a.destination = d
	if a.Repository, err = repository.Open(d); err == nil {
		a.Content, err = a.Catalog(ctx)
	}
	return a, err
}

// ancestors yields the archives of the same Cluster name that this one was recovered from or has adopted, the newest first. One of
// another name or in another store is empty.
func (a Archive) ancestors(ctx context.Context) iter.Seq2[Archive, error] {
	return func(yield func(Archive, error) bool) {
		for seen := []string{a.destination.ArchiveID}; ; {
			d := a.destination
			d.ArchiveID, d.Adopted, d.Parent, d.ParentEnd = cmp.Or(a.Content.Info.Predecessor(), d.Adopted, d.Parent), "", "", ""
			end, known := a.parentEnd()
			if d.ArchiveID == "" || !known || slices.Contains(seen, d.ArchiveID) {
				return
			}
			parent, err := Open(ctx, d)
			if err != nil {
				yield(parent, fmt.Errorf("reading the earlier archive %s: %w", d.ArchiveID, err))
				return
			}
			parent.inherited = new(parent.Content.Timeline().History(end.Position()))
			if !yield(parent, nil) {
				return
			}
			a, seen = parent, append(seen, d.ArchiveID)
		}
	}
}

// parentEnd returns what the archive's Cluster was recovered to. Older archives do not record that. On MySQL their own
// sets show it; on MariaDB they do not, since both Clusters continue the same numbers. Adopted volumes continue the
// same history, so all of it up to the archive's own sets counts.
func (a Archive) parentEnd() (end gtid.Set, known bool) {
	adopted := cmp.Or(a.Content.Info.Adopted, a.destination.Adopted) != ""
	if text := cmp.Or(a.Content.Info.ParentEnd, a.destination.ParentEnd); text != "" && !adopted {
		end, err := gtid.ParseAny(text)
		return end, err == nil
	}
	for _, m := range a.Content.Bases {
		end = end.Union(m.GTIDs)
	}
	for _, s := range a.spans() {
		end = end.Union(s.Before)
	}
	return end, (adopted || len(a.Content.Timeline()) == 0) && !end.IsEmpty()
}

// relevant returns the part of a set that belongs to the Cluster's history.
func (a Archive) relevant(set gtid.Set) gtid.Set {
	if a.inherited == nil {
		return set
	}
	return set.Intersect(*a.inherited)
}

func (a Archive) spans() []format.Span {
	if a.Content.Index == nil {
		return nil
	}
	return a.Content.Index.Spans
}

// existedAt reports whether the archive shows that its Cluster existed at a time.
func (a Archive) existedAt(t time.Time) bool {
	if info := a.Content.Info; info.Adopted != "" && t.Before(info.CreatedAt) {
		return false // its volumes brought the earlier commits
	}
	return slices.ContainsFunc(a.spans(), func(s format.Span) bool { return s.FirstCommit.Before(t) }) ||
		slices.ContainsFunc(a.Content.Bases, func(m format.Manifest) bool { return m.ConsistentAt.Before(t) })
}

// PlanInLineage plans a recovery from this archive or, if the target precedes it, from an ancestor. It never uses what
// an ancestor has beyond the point at which its descendant was recovered.
func PlanInLineage(ctx context.Context, own Archive, q protocol.PlanQuery, server format.Server) (format.Plan, error) {
	plan, refusal := own.Plan(ctx, own.Opening(own.Content, server), q.BackupID, q.Target)
	if !own.mayPrecede(q, refusal) {
		return plan, refusal
	}
	for a, err := range own.ancestors(ctx) {
		if err != nil {
			return format.Plan{}, err
		}
		id := a.destination.ArchiveID
		switch plan, err := a.Plan(ctx, a.Opening(a.Content, server), q.BackupID, q.Target); {
		case err == nil && a.inherited.Contains(plan.End):
			return plan, nil
		case err == nil && q.Target.IsPosition() && protocol.CauseOf(refusal) == protocol.CauseTargetBeyondArchive:
			return format.Plan{}, refusal // This Cluster may be about to archive a transaction with the same GTID.
		case err == nil:
			return format.Plan{}, protocol.Failf(protocol.CauseTargetDisowned,
				"the target is in the earlier archive %[1]s, but after the point that this Cluster descends from; to recover that data, use --archive-id %[1]s", id)
		case protocol.CauseOf(err) == protocol.CauseTargetBeyondArchive && q.Target.Kind == protocol.TargetTime:
			return format.Plan{}, refusal
		case !a.mayPrecede(q, err):
			return format.Plan{}, fmt.Errorf("the earlier archive %s: %w", id, err)
		}
	}
	return format.Plan{}, refusal
}

// mayPrecede reports whether a refused target may be older than the archive. The latest point and the newest backup
// never are.
func (a Archive) mayPrecede(q protocol.PlanQuery, refusal error) bool {
	if refusal == nil {
		return false
	}
	cause := protocol.CauseOf(refusal)
	earlier := cause == protocol.CauseTargetBeforeBackup || cause == protocol.CauseBackupNotFound
	switch q.Target.Kind {
	case protocol.TargetTime:
		return earlier && !a.existedAt(q.Target.Time)
	case protocol.TargetGTID, protocol.TargetBeforeGTID:
		return earlier || cause == protocol.CauseTargetBeyondArchive || cause == protocol.CauseTargetInGap
	case protocol.TargetImmediate:
		return earlier && q.BackupID != ""
	default:
		return false
	}
}
