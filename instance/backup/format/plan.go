package format

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"cnmsql.co/operator/internal/mysql/gtid"
	"cnmsql.co/operator/internal/protocol"
)

// Plan is a recovery: restore Base, then replay End minus Base.GTIDs from Spans, in their order.
type Plan struct {
	ArchiveID string
	Base      Manifest
	Spans     []Span
	End       gtid.Set
	// EndTime is the commit time of the last replayed transaction, else the time of the base.
	EndTime time.Time
	// Skipped are the backups after Base that have a Fault.
	Skipped []Manifest
	// Unconfirmed is set for the latest point if the source may have committed more. It is the time up to which the plan is
	// known to be complete.
	Unconfirmed time.Time
	// Unauthenticated is a warning if the reader has a key, and cannot tell who wrote the archive.
	Unauthenticated string
	// Predecessor is set for a request with a Successor.
	Predecessor Activity
	// Continuations are replayed after End, in order. Each is from the archive of a Cluster that began at the end
	// of the one before, and has no backup before the target.
	Continuations []Plan
	// Rewound is set if the first of those Clusters was recovered to an earlier point than the latest.
	Rewound bool
}

// Warning has Unauthenticated, and explains Unconfirmed. It is empty without them.
func (p Plan) Warning() string {
	if p.Unconfirmed.IsZero() {
		return p.Unauthenticated
	}
	return strings.TrimLeft(p.Unauthenticated+" ", " ") + fmt.Sprintf("The end of the archive is unconfirmed, because it records no shutdown of the source. Commits after %s "+
		"are missing if they were not uploaded or their objects were deleted: compare that time with the source's last write.", stamp(p.Unconfirmed))
}

// Reader reads what the index only summarizes. A plan reads few chunks: those around its end.
type Reader struct {
	// Headers are those of the span's chunks, in order.
	Headers func(s Span) ([]Chunk, error)
	// Transactions are those that end in a chunk, in order.
	Transactions func(c Chunk) ([]Transaction, error)
}

// Plan turns a target into one exact set of transactions and the way to it. backupID names the base; without it the
// newest one that reaches the target is used. A refusal is a protocol.Failure that names what can be recovered.
func (c Catalog) Plan(r Reader, backupID string, t protocol.Target) (Plan, error) {
	one, err := c.choose(backupID, t)
	if err != nil {
		return Plan{}, err
	}
	p, plan, err := one.route(r, backupID, t)
	if err != nil {
		return Plan{}, err
	}
	plan, err = p.withEndTime(plan)
	if t.Kind == protocol.TargetLatest && !p.lone(plan.Base) && !one.index().Final {
		plan.Unconfirmed = later(p.until, plan.EndTime)
	}
	return plan, err
}

// Latest is Plan for the latest point, without the plan's EndTime. It reads nothing.
func (c Catalog) Latest() (Plan, error) {
	_, plan, err := c.route(Reader{}, "", protocol.Target{Kind: protocol.TargetLatest})
	return plan, err
}

// route plans within the catalog's current history.
func (c Catalog) route(r Reader, backupID string, t protocol.Target) (p planner, plan Plan, err error) {
	p = planner{history: c.history(), reader: r, target: t, wholeSeconds: len(c.Timeline()) > 0}
	if p.candidates, err = p.choices(backupID); err != nil {
		return p, plan, err
	}
	if err := c.checkNewest(backupID, t); err != nil {
		return p, plan, err
	}
	if t, err = c.named(t); err != nil {
		return p, plan, err
	}
	end, err := p.end(t)
	if err != nil {
		return p, plan, err
	}
	if plan, err = p.reach(end); err != nil {
		return p, plan, err
	}
	plan.ArchiveID = c.Info.ID
	plan.Skipped = slices.DeleteFunc(slices.Clone(p.faulty), func(m Manifest) bool {
		return backupID != "" || m.ConsistentAt.Before(plan.Base.ConsistentAt)
	})
	if err := p.checkSkipped(plan); err != nil {
		return p, plan, err
	}
	return p, plan, cmp.Or(p.checkDisowned(plan), p.checkApart(plan))
}

// checkApart refuses the latest point if a later backup has more, and an archiver could not match it with the binary log.
// That can be a doubt only, as after SET timestamp. It ends once the archiver has uploaded the log up to that time.
func (p planner) checkApart(plan Plan) error {
	if p.target.Kind != protocol.TargetLatest {
		return nil
	}
	for _, m := range p.catalog.Bases {
		unmatched := slices.Contains(p.catalog.index().Apart, m.ID) && !plan.End.Contains(m.GTIDs)
		if unmatched && m.ConsistentAt.After(later(p.until, plan.Base.ConsistentAt)) {
			return p.refuse(protocol.CauseTargetInGap, "backup %s has later data than the archived binary log, and restores only by its backupID", m.ID)
		}
	}
	return nil
}

// checkDisowned refuses the latest point if a backup from a dead branch has later transactions that were not disowned.
// The archiver that disowned it has yet to upload those.
func (p planner) checkDisowned(plan Plan) error {
	if p.target.Kind != protocol.TargetLatest || p.disowned.IsEmpty() {
		return nil
	}
	x := p.catalog.index()
	for _, m := range p.catalog.members() {
		lacking := m.GTIDs.Minus(p.disowned).Minus(plan.End)
		if x.disowns(m) && !x.Group.lost(m) && !lacking.IsEmpty() && !p.catalog.backedUpSince(m.ConsistentAt) {
			return p.refuse(protocol.CauseTargetInGap, "%s is not archived, and backup %s has it only with transactions that a failover disowned", lacking, m.ID)
		}
	}
	return nil
}

// checkSkipped refuses the latest point or the newest backup if a backup with a fault has later data than the plan.
func (p planner) checkSkipped(plan Plan) error {
	for _, m := range slices.Backward(plan.Skipped) {
		ahead := !plan.End.Contains(m.GTIDs) || p.mayFollowReset(m, plan)
		if p.target.Kind == protocol.TargetImmediate || p.target.Kind == protocol.TargetLatest && ahead {
			return p.refuse(m.Fault.Cause, "the newest backup cannot be restored: %s", m.Fault.Message)
		}
	}
	// An older one can be ahead of a lagging replica's.
	for _, m := range p.faulty {
		if p.target.Kind == protocol.TargetLatest && !plan.End.Contains(m.GTIDs) && !p.departs(p.bases[len(p.bases)-1]) {
			return p.refuse(m.Fault.Cause, "backup %s has later data than the others and cannot be restored: %s", m.ID, m.Fault.Message)
		}
	}
	return nil
}

// choices are the bases that a plan may use, newest first.
func (h history) choices(backupID string) ([]Manifest, error) {
	c := h.catalog
	named := func(m Manifest) bool { return backupID == "" || m.ID == backupID }
	bases := slices.DeleteFunc(slices.Clone(h.bases), func(m Manifest) bool { return !named(m) })
	if slices.Reverse(bases); len(bases) > 0 {
		return bases, nil
	}
	for _, m := range slices.Backward(h.faulty) {
		if named(m) {
			return nil, h.refuse(m.Fault.Cause, "%s", m.Fault.Message)
		}
	}
	switch members := c.members(); {
	case slices.ContainsFunc(members, func(m Manifest) bool { return named(m) && c.index().Group.lost(m) }):
		return nil, h.refuse(protocol.CauseTargetDisowned, "the backup holds transactions that a recovery of the group has lost")
	case slices.ContainsFunc(members, named):
		return nil, h.refuse(protocol.CauseTargetDisowned, "the backup holds transactions that a failover disowned (%s)", h.disowned)
	}
	for _, u := range c.Unreadable {
		if backupID == "" || u.ID == backupID {
			return nil, &u.Failure
		}
	}
	switch {
	case backupID != "":
		return nil, h.refuse(protocol.CauseBackupNotFound, "archive %s has no backup %s, or it has expired", c.Info.ID, backupID)
	case len(c.Bases) > 0:
		return nil, h.refuse(protocol.CauseBackupNotFound,
			"the binary log is not known to continue backup %s of archive %s, and no later backup has completed; that one restores only by its backupID",
			c.Bases[len(c.Bases)-1].ID, c.Info.ID)
	}
	return nil, protocol.Failf(protocol.CauseBackupNotFound, "archive %s has no completed base backup", c.Info.ID)
}

// checkNewest refuses the latest point or the newest backup if a lost index or an unreadable manifest would silently
// make it an earlier one. With archived binary logs the latest point does not depend on which base is used.
func (c Catalog) checkNewest(backupID string, t protocol.Target) error {
	uncertain := t.Kind == protocol.TargetLatest && !c.backedUpSince(c.LastStored)
	if uncertain && c.IndexLost() {
		return c.history().refuse(protocol.CauseObjectMissing, "%s is missing, so the latest point is not known", IndexKey(c.LastWriter))
	}
	if uncertain && c.Truncated != nil {
		return c.history().refuse(c.Truncated.Cause, "the latest point is not known: %s", c.Truncated.Message)
	}
	newest := t.Kind == protocol.TargetImmediate || t.Kind == protocol.TargetLatest && c.Index == nil
	for _, u := range c.Unreadable {
		if newest && backupID == "" && !c.backedUpSince(u.Modified) {
			return c.history().refuse(u.Cause, "it is not known which backup is the newest: %s", u.Message)
		}
	}
	return nil
}

// IndexLost reports whether a writer has chunks and no index.
func (c Catalog) IndexLost() bool { return c.LastWriter.Compare(c.index().Writer) > 0 }

// backedUpSince reports whether a base backup has all that a lost object from this time may have had. Without
// archiving, nothing else ever makes up for that object.
func (c Catalog) backedUpSince(stored time.Time) bool {
	return !stored.IsZero() && slices.ContainsFunc(c.history().bases, func(m Manifest) bool {
		return m.StartedAt.After(stored.Add(maxDonorLag))
	})
}

type planner struct {
	history
	reader     Reader
	target     protocol.Target
	candidates []Manifest
	// wholeSeconds is set if commit times are rounded down to the second, as on MariaDB.
	wholeSeconds bool
}

func (p planner) end(t protocol.Target) (gtid.Set, error) {
	switch t.Kind {
	case protocol.TargetImmediate:
		return p.candidates[0].GTIDs, nil
	case protocol.TargetLatest:
		return p.latest()
	case protocol.TargetTime:
		return p.atTime(t.Time)
	case protocol.TargetGTID:
		return p.through(t.GTIDs)
	case protocol.TargetBeforeGTID:
		return p.before(t.GTIDs)
	}
	return gtid.Set{}, protocol.Failf(protocol.CauseInvalidTarget, "unknown kind of recovery target %q", t.Kind)
}

// reach picks the newest base from which the chunks lead to end.
func (p planner) reach(end gtid.Set) (Plan, error) {
	cause, fact := protocol.CauseTargetBeforeBackup, "the target is before the base backup"
	for _, base := range p.eligible() {
		if !end.Contains(base.GTIDs) {
			continue
		}
		steps, reached := p.walk(base)
		if !reached.Contains(end) {
			cause, fact = protocol.CauseTargetInGap, fmt.Sprintf("the archive has a gap between backup %s and the target", base.ID)
			continue
		}
		plan := Plan{Base: base, End: end, EndTime: base.ConsistentAt}
		for at := base.GTIDs; !at.Contains(end); steps = steps[1:] {
			plan.Spans, at = append(plan.Spans, steps[0].Span), at.Union(steps[0].to)
		}
		return plan, nil
	}
	return Plan{}, p.refuse(cause, "%s", fact)
}

// eligible are the candidates in the order of preference. A lone base may have other transactions under the GTIDs of
// the chunks, so it serves a target in them only as a last resort, and no time but its own.
func (p planner) eligible() []Manifest {
	joined := slices.DeleteFunc(slices.Clone(p.candidates), p.lone)
	lone := slices.DeleteFunc(slices.Clone(p.candidates), func(m Manifest) bool { return !p.lone(m) })
	switch {
	case p.target.Kind == protocol.TargetTime:
		return append(slices.DeleteFunc(lone, func(m Manifest) bool { return !m.printedAs(p.target.Time) }), joined...)
	case p.target.Kind == protocol.TargetLatest && p.departs(p.bases[len(p.bases)-1]):
		return lone
	case p.target.Kind == protocol.TargetLatest, p.target.Kind == protocol.TargetImmediate:
		return p.candidates
	}
	return append(joined, lone...)
}

func (p planner) withEndTime(plan Plan) (Plan, error) {
	if len(plan.Spans) == 0 {
		return plan, nil
	}
	last := plan.Spans[len(plan.Spans)-1]
	if plan.End.Contains(last.GTIDs) && last.Dead.IsEmpty() {
		plan.EndTime = last.LastCommit
		return plan, nil
	}
	at, err := p.completing(last, plan.End.Intersect(last.after()))
	plan.EndTime = at.Commit
	return plan, err
}

// refuse states why a target cannot be recovered, and what can.
func (h history) refuse(cause protocol.Cause, format string, args ...any) error {
	const most = 3
	var hints []string
	windows, _ := h.catalog.Windows()
	for _, w := range windows[max(0, len(windows)-most):] {
		hints = append(hints, fmt.Sprintf("targetTime from %s to %s", stamp(w.From), stamp(w.To)))
	}
	if n := len(h.bases); n > 0 {
		hints = append(hints, fmt.Sprintf("backupID %s of %s with targetImmediate", h.bases[n-1].ID, stamp(h.bases[n-1].ConsistentAt)))
	}
	if len(h.catalog.LongTerm) > 0 {
		hints = append(hints, "a long-term backup by its backupID")
	}
	for i, arg := range args {
		if set, is := arg.(gtid.Set); is {
			args[i] = PositionText(set)
		}
	}
	fact := fmt.Sprintf(format, args...)
	if f := h.faultBehind(cause); f != nil {
		cause, fact = f.Cause, "the target cannot be reached, because "+f.Message
	}
	if len(hints) == 0 {
		return protocol.Failf(cause, "%s", fact)
	}
	return protocol.Failf(cause, "%s; recoverable: %s", fact, strings.Join(hints, ", "))
}

func stamp(t time.Time) string { return t.UTC().Format(time.RFC3339Nano) }
