package sim

import (
	"fmt"
	"reflect"
	"slices"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/snapshot"
)

// rolloutTimeout is how long a rollout may take to finish or halt once the primary is writable again. It includes the
// ten minutes for which an aborted switchover is not repeated.
const rolloutTimeout = 15 * time.Minute

// excusedRollout is how long a run follows a rollout that cannot finish, because an instance stays down.
const excusedRollout = time.Minute

// deletion is why the operator deletes a Pod, as far as it knows.
type deletion struct {
	// due: a rollout wants it. serving: the instance is the primary or a connected replica.
	due, serving bool
	// status is what it acts on. The request can arrive after that has changed.
	status *api.ClusterStatus
}

func deletionOf(i *snapshot.Instance) deletion {
	d := deletion{due: i.Pod != nil && i.Pod.Due != ""}
	if i.Running() {
		m := i.Report.MySQL
		d.serving = m.Writable() || m.Replication != nil && m.Replication.Connected
	}
	return d
}

// deleting is called before a Pod's deletion begins.
//
// R1: a rollout takes down no serving instance until the one that it took down before is back. The exception is
// one that cannot return, once the status lists it as down.
func (w *World) deleting(n int, uid string, why deletion) {
	if pod := w.api.pods[n]; !why.due || pod == nil || pod.uid != uid || pod.terminating {
		return
	}
	if step := w.api.cluster.c.RecreateStep(name(n)); step == nil || step.PodUID != uid {
		w.excuse(lateDeletion) // the rollout has given up that step since the request was sent
		return
	}
	st := &w.api.cluster.c.Status
	for other, away := range w.roll.away {
		switch {
		case away == "" || other == n || !why.serving || outOfService(st, other) || outOfService(why.status, other):
		case st.Down(name(other)) && w.staysDown(other):
			w.excuse(downSkipped)
		default:
			w.violate("R1", "the rollout takes %s down while %s is not back", name(n), name(other))
		}
	}
	if why.serving {
		w.roll.away[n] = uid
	}
}

// rolloutWritten records what each write of the status allows.
//
// R2, first half: a revision with which mysqld does not start never becomes the stable one.
func (w *World) rolloutWritten(before, after *api.Cluster) {
	r := after.Status.Rollout
	if !w.cfg.Rollouts || reflect.DeepEqual(before.Status.Rollout, r) {
		return
	}
	w.say("rollout", "%s, target %s, listed %v, unproven %v: %s", r.State, r.Target, r.Instances, r.Unproven, r.Message)
	for _, instance := range r.Instances {
		w.roll.listed[ordinal(instance)][r.Target] = true
	}
	if r.Stable == before.Status.Rollout.Stable {
		return
	}
	stable, ok := after.WithInputs(r.Stable)
	if !ok || w.roll.variants[stable.Revision()].broken() {
		w.violate("R2", "the stable revision is now one with which mysqld does not start")
		return
	}
	w.roll.proven[stable.Revision()] = true
}

// runs is called when a server starts with a revision, or takes it on.
//
// R2, second half: only an instance that was listed for a revision runs it before it is stable.
func (w *World) runs(n int, revision string) {
	if !w.roll.proven[revision] && !w.roll.listed[n][revision] {
		w.violate("R2", "%s runs revision %s, which is not stable and for which it was never listed", name(n), revision)
	}
}

// finishRollout continues a run whose faults have ended and whose primary is writable.
//
// R4: the rollout completes or halts, with a writable primary and every other instance running.
func (w *World) finishRollout(p Plan) {
	deadline, early := w.t+rolloutTimeout, w.t+excusedRollout
	for w.violation == nil && (w.rolloutLacks() != "" || w.lacks() != "") {
		if w.t >= deadline || w.t >= early && w.anyDown() && w.rolloutExcuse() != noExcuse {
			if !w.excuse(w.rolloutExcuse()) {
				w.violate("R4", "%s after the primary was writable again: %s %s", rolloutTimeout, w.rolloutLacks(), w.lacks())
			}
			return
		}
		for until := w.t + 500*time.Millisecond; w.violation == nil && w.step(until); {
		}
	}
	if w.violation == nil && len(p.Faults) == 1 && slices.Contains(specChanges, p.Faults[0].Kind) && w.cfg.Choice == 0 {
		w.undisturbed(p.Faults[0].Kind)
	}
}

// rolloutLacks is what keeps the rollout from being over; empty if it is.
func (w *World) rolloutLacks() string {
	c := w.api.cluster.c
	r := c.Status.Rollout
	restoring := r.Step != nil && !outOfService(&c.Status, ordinal(r.Step.Instance))
	if r.ObservedGeneration != c.Generation || r.Open() && (r.State != api.RolloutHalted || restoring) {
		return fmt.Sprintf("the rollout is %s (%s): %s", r.State, r.Reason, r.Message)
	}
	for n, i := range w.inst {
		if outOfService(&c.Status, n) {
			continue
		}
		if !i.srv.p.alive || !i.srv.ready {
			return fmt.Sprintf("the rollout is %s, and the server of %s is not running", r.State, name(n))
		}
		if !r.Open() && (!api.SamePod(i.files.built, r.Target) || w.configHash(i.files.cnf) != w.configHash(r.Target)) {
			return fmt.Sprintf("the rollout is complete, and %s does not run revision %s", name(n), r.Target)
		}
	}
	return ""
}

// rolloutExcuse returns why the rollout rightly waits for the user, if it does.
func (w *World) rolloutExcuse() excuse {
	switch primary := w.primaryNow(); {
	case w.lost() > 0 || w.anyDown():
		return rolloutAwaitsInstance
	case w.excused() || w.clean(primary) < max(w.needed(primary), 1):
		return rolloutAwaitsTarget
	case w.everyTargetRefuses(primary):
		return rolloutTargetRefuses
	}
	return noExcuse
}

// everyTargetRefuses reports whether a switchover was aborted, and each replica that could take over would refuse the next.
func (w *World) everyTargetRefuses(primary int) bool {
	accepts := func(i *instance) bool { return i.n != primary && w.isClean(i.n) && !w.listed(i.n) && !w.refuses(i.n) }
	return w.api.cluster.c.Status.Failback != nil && !slices.ContainsFunc(w.inst, accepts)
}

// undisturbed checks a rollout that met no other fault.
//
// R3: a good change completes with at most one switchover, and a live or a bad one with none. There is no failover.
func (w *World) undisturbed(kind FaultKind) {
	st := &w.api.cluster.c.Status
	broken, allowed := kind == BreakPod || kind == BreakParameters, int64(1)
	if broken || kind == ChangeDynamic || w.cfg.RestartPrimary || w.cfg.RestartAll {
		allowed = 0
	}
	// A Pod's age is measured across two clocks, so a wrong one can make a good start look overdue.
	skewed := w.cfg.Drift > 0
	switch promotions := st.CurrentPrimaryGeneration - 1; {
	case promotions > allowed || w.roll.failovers > 0:
		w.violate("R3", "an undisturbed rollout caused %d changes of primary and %d failovers", promotions, w.roll.failovers)
	case !broken && !skewed && st.Rollout.State != api.RolloutComplete:
		w.violate("R3", "an undisturbed rollout of a good change ended as %s: %s", st.Rollout.State, st.Rollout.Message)
	}
}
