package failover_test

import (
	"slices"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/failover"
	. "cnmsql.co/operator/controllers/topology/ruletest"
	"cnmsql.co/operator/controllers/topology/snapshot"
)

func TestFencedPrimaryIsReplacedOnceItsServerHasStoppedAndKeepsItsPod(t *testing.T) {
	w := Healthy().Fence(1)
	d := w.Decide()
	WantActions(t, d, `label Pod c1-1 "" false`)
	Want(t, d, HasCode("PrimaryFenced"), HasPhase(api.PhaseFailingOver, api.ReasonFenced, "c1-1"))
	if d.Status.PrimaryTransition != nil || d.Recheck > api.PrimaryLeaseTTL {
		t.Errorf("transition %+v, recheck after %s", d.Status.PrimaryTransition, d.Recheck)
	}

	w.Apply(d).StopFenced(1)
	w.Fresh = true
	d = w.Decide()
	WantActions(t, d)
	tr := d.Status.PrimaryTransition
	if tr == nil || tr.Kind != api.TransitionFailover || tr.Cause != api.CauseFenced || tr.To != "c1-2" {
		t.Fatalf("transition %+v", tr)
	}
	if failover.StartsCooldown(tr) {
		t.Error("fencing the primary started the failover cooldown")
	}
}

func TestFencedPrimaryIsReplacedAfterFailoverDelay(t *testing.T) {
	w := Healthy().Fence(1).StopFenced(1)
	w.Fresh, w.Cluster.Spec.FailoverDelay = true, 30
	d := w.Decide()
	if d.Status.PrimaryTransition != nil || d.Recheck > 30*time.Second {
		t.Fatalf("transition %+v, recheck %s", d.Status.PrimaryTransition, d.Recheck)
	}
	w.Apply(d)
	w.Now = w.Now.Add(30 * time.Second)
	if d := w.Decide(); d.Status.PrimaryTransition == nil {
		t.Errorf("no promotion: %s", d.Status.PhaseReason)
	}
}

// Its manager may be unable to stop the server. The failover then waits for the lease, and reports that.
func TestFencedPrimaryWhoseServerDoesNotStopHasFailed(t *testing.T) {
	w := Healthy().Fence(1)
	w.Apply(w.Decide())
	w.Now = w.Now.Add(api.PrimaryLeaseTTL)
	d := w.Decide()
	WantActions(t, d)
	Want(t, d, HasCode("PrimaryFailed"), HasPhase(api.PhaseFailingOver, api.ReasonLeaseHeld, "has not stopped after 15 s"))
	if tr := w.ExpireLease().Decide().Status.PrimaryTransition; tr == nil || tr.Cause != api.CauseFenced {
		t.Errorf("transition %+v", tr)
	}
}

func TestCooldownDoesNotBlockTheFailoverOfAFencedPrimary(t *testing.T) {
	inCooldown := FailedPrimary().Cooldown(10*time.Minute, 0).LastFailover(time.Minute, 3)
	if d := inCooldown.Decide(); d.Status.PrimaryTransition != nil {
		t.Fatal("the cooldown does not block this failover")
	}
	if d := inCooldown.Fence(1).StopFenced(1).Decide(); d.Status.PrimaryTransition == nil {
		t.Errorf("no promotion: %s", d.Status.PhaseReason)
	}
}

// If the failover of a fenced primary fails, the next attempt still counts as requested. One that began for another
// reason stays automatic.
func TestRunningFailoverKeepsItsCause(t *testing.T) {
	for _, was := range []api.TransitionCause{api.CauseFenced, api.CauseFailed} {
		w := Healthy().Fence(1).StopFenced(1).ExpireLease()
		w.StartTransition(api.TransitionFailover, "c1-2")
		w.Cluster.Status.PrimaryTransition.Cause = was
		w.LosePod(2)
		d := w.Decide()
		if tr := d.Status.PrimaryTransition; tr.To != "c1-3" || tr.Cause != was {
			t.Errorf("after %s: %+v", was, tr)
		}
	}
}

func TestFencedOnlyInstanceDegradesTheCluster(t *testing.T) {
	w := Healthy().Fence(1).StopFenced(1)
	w.Instances = w.Instances[:1]
	w.Cluster.Status.InstanceNames, w.Cluster.Spec.Instances = []string{"c1-1"}, 1
	d := w.Decide()
	Want(t, d, HasPhase(api.PhaseDegraded, api.ReasonFenced, "c1-1", "no replica"))
	WantActions(t, d, `label Pod c1-1 "" false`)
}

// Its manager releases the lease without help, and the user wants to inspect the Pod.
func TestPodOfAFencedInstanceIsNeverDeletedToEndAWait(t *testing.T) {
	hanging := Healthy().Fence(1)
	hanging.Inst(1).Report.MySQL = nil
	hanging.Cluster.Status.PrimaryFailingSince = new(metav1.NewMicroTime(Now.Add(-time.Hour)))

	unreachable := Healthy().Fence(1).Unreachable(1).ExpireLease()
	unreachable.Inst(1).Pod.Ready = false

	target := SwitchingOver().Fence(2)
	target.Lease = snapshot.Lease{Known: true, Holder: "c1-2/pod-2", Unchanged: time.Second}

	for name, w := range map[string]*World{"a primary that hangs": hanging, "a primary that is unreachable": unreachable, "a target that holds the lease": target} {
		if d := w.Decide(); slices.ContainsFunc(Actions(d), func(a string) bool { return a == "delete Pod c1-1" || a == "delete Pod c1-2" }) {
			t.Errorf("%s: %q", name, Actions(d))
		}
	}
}

func TestSwitchoverIsAbortedIfItsTargetIsFenced(t *testing.T) {
	d := SwitchingOver().Fence(2).Decide()
	Want(t, d, HasEvent(api.EventSwitchoverAborted, "from c1-1 to c1-2", "fenced"))
	if d.Status.PrimaryTransition != nil {
		t.Errorf("transition %+v", d.Status.PrimaryTransition)
	}
}
