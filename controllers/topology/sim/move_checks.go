package sim

import (
	"fmt"
	"slices"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"

	api "cnmsql.co/operator/api/v1alpha1"
)

// checkRetirement checks the deletion of a PVC whose instance has left the Cluster. checkDiscard judges its commits.
//
// I6: the instance that replaces it has its data, and can use the backup store.
func (w *World) checkRetirement(st *api.ClusterStatus, n int) {
	s := stepOf(st)
	if s == nil || name(n) != s.Instance {
		return
	}
	// A re-clone that began after this decision is judged by itself.
	if successor := ordinal(s.Successor); w.inst[successor].srv.blank && !w.cloningAgain(successor) {
		w.violate("I6", "the operator deletes the PVC of %s before its successor %s has any data", name(n), s.Successor)
	}
	if !w.admittedByStore(ordinal(s.Successor)) {
		w.violate("I6", "the operator deletes the PVC of %s before its successor %s can use the backup store", name(n), s.Successor)
	}
}

// moveTimeout is how long a move may take once the primary is writable again. It includes the ten minutes for which an
// aborted switchover is not repeated.
const moveTimeout = 15 * time.Minute

// finishMove continues a run whose faults have ended and whose primary is writable.
//
// M1: the move finishes, and the primary is writable, unless the move needs the user.
func (w *World) finishMove() {
	deadline := w.t + moveTimeout
	for w.violation == nil && (w.moveLacks() != "" || w.lacks() != "") {
		if w.moveNeedsUser() && w.t >= deadline-moveTimeout+time.Minute {
			w.excuse(moveAwaitsUser)
			return
		}
		if w.t >= deadline {
			w.violate("M1", "%s after the primary was writable again: %s %s; status: %s", moveTimeout, w.moveLacks(), w.lacks(), w.api.cluster.c.Status.PhaseReason)
			return
		}
		w.runFor(time.Second)
	}
}

// runFor advances the world, until a violation at the latest.
func (w *World) runFor(d time.Duration) {
	for until := w.t + d; w.violation == nil && w.step(until); {
		continue
	}
}

// moveLacks returns what keeps the move from being over; empty if it is.
func (w *World) moveLacks() string {
	c := w.api.cluster.c
	if s := stepOf(&c.Status); s != nil {
		return fmt.Sprintf("the step %+v has not ended", *s)
	}
	for n := range w.inst {
		if w.member(n) && w.hasOldClass(c, n) && c.Status.LatestGeneratedNode < MaxInstances {
			return name(n) + " has a PVC of the old class"
		}
	}
	return ""
}

// moveNeedsUser reports whether a move rightly waits: a fault lasts, a node is lost, an instance needs a re-clone, a
// rollout has halted, or a node must be added.
func (w *World) moveNeedsUser() bool {
	broken := func(i *instance) bool {
		return w.nodes[i.n].lost && w.api.pods[i.n] != nil || w.member(i.n) && !w.intact(i.n) && !w.cloningAgain(i.n)
	}
	r := w.api.cluster.c.Status.Rollout
	return w.lasting || slices.ContainsFunc(w.inst, broken) || r != nil && r.State == api.RolloutHalted || w.moveNeedsNode()
}

// moveNeedsNode reports whether an instance has no node, and no other can give up its own.
func (w *World) moveNeedsNode() bool {
	c := w.api.cluster.c
	if w.standIns() == 0 || w.hasFreeNode() {
		return false
	}
	old, successor := ordinal(stepOf(&c.Status).Instance), ordinal(stepOf(&c.Status).Successor)
	if w.unscheduled(old) || w.unscheduled(successor) && (!w.inst[successor].srv.blank || w.cloningAgain(successor)) {
		return true // its data cannot be compared with the primary's
	}
	named := w.cfg.Choice == old+1 || w.listed(old)
	tooFewAckers := int(c.Spec.Instances)-len(c.Spec.FailoverPolicy.NeverPromote)-2 < max(w.cfg.SemiSync, c.Status.Acknowledgements(), 1)
	// During a rollout the condition describes that, and only the phase reason has the move.
	condition := meta.FindStatusCondition(c.Status.Conditions, api.ConditionUpToDate)
	reported := condition != nil && condition.Reason == api.ReasonRolloutBlocked || c.Status.Rollout.Open()
	return (named || tooFewAckers) && reported
}

// stopWait is how long the operator may wait for a lost node while a rollout restarts all instances: five minutes for
// its Pod to go, and ten for the primary to return. The return to the last good revision repeats both.
const stopWait = 2 * 15 * time.Minute

// mayAwaitStop reports whether a rollout has stopped all instances while a node is lost or a fault lasts. It also waits
// for a primary that it restarts in place, whose new Pod cannot reach the API server.
func (w *World) mayAwaitStop() bool {
	n := w.primaryNow()
	if pod := w.api.pods[n]; w.api.cluster.c.RestartsInPlace(name(n)) && w.cutFromAPI(n) && pod != nil && !pod.terminating {
		return true
	}
	lost := slices.ContainsFunc(w.inst, func(i *instance) bool { return w.nodes[i.n].lost && w.api.pods[i.n] != nil })
	madeReadOnly := !w.api.lease.reasserted.IsZero() && w.inst[n].srv.readOnly // its manager undoes that only after a pause
	return w.volumeCases.stops > 0 && (lost || w.lasting || madeReadOnly)
}
