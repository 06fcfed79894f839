package catchup

import (
	"fmt"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/plan"
	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/mysql/gtid"
	"cnmsql.co/operator/internal/protocol"
)

// checkpointPoll is how often a recent checkpoint is checked.
const checkpointPoll = 100 * time.Millisecond

// recent reports whether reaching a checkpoint still shows that the backlog is small. since is when the wait began. One
// instance that does not respond makes each round of queries take protocol.RefreshTimeout.
func recent(view *plan.View, c *api.GTIDCheckpoint, since time.Time) bool {
	lasts := protocol.RefreshTimeout + time.Second
	if view.Snapshot.Now.Sub(since) >= RelaxAfter {
		lasts += relaxed.apply
	}
	return view.Snapshot.Now.Sub(c.At.Time).Abs() <= lasts
}

// goal returns the transactions of a checkpoint, without any that the primary has lost in a reset of its binary log.
func goal(view *plan.View, c *api.GTIDCheckpoint) gtid.Set {
	if set := view.ParseOrEmpty(c.GTIDSet); view.LastSeen().Contains(set) {
		return set
	}
	return view.LastSeen()
}

// Check returns why writes may not stop yet, or "", and the checkpoint to store in place of last. Counts cannot show one
// transaction that takes an hour, so the successor must have applied a set that the primary reported a moment ago. lacks
// returns why the successor cannot take over at a set, or "". since is when the wait began.
//
// The snapshot must be fresh, and the primary running.
func Check(p *plan.Plan, last *api.GTIDCheckpoint, since time.Time, lacks func(gtid.Set) string) (why string, next *api.GTIDCheckpoint) {
	if w := longWrite(p.View, since); w != nil {
		return fmt.Sprintf("session %d on %s is running a schema change or a large transaction; wait for it, or end it with %s",
			w.Session, p.Status.CurrentPrimary, flavor.Flavor(p.Cluster.Spec.Flavor).KillSoftly(int64(w.Session))), nil
	}
	if p.Primary().Report.Preflight == nil && writesCanFinish(p.View) {
		return fmt.Sprintf("the check for long writes on %s failed or timed out; see SHOW PROCESSLIST, and reduce its load", p.Status.CurrentPrimary), last
	}
	if why = lacks(p.LastSeen()); why == "" {
		return "", last
	}
	if last != nil {
		switch still, fresh := lacks(goal(p.View, last)), recent(p.View, last, since); {
		case fresh:
			p.Recheck(checkpointPoll)
			return still, last
		case still != "":
			return still, last
		}
	}
	p.Recheck(checkpointPoll)
	return why, &api.GTIDCheckpoint{GTIDSet: p.LastSeen().Position().String(), At: p.Now()}
}

// longWrite returns the write on the primary that is worth waiting for, or nil. One that began more than RelaxAfter into
// the wait is not: a series of them would never end.
func longWrite(view *plan.View, since time.Time) *protocol.LongWrite {
	r := view.Primary().Report
	if r.Preflight == nil || r.Preflight.LongWrite == nil || !writesCanFinish(view) {
		return nil
	}
	w := r.Preflight.LongWrite
	if view.Snapshot.Now.Sub(since)-time.Duration(w.Seconds)*time.Second > RelaxAfter {
		return nil
	}
	return w
}

// writesCanFinish reports whether a long write could commit, and the target would have time to apply it.
func writesCanFinish(view *plan.View) bool {
	return view.Primary().Report.MySQL.SemiSync.CanAcknowledge() && !view.Primary().Stopping()
}

// Checkable reports whether the primary accepts writes, and the instances can be queried for Check.
func Checkable(view *plan.View) bool {
	return view.Primary().Writable(view.Status.CurrentPrimaryGeneration) && (view.Snapshot.Lease.Known || !view.Cluster.UsesLease())
}
