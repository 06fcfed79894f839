package format

import (
	"cmp"
	"slices"

	"cnmsql.co/operator/internal/mysql/gtid"
	"cnmsql.co/operator/internal/protocol"
)

// NeedsParent reports whether the archive never had a base backup, and its binary logs continue a recorded point of its
// parent, or adopted volumes. That excludes one whose backups were deleted, because its binary logs may lack what those held.
func (c Catalog) NeedsParent() bool {
	return c.Continues() && !c.Index.HadBase && len(c.Bases)+len(c.Unreadable) == 0
}

// Continues reports whether the archive's current history began at a recorded point of its parent, or on adopted volumes.
func (c Catalog) Continues() bool {
	linked := c.Info.Parent != "" && c.Info.ParentBackup != "" || c.Info.Adopted != ""
	return linked && c.Index != nil && c.Index.From.IsZero()
}

// AdoptedAt reports whether the volumes that this archive's Cluster adopted had all of end, which is where an earlier
// archive ends. An older copy of them has not, and its Cluster may have given the same GTIDs to other transactions.
func (c Catalog) AdoptedAt(r Reader, end gtid.Set, earlier Catalog) (bool, error) {
	// MariaDB logs no commit times, but the timeline begins again at an adoption.
	if t := c.Timeline(); len(t) > 0 {
		return LineNumbers(t[0].Handoff).Contains(LineNumbers(end)) && slices.ContainsFunc(c.index().Spans, func(s Span) bool {
			return LineNumbers(s.Before.Union(s.GTIDs)).Contains(LineNumbers(end))
		}), nil
	}
	all := protocol.Target{GTIDs: end}
	reused, err := c.Reuses(r, all, earlier)
	return !reused && c.Knows(all), err
}

// Continuation plans the replay of an archive's binary logs up to a target, on data that has exactly the transactions of start.
func (c Catalog) Continuation(r Reader, start gtid.Set, t protocol.Target) (Plan, error) {
	c.Bases = []Manifest{{ID: cmp.Or(c.Info.ParentBackup, c.Info.Adopted), GTIDs: start}}
	plan, err := c.Named().Plan(r, "", t)
	if cause := protocol.CauseOf(err); cause == protocol.CauseTargetInGap || cause == protocol.CauseTargetDisowned {
		return plan, protocol.Failf(protocol.CauseObjectMissing, "the binary logs of archive %s do not lead from %s to their end", c.Info.ID, start)
	}
	return plan, err
}

// Then returns the plan with one more continuation.
func (p Plan) Then(next Plan) Plan {
	if len(next.Spans) == 0 {
		next.EndTime = p.Last().EndTime
	}
	p.Continuations, p.Unconfirmed = append(p.Continuations, next), next.Unconfirmed
	return p
}

// Last returns the part of the plan whose archive and end are those of the recovered data.
func (p Plan) Last() Plan {
	if n := len(p.Continuations); n > 0 {
		return p.Continuations[n-1]
	}
	return p
}

// Parts returns the plan and then its continuations, in the order of their replay.
func (p Plan) Parts() []Plan { return append([]Plan{p}, p.Continuations...) }
