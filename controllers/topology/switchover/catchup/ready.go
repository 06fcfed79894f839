package catchup

import (
	"math"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/health"
	"cnmsql.co/operator/controllers/topology/plan"
	"cnmsql.co/operator/controllers/topology/snapshot"
	"cnmsql.co/operator/internal/protocol"
	"cnmsql.co/operator/internal/protocol/pace"
)

// limit is the backlog at which writes may stop: how long it takes to apply, and the server's own lag figure. The
// figure has whole seconds and a server that keeps up can show 2, so it only reveals large transactions.
type limit struct {
	apply         time.Duration
	secondsBehind int64
}

var (
	// strict adds less to the write pause than the handoff itself takes.
	strict = limit{250 * time.Millisecond, 2}
	// relaxed applies to a target that has stopped gaining after RelaxAfter. Further waiting would not help.
	relaxed = limit{2 * time.Second, maxSecondsBehind}
)

// RelaxAfter is how long a switchover insists on the strict limit.
const RelaxAfter = time.Minute

const (
	// maxSecondsBehind is the lag that no target may exceed, whatever its backlog.
	maxSecondsBehind = 10
	// smallBacklog is the number of unapplied transactions that needs no measured rate.
	smallBacklog = 10
	// smallSkew is the same for transactions that the primary reports and the target does not.
	smallSkew = 100
	// maxGroupBacklog caps the backlog of a group member, which has no lag figure to check the estimate against.
	maxGroupBacklog = 1000
	// maxReportAge is the age at which a report no longer shows the present backlog.
	maxReportAge = protocol.WatchHeartbeat + pace.FactsEvery
)

// Ready reports whether an eligible target seems close enough to the primary; MayStart verifies it. Under load a replica is
// never exactly caught up, so the test is how long its backlog takes to apply. The heartbeat is not used: it compares the
// clocks of two nodes.
func Ready(view *plan.View, i *snapshot.Instance) bool {
	if i.Age > maxReportAge || missedCheckpoint(view, i) {
		return false
	}
	l, left := limitFor(view, i), unapplied(i)
	if r := i.Report.MySQL.Replication; r != nil {
		behind := int64(0)
		if r.SecondsBehind != nil {
			behind = *r.SecondsBehind
		}
		if !r.SQLRunning || behind > maxSecondsBehind || left > 0 && behind > l.secondsBehind || !received(view, i) {
			return false
		}
	} else if left > maxGroupBacklog {
		return false
	}
	return left <= smallBacklog || float64(left) <= knownRate(view, i)*l.apply.Seconds()
}

// missedCheckpoint reports whether an instance has yet to apply a checkpoint that is no longer recent.
func missedCheckpoint(view *plan.View, i *snapshot.Instance) bool {
	c := view.Status.CatchUp
	return c != nil && c.Checkpoint != nil && !recent(view, c.Checkpoint, c.Since.Time) && !i.Report.MySQL.Executed.Contains(goal(view, c.Checkpoint))
}

func limitFor(view *plan.View, i *snapshot.Instance) limit {
	c := view.Status.CatchUp
	if c != nil && c.Instance == i.Name && c.SecondsLeft == nil && c.UpdatedAt.Sub(c.Since.Time) >= RelaxAfter {
		return relaxed
	}
	return strict
}

// received reports whether a replica's receiver keeps up. The two reports were read at different times, so the primary's
// may have commits that did not exist yet when the replica's was read.
func received(view *plan.View, i *snapshot.Instance) bool {
	missing, primary := unreceived(view, i), view.Primary()
	if missing == 0 || missing <= smallSkew && health.HasRecorded(view, i.Name) {
		return true
	}
	if !primary.Running() {
		return false
	}
	skew := max(i.Age-primary.Age, 0) + pace.FactsEvery
	return float64(missing) <= knownRate(view, primary)*skew.Seconds()
}

// unapplied counts what a running instance has received and not applied. Both come from one reading.
func unapplied(i *snapshot.Instance) int64 {
	if g := i.Report.MySQL.Group; g != nil {
		return max(g.Backlog, 0)
	}
	return signed(i.Report.MySQL.Unapplied().Count())
}

// unreceived counts what the primary was last seen to have and a replica lacks. A group delivers to all its members.
func unreceived(view *plan.View, i *snapshot.Instance) int64 {
	if i.Report.MySQL.Group != nil {
		return 0
	}
	return signed(view.LastSeen().Minus(i.Report.MySQL.Held()).Count())
}

// signed converts a count, capped so that the sum of two cannot overflow.
func signed(n uint64) int64 {
	return int64(min(n, math.MaxInt64/2)) // #nosec G115 -- bounded
}

// knownRate is the highest recent rate, in transactions per second, at which a running instance is known to have executed.
// A replica that keeps up could apply faster.
func knownRate(view *plan.View, i *snapshot.Instance) float64 {
	best, c := recordedRate(view, i), view.Status.CatchUp
	var sample *api.TransactionCount
	var last *int64
	switch {
	case c == nil:
	case c.Instance == i.Name:
		sample, last = &c.Applied, c.ApplyRate
	case i.Name == view.Status.CurrentPrimary:
		sample, last = c.Committed, c.CommitRate
	}
	if last != nil {
		best = max(best, float64(*last))
	}
	if r, known := rate(sample, executed(view, i)); known {
		best = max(best, r)
	}
	return best
}

// recordedRate is the rate since status.gtidExecutedByInstance was written, so that an ordinary switchover needs no
// measurement of its own. It errs low: the recorded report may have been old.
func recordedRate(view *plan.View, i *snapshot.Instance) float64 {
	stored := view.Stored()
	at := stored.Status.GTIDExecutedUpdatedAt
	if _, known := stored.Status.GTIDExecutedByInstance[i.Name]; !known || at == nil {
		return 0
	}
	window := max(view.Snapshot.Now.Sub(at.Time), 0) + protocol.WatchHeartbeat
	return float64(i.Report.MySQL.Executed.Minus(stored.LastRecorded(i.Name)).Count()) / window.Seconds()
}
