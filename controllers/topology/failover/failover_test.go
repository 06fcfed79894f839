package failover_test

import (
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	. "cnmsql.co/operator/controllers/topology/ruletest"
	"cnmsql.co/operator/controllers/topology/snapshot"
	"cnmsql.co/operator/internal/protocol"
)

func TestFailoverWaitsForTheDelayTheLeaseAndFreshReports(t *testing.T) {
	for _, tc := range []struct {
		name    string
		world   func() *World
		check   Check
		recheck time.Duration
		refresh bool
	}{
		{"the delay", func() *World { w := FailedPrimary(); w.Cluster.Spec.FailoverDelay = 30; return w }, HasPhase(api.PhaseFailingOver, api.ReasonPrimaryFailed, "failoverDelay (30 s)"), 30 * time.Second, false},
		{"what is left of the delay, counted from the status", func() *World {
			w := FailedPrimary()
			w.Cluster.Spec.FailoverDelay = 30
			FailingFor(w, 20*time.Second)
			return w
		}, HasPhase(api.PhaseFailingOver, api.ReasonPrimaryFailed, "failoverDelay (30 s)"), 10 * time.Second, false},
		{"the lease", func() *World { return Healthy().LosePod(1) }, HasPhase(api.PhaseFailingOver, api.ReasonLeaseHeld), 13 * time.Second, false},
		{"a missing Lease", func() *World { w := Healthy().LosePod(1); w.Lease = snapshot.Lease{}; return w }, HasPhase(api.PhaseFailingOver, api.ReasonLeaseHeld), api.PrimaryLeaseTTL, false},
		{"fresh reports", func() *World { w := FailedPrimary(); w.Fresh = false; return w }, nil, 0, true},
	} {
		t.Run(tc.name, func(t *testing.T) {
			d := tc.world().Decide()
			if d.Refresh != tc.refresh || d.Status.PrimaryTransition != nil || d.Recheck != tc.recheck {
				t.Errorf("refresh %t, transition %+v, recheck %s", d.Refresh, d.Status.PrimaryTransition, d.Recheck)
			}
			Want(t, d, tc.check)
		})
	}
}

func TestBlockedFailoverStillRecreatesThePrimarysPod(t *testing.T) {
	w := Healthy().LosePod(1).Unreachable(2).Unreachable(3).ExpireLease()
	d := w.Decide()
	if d.Status.Phase != api.PhaseBlocked {
		t.Errorf("phase %s", d.Status.Phase)
	}
	WantActions(t, d, "create Pod c1-1")
	Want(t, d, HasEvent(api.EventFailoverBlocked))
	if again := w.Apply(d).Decide(); len(Events(again)) > 0 {
		t.Errorf("repeated events: %q", Events(again))
	}
}

func TestUnreachableFormerPrimaryIsUnlabeledAndThenDeleted(t *testing.T) {
	w := Healthy().Unreachable(1).ExpireLease()
	w.Inst(1).Pod.Ready = false
	d := w.Decide()
	WantActions(t, d, `label Pod c1-1 "" false`, "delete Pod c1-1")
	if d.Actions[1].PodUID != "pod-1" {
		t.Errorf("Pod %q", d.Actions[1].PodUID)
	}
}

func TestRunningFailover(t *testing.T) {
	promoting := All(HasPhase(api.PhaseFailingOver, api.ReasonFailingOver, "is being promoted"), HasNoEvent(api.EventFailoverStarted))
	for _, tc := range []struct {
		name   string
		change func(*World)
		to     string
		check  Check
	}{
		{"the target is being promoted", func(*World) {}, "c1-2", promoting},
		{"the target's server died before it took the lease", func(w *World) { w.Crash(2) }, "c1-3", HasEvent(api.EventFailoverStarted, "could not take over")},
		{"the target refuses this attempt", func(w *World) {
			w.Inst(2).Report.Role.PromotionRefused, w.Inst(2).Report.Role.PromotionRefusedAttempt = "c1-3 holds more", "attempt-1"
			w.Holds(3, "1:1-102", "")
		}, "c1-3", HasEvent(api.EventFailoverStarted, "c1-3 holds more")},
		{"the target refuses this attempt, and others hold as much", func(w *World) {
			w.Inst(2).Report.Role.PromotionRefused, w.Inst(2).Report.Role.PromotionRefusedAttempt = "its watchdog process does not run", "attempt-1"
		}, "c1-3", HasEvent(api.EventFailoverStarted, "watchdog")},
		{"the target refuses an attempt that has just begun", func(w *World) {
			w.Inst(2).Report.Role.PromotionRefused, w.Inst(2).Report.Role.PromotionRefusedAttempt = "its watchdog process does not run", "attempt-1"
			w.Cluster.Status.PrimaryTransition.StartedAt = metav1.NewMicroTime(Now)
		}, "c1-2", HasMessage("watchdog")},
		{"the target refused an earlier attempt", func(w *World) {
			w.Inst(2).Report.Role.PromotionRefused, w.Inst(2).Report.Role.PromotionRefusedAttempt = "c1-3 holds more", "attempt-0"
		}, "c1-2", promoting},
		{"the target's Pod is gone and it held the lease", func(w *World) {
			w.LosePod(2)
			w.Lease = snapshot.Lease{Known: true, Holder: "c1-2/pod-2", Unchanged: time.Second}
		}, "c1-2", HasPhase(api.PhaseFailingOver, api.ReasonLeaseHeld, "c1-2/pod-2")},
		{"the target's server hangs", func(w *World) { w.Hang(2) }, "c1-3", HasEvent(api.EventFailoverStarted, "does not respond to its instance manager")},
		{"the target's server hangs for a moment, while it has much to apply", func(w *World) {
			w.Inst(2).Report.MySQL = nil
			w.Now = Now.Add(time.Hour)
		}, "c1-2", promoting},
		{"the old primary comes back", func(w *World) { w.Add(1); w.Instances = w.Instances[1:] }, "c1-2", promoting},
	} {
		t.Run(tc.name, func(t *testing.T) {
			w := FailingOver()
			tc.change(w)
			d := w.Decide()
			if tr := d.Status.PrimaryTransition; tr == nil || tr.To != tc.to || tr.Kind != api.TransitionFailover {
				t.Errorf("transition %+v", tr)
			}
			Want(t, d, tc.check)
		})
	}
}

func TestOldPrimaryThatHoldsMoreThanAnyReplicaResumes(t *testing.T) {
	w := Healthy().Holds(1, "1:1-120", "").ExpireLease()
	w.StartTransition(api.TransitionFailover, "c1-2")
	w.Lease.Holder = ""
	w.Inst(1).Report.MySQL.ReadOnly, w.Inst(1).Report.MySQL.SuperReadOnly = true, true
	w.Inst(2).Report.Role.PromotionRefused, w.Inst(2).Report.Role.PromotionRefusedAttempt = "c1-1 holds more", "attempt-1"
	d := w.Decide()
	if d.Status.PrimaryTransition != nil || d.Status.TargetPrimary != "c1-1" {
		t.Errorf("transition %+v", d.Status.PrimaryTransition)
	}
	Want(t, d, HasEvent(api.EventPrimaryRecovered, "c1-1"))
}

func TestOnlyInstanceIsNotRecreatedWithoutItsData(t *testing.T) {
	w := FailedOnlyInstance().LosePod(1)
	w.Inst(1).Volumes, w.Inst(1).MissingVolumes = nil, []string{"c1-1"}
	d := w.Decide()
	WantActions(t, d)
	Want(t, d, HasPhase(api.PhaseBlocked, api.ReasonBootstrapRefused, "c1-1"))
}

// A force-deleted Pod may keep running for a while, and its successor waits for the volume. The user must not be
// advised to restore a backup.
func TestOnlyInstanceIsAwaitedWhileItsVolumeIsLocked(t *testing.T) {
	w := FailedOnlyInstance()
	r := w.Inst(1).Report
	r.MySQL, r.Server.State, r.Provision = nil, protocol.ServerProvisioning, &protocol.Provision{Step: protocol.StepLocking}
	d := w.Decide()
	WantActions(t, d, `label Pod c1-1 "" false`)
	Want(t, d, HasPhase(api.PhaseDegraded, api.ReasonPrimaryFailed, "has not checked its data directory yet"))
	r.Provision.Step = protocol.StepInitialising
	Want(t, w.Decide(), HasPhase(api.PhaseBlocked, api.ReasonBootstrapRefused, "c1-1"))
}

func TestMassRestartWaitsForThePrimaryOrElects(t *testing.T) {
	w := Healthy().LosePod(1).LosePod(2).LosePod(3)
	WantActions(t, w.Decide(), "create Pod c1-1", "create Pod c1-2", "create Pod c1-3")
	w.ExpireLease()
	if d := w.Decide(); d.Status.PrimaryTransition != nil || d.Status.Phase != api.PhaseBlocked {
		t.Errorf("transition %+v, phase %s", d.Status.PrimaryTransition, d.Status.Phase)
	}
	w.Instances = nil
	w.Add(1).Report.MySQL.ReadOnly = true
	w.Inst(1).Pod.Role = ""
	w.Add(2)
	w.Lease = snapshot.Lease{Known: true, Holder: "c1-1/pod-1"}
	if d := w.Decide(); d.Code != "PrimaryOpening" {
		t.Errorf("rule %q", d.Rule)
	}
}

func TestNoFailoverWhileALostPrimaryKeepsItsLease(t *testing.T) {
	w := Healthy().LosePod(1).ExpireLease()
	w.Lease.Kept = true
	d := w.Decide()
	if d.Status.PrimaryTransition != nil || d.Recheck == 0 {
		t.Errorf("transition %+v, recheck after %s", d.Status.PrimaryTransition, d.Recheck)
	}
}
