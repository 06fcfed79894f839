package election

import (
	"slices"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/durability"
	"cnmsql.co/operator/controllers/topology/plan"
	"cnmsql.co/operator/controllers/topology/snapshot"
)

// timeoutFor is how long an election waits before it promotes a candidate. A requested promotion never gets the longer
// wait of a full outage.
func timeoutFor(view *plan.View, c *candidate) time.Duration {
	if startedSince(view, c) && view.RequestedPrimary() == "" {
		return OutageTimeout
	}
	return snapshot.ReturnTimeout
}

// startedSince reports whether a candidate's server started after the primary was lost, and so never reached it. Other
// instances may then have gone down with both, and be on their way back.
func startedSince(view *plan.View, c *candidate) bool {
	r := view.Instance(c.name).Report.MySQL.Replication
	return r != nil && r.HeartbeatAgeMillis < 0
}

// OutageTimeout is the wait for potential ackers after all instances went down together, as in a power failure. Nodes
// boot one after another, and some take minutes.
const OutageTimeout = 10 * time.Minute

// awaited returns the unread instances that may hold an acknowledged commit and are expected back, or "" if there are
// none or the wait is over. left is when to check again. What a replica lost from its relay log is still on the primary,
// so the primary is awaited in its place.
func awaited(view *plan.View, e *Result, bound time.Duration) (who string, left time.Duration) {
	if left = waitLeft(view, bound); left <= 0 {
		return "", 0
	}
	lost, unreachable := e.acks.RelayLogLost, slices.Clip(e.acks.Unreachable)
	if len(lost) > 0 && !view.Primary().Running() {
		unreachable = append(unreachable, view.Status.CurrentPrimary)
	}
	var names []string
	for _, name := range unreachable {
		if more := view.Instance(name).ExpectedBack(bound); more > 0 && !view.Fenced(name) {
			names = append(names, name)
			left = min(left, more)
		}
	}
	for n := range e.candidates {
		if more := excludedExpected(view, &e.candidates[n], bound); more > 0 {
			names = append(names, e.candidates[n].name)
			left = min(left, more)
		}
	}
	return strings.Join(names, ", "), left
}

// waitingSince returns when the elections for this primary failure began to wait, with no winner since. A wait that
// expired without being acted on is ignored: the operator was down, and all instances may have been down since.
func waitingSince(view *plan.View, bound time.Duration) metav1.MicroTime {
	last, failing := view.Status.LastElection, view.Status.PrimaryFailingSince
	if last == nil || last.WaitingSince == nil || failing != nil && last.WaitingSince.Before(failing) || view.Snapshot.Now.Sub(last.WaitingSince.Time) > bound+15*time.Second {
		return view.Now()
	}
	return *last.WaitingSince
}

// waitLeft is how much longer elections may wait.
func waitLeft(view *plan.View, bound time.Duration) time.Duration {
	return bound - view.Snapshot.Now.Sub(waitingSince(view, bound).Time)
}

// excludedExpected is how much longer an election that may lose an acknowledged commit waits for an excluded replica,
// which may show that loss. It never gets the longer wait of a full outage, because it acknowledged nothing.
func excludedExpected(view *plan.View, c *candidate, bound time.Duration) time.Duration {
	if !c.unread || !view.Status.Excluded(c.name) || view.Fenced(c.name) || view.Diverged(c.name) {
		return 0
	}
	return min(view.Instance(c.name).ExpectedBack(snapshot.ReturnTimeout), waitLeft(view, bound)-(bound-snapshot.ReturnTimeout))
}

// staysBlocked reports whether the failover is already blocked. The record of the wait expires, and would start it again.
func staysBlocked(view *plan.View) bool {
	ready := meta.FindStatusCondition(view.Cluster.Status.Conditions, api.ConditionReady)
	return durability.Required(view) && ready != nil && ready.Reason == api.ReasonWitnessesMissing
}
