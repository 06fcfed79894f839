package repository

import (
	"context"
	"fmt"
	"iter"
	"slices"
	"time"

	"cnmsql.co/operator/instance/backup/format"
	"cnmsql.co/operator/internal/mysql/gtid"
	"cnmsql.co/operator/internal/protocol"
)

// Archive is an archive with its content, as a part of one Cluster's history.
type Archive struct {
	*Repository
	Content format.Catalog
	// Adopted is set for an ancestor whose volumes the Cluster runs on.
	Adopted bool
	// Inherited is set for an ancestor that was recovered from: its transactions up to that recovery's target, end.
	Inherited *gtid.Set
	end       gtid.Set
	// succeeded is when the first of its descendants began; zero if none shows that.
	succeeded time.Time
}

// Read returns the archive with its content.
func (r *Repository) Read(ctx context.Context) (Archive, error) {
	c, err := r.Catalog(ctx)
	return r.With(c), err
}

// With returns the archive with content that was read already.
func (r *Repository) With(c format.Catalog) Archive {
	c.Info = r.completed(c.Info)
	c.Info.ID = r.info.ID // The keys say where the archive is, also if it was copied from elsewhere.
	return Archive{Repository: r, Content: c}
}

// completed adds the links that the Cluster's status has, and a stored archive.json lacks.
func (r *Repository) completed(stored format.Info) format.Info {
	if stored.Adopted == "" || stored.Adopted == r.info.Adopted && len(stored.AdoptedEarlier) == 0 {
		stored.Adopted, stored.AdoptedEarlier = r.info.Adopted, r.info.AdoptedEarlier
	}
	if stored.Parent == "" || stored.Parent == r.info.Parent && stored.ParentEnd == "" {
		stored.Parent, stored.ParentEnd = r.info.Parent, r.info.ParentEnd
	}
	return stored
}

// Ancestors yields the archives that this one continues, nearest first. One of another name or in another store is empty.
func (a Archive) Ancestors(ctx context.Context) iter.Seq2[Archive, error] {
	return func(yield func(Archive, error) bool) {
		child, adopted := a, true
		a.Content.Info.WalkAncestors(func(l format.Link) (format.Info, bool) {
			end, known := child.recoveredTo(l)
			if !l.Adopted && !known || checkNames(l.ID) != nil {
				return format.Info{}, false
			}
			parent, err := a.Sibling(l.ID).Read(ctx)
			if err != nil {
				yield(parent, fmt.Errorf("reading the earlier archive %s: %w", l.ID, err))
				return format.Info{}, false
			}
			adopted = adopted && l.Adopted
			if parent.Adopted, parent.succeeded = adopted, child.Content.Since(); parent.succeeded.IsZero() {
				parent.succeeded = child.succeeded
			}
			if !l.Adopted {
				parent.end, parent.Inherited = end, new(parent.Content.Timeline().History(end.Position()))
			}
			child = parent
			return parent.Content.Info, yield(parent, nil)
		})
	}
}

// recoveredTo returns what the archive's Cluster was recovered to. Older archives do not record that. On MySQL their
// own sets show it; on MariaDB they do not, since both Clusters continue the same numbers.
func (a Archive) recoveredTo(l format.Link) (end gtid.Set, known bool) {
	if l.End != "" {
		end, err := gtid.ParseAny(l.End)
		return end, err == nil
	}
	for _, m := range a.Content.Bases {
		end = end.Union(m.GTIDs)
	}
	for _, s := range a.Content.Index.AllSpans() {
		end = end.Union(s.Before)
	}
	return end, len(a.Content.Timeline()) == 0 && !end.IsEmpty()
}

// Inherits reports whether a set of this archive belongs to the Cluster's history.
func (a Archive) Inherits(set gtid.Set) bool { return a.Inherited == nil || a.Inherited.Contains(set) }

// ExistedAt reports whether the archive shows that its Cluster existed at a time.
func (a Archive) ExistedAt(t time.Time) bool {
	since := a.Content.Since()
	return !since.IsZero() && since.Before(t)
}

// replaced returns the archives of the Clusters that ran on this one's volumes and have stopped for good, newest first.
// It leaves out those that the store lacks.
func (a Archive) replaced(ctx context.Context) (all []Archive, err error) {
	for earlier, err := range a.Ancestors(ctx) {
		switch {
		case err != nil, !earlier.Adopted:
			return all, err
		case earlier.Content.Info.Namespace == "":
		case !a.Content.Replaced(earlier.Content):
			return all, nil
		default:
			all = append(all, earlier)
		}
	}
	return all, nil
}

// withAdopted returns the ID of this archive, and then those of the Clusters that had its volumes. It reads only archive.json.
func (r *Repository) withAdopted(ctx context.Context) ([]string, error) {
	info, err := get[format.Info](ctx, r, format.InfoKey)
	if err != nil && !unreadable(err) {
		return nil, err
	}
	ids := []string{r.ID()}
	r.completed(info).WalkAncestors(func(l format.Link) (format.Info, bool) {
		if l.Adopted && checkNames(l.ID) == nil {
			ids = append(ids, l.ID)
		}
		return format.Info{}, l.Adopted
	})
	return ids, nil
}

// WithNewestBase returns the archive that has the newest base backup of the Cluster's volumes; this one if none has any.
func (a Archive) WithNewestBase(ctx context.Context) (Archive, error) {
	if a.hasBase() {
		return a, nil
	}
	for earlier, err := range a.Ancestors(ctx) {
		if err != nil || earlier.Adopted && earlier.hasBase() {
			return earlier, err
		}
	}
	return a, nil
}

func (a Archive) hasBase() bool { return len(a.Content.Bases)+len(a.Content.Unreadable) > 0 }

// Inheritance inspects the archives that this one continues; nil if none of them can be recovered.
func (a Archive) Inheritance(ctx context.Context, server format.Server) (*protocol.Inherited, error) {
	var all protocol.Inherited
	for earlier, err := range a.Ancestors(ctx) {
		if err != nil {
			return nil, err
		}
		if len(earlier.Content.Bases) == 0 {
			continue
		}
		found, err := earlier.Inspector().Inspect(ctx, earlier.Content)
		if err != nil {
			return nil, err
		}
		earlier.Content = earlier.Opening(earlier.Content.With(found.Findings), server)
		windows, _ := earlier.Content.Windows()
		if windows, err = earlier.Clip(ctx, windows); err != nil {
			return nil, err
		}
		all.Windows = append(windows, all.Windows...)
		for _, m := range earlier.Content.Usable() {
			if earlier.Adopted && m.Fault == nil && m.ConsistentAt.After(all.NewestBaseAt) {
				all.NewestBaseAt = m.ConsistentAt
			}
		}
	}
	if len(all.Windows) == 0 && all.NewestBaseAt.IsZero() {
		return nil, nil
	}
	return &all, nil
}

// Clip returns the part of this archive's windows that belongs to the Cluster's history.
func (a Archive) Clip(ctx context.Context, windows []protocol.Window) ([]protocol.Window, error) {
	if len(windows) == 0 {
		return nil, nil
	}
	to := windows[len(windows)-1].To
	if !a.Inherits(a.Content.Stored()) {
		plan, err := a.Plan(ctx, a.Content, "", protocol.Target{Kind: protocol.TargetGTID, GTIDs: a.end})
		if cause := protocol.CauseOf(err); cause == protocol.CauseStoreUnreachable || cause == protocol.CauseOther {
			return nil, err
		}
		to = plan.EndTime // It is zero if the recovery's target has expired.
	}
	if !a.succeeded.IsZero() && a.succeeded.Before(to) {
		to = a.succeeded
	}
	windows = slices.DeleteFunc(slices.Clone(windows), func(w protocol.Window) bool { return w.From.After(to) })
	if last := len(windows) - 1; last >= 0 && windows[last].To.After(to) {
		windows[last].To = to
	}
	return windows, nil
}

// PlanInHistory plans a recovery from this archive or, if the target precedes it, from an ancestor. It returns the
// archive of the plan. It never uses what an ancestor has beyond the point at which its descendant was recovered.
func (a Archive) PlanInHistory(ctx context.Context, server format.Server, backupID string, t protocol.Target) (Archive, format.Plan, error) {
	return a.planAlong(ctx, a.Ancestors(ctx), server, backupID, t)
}

// planAlong is PlanInHistory with the given ancestors.
func (a Archive) planAlong(ctx context.Context, ancestors iter.Seq2[Archive, error], server format.Server, backupID string, t protocol.Target) (
	Archive, format.Plan, error,
) {
	plan, refusal := a.Plan(ctx, a.Opening(a.Content, server), backupID, t)
	if !a.mayPrecede(backupID, t, refusal) {
		return a, plan, refusal
	}
	later := []Archive{a}
	for earlier, err := range ancestors {
		if err != nil {
			return a, format.Plan{}, err
		}
		switch plan, err := earlier.Plan(ctx, earlier.Opening(earlier.Content, server), backupID, t); {
		case err == nil && earlier.Inherits(plan.End):
			return earlier, plan, earlier.checkNotReused(ctx, later, t)
		case err == nil && t.IsPosition() && protocol.CauseOf(refusal) == protocol.CauseTargetBeyondArchive:
			return a, format.Plan{}, refusal // This Cluster may be about to archive a transaction with the same GTID.
		case err == nil:
			return a, format.Plan{}, protocol.Failf(protocol.CauseTargetDisowned, "the target is in the earlier archive %[1]s, but after the point "+
				"that this Cluster descends from; to recover that data, set archiveID (--archive-id) to %[1]s", earlier.ID())
		case protocol.CauseOf(err) == protocol.CauseTargetBeyondArchive && t.Kind == protocol.TargetTime:
			return a, format.Plan{}, protocol.Failf(protocol.CauseOf(refusal), "%v. In the earlier archive %s, %v", refusal, earlier.ID(), err)
		case !earlier.mayPrecede(backupID, t, err):
			return a, format.Plan{}, fmt.Errorf("the earlier archive %s: %w", earlier.ID(), err)
		}
		later = append(later, earlier)
	}
	awaited := t.IsPosition() && protocol.CauseOf(refusal) == protocol.CauseTargetBeyondArchive
	if backupID == "" && !t.GTIDs.IsEmpty() && !awaited {
		return planBeforeBackups(ctx, later, server, t, refusal)
	}
	return a, format.Plan{}, refusal
}

// mayPrecede reports whether a refused target may be older than the archive. The latest point never is, and the newest
// backup only if the volumes were adopted.
func (a Archive) mayPrecede(backupID string, t protocol.Target, refusal error) bool {
	cause := protocol.CauseOf(refusal)
	earlier := cause == protocol.CauseTargetBeforeBackup || cause == protocol.CauseBackupNotFound
	switch t.Kind {
	case protocol.TargetTime:
		return earlier && !a.ExistedAt(t.Time)
	case protocol.TargetGTID, protocol.TargetBeforeGTID:
		return earlier || cause == protocol.CauseTargetBeyondArchive || cause == protocol.CauseTargetInGap
	case protocol.TargetImmediate:
		continues := a.Content.Info.Adopted != "" || a.Adopted && a.Content.Info.Parent == ""
		return earlier && (backupID != "" || continues && !a.hasBase())
	default:
		return false
	}
}

// checkNotReused refuses a GTID target in this archive if one of its descendants has given that GTID to another transaction.
func (a Archive) checkNotReused(ctx context.Context, descendants []Archive, t protocol.Target) error {
	for _, d := range descendants {
		if t.GTIDs.IsEmpty() || d.Content.Info.Adopted == "" {
			continue
		}
		switch reused, err := d.Content.Reuses(d.reader(ctx), t, a.Content); {
		case err != nil:
			return err
		case reused:
			return protocol.Failf(protocol.CauseAmbiguousArchive, "%[1]s names different transactions in the archives %[2]s and %[3]s, because an old copy "+
				"of the volumes was adopted. No backup precedes the one in %[2]s; for the other, set archiveID (--archive-id) to %[3]s", t.GTIDs, d.ID(), a.ID())
		}
	}
	return nil
}
