package decide_test

import (
	"slices"
	"testing"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/plan"
	. "cnmsql.co/operator/controllers/topology/ruletest"
	"cnmsql.co/operator/internal/protocol"
)

func TestScaleDownRemovesTheNewestOnceAnotherHoldsItsTransactions(t *testing.T) {
	w := Scaling(2)
	d := w.Decide()
	if d.Status.LeavingInstance != "c1-3" || len(d.Status.InstanceNames) != 3 || d.Recheck > time.Second {
		t.Fatalf("leaving %q of %v, recheck after %s", d.Status.LeavingInstance, d.Status.InstanceNames, d.Recheck)
	}
	WantActions(t, d, `label Pod c1-3 "replica" false`)
	Want(t, d, HasMessage("c1-3 is being removed"))
	w.Apply(d)
	if d = w.Decide(); len(d.Status.InstanceNames) != 3 {
		t.Error("it was removed while it was still receiving")
	}
	// It acknowledged one more commit before it stopped receiving.
	w.Apply(d).Leaves(3).Holds(3, "1:1-101", "")
	if d = w.Decide(); len(d.Status.InstanceNames) != 3 || d.Status.LeavingInstance != "c1-3" {
		t.Errorf("it was removed with a commit that only it held: %v", d.Status.InstanceNames)
	}
	w.Apply(d).Holds(2, "1:1-100", "1:90-101")
	d = w.Decide()
	if !slices.Equal(d.Status.InstanceNames, []string{"c1-1", "c1-2"}) || d.Status.LeavingInstance != "" {
		t.Errorf("instances %v, leaving %q", d.Status.InstanceNames, d.Status.LeavingInstance)
	}
	WantActions(t, d, "delete Pod c1-3")
	w.Apply(d).LosePod(3)
	WantActions(t, w.Decide())
}

// c1-2 was down for an hour, during which only c1-3 acknowledged commits.
func TestPossiblyOnlyHolderOfAcknowledgedCommitsIsNotRemoved(t *testing.T) {
	waits := func(why string) Check {
		text := "c1-3 is not removed yet, because it may be the only replica with the latest commits: " + why
		return All(HasMessage(text), func(d plan.Decision) error { return Mentions(Condition(d, api.ConditionReady).Message, text) })
	}
	for _, tc := range []struct {
		name   string
		change func(*World)
		check  Check
	}{
		{"the other is unreachable", func(w *World) { w.UnreachableFor(2, time.Hour) }, waits("c1-2 cannot take over (repair it, or re-clone it: kubectl cnmsql reinit c1 c1-2)")},
		{"it has no Pod", func(w *World) { w.LosePod(2) }, waits("c1-2 cannot take over")},
		{"it is being cloned", func(w *World) { w.Inst(2).Report.Provision = &protocol.Provision{Step: protocol.StepCloning} }, waits("c1-2 cannot take over")},
		{"its receiver has stopped", func(w *World) { w.Inst(2).Report.MySQL.Replication.IORunning = false }, waits("c1-2 cannot take over")},
		{"it is back, but has not received most of it", func(w *World) { w.Holds(2, "1:1-40", "1:41-60") }, waits("c1-2 has not caught up")},
		{"the same without semi-sync", func(w *World) {
			w.Cluster.Spec.MySQL.SemiSync, w.Cluster.Status.SemiSync = nil, nil
			w.UnreachableFor(2, time.Hour)
		}, waits("c1-2 cannot take over")},
		{"it is fenced itself", func(w *World) { w.Cluster.Status.FencedInstances = []string{"c1-3"} }, HasPhase(api.PhaseDegraded, api.ReasonFenced, "c1-3 is not removed")},
		{"the spec is invalid", func(w *World) { w.SpecProblem = "spec.minSyncReplicas: must be below instances" }, HasEvent(api.EventInvalidSpec, "must be below instances")},
		{"the primary's volume is full", func(w *World) { w.Inst(1).Report.Volumes = []protocol.Volume{{Name: protocol.VolumeData, Full: true}} }, HasPhase(api.PhaseDegraded, api.ReasonVolumeNotWritable)},
		{"there is no primary", func(w *World) { w.Unreachable(1) }, HasPhase(api.PhaseDegraded, api.ReasonPrimaryUnreachable)},
	} {
		t.Run(tc.name, func(t *testing.T) {
			w := Scaling(2)
			tc.change(w)
			d := w.Decide()
			if len(d.Status.InstanceNames) != 3 || d.Status.LeavingInstance != "" {
				t.Errorf("instances %v, leaving %q", d.Status.InstanceNames, d.Status.LeavingInstance)
			}
			Want(t, d, tc.check)
		})
	}
}

// The removal is postponed while c1-2 cannot take over, and c1-3 replicates again. Its earlier report must not count as
// the answer to the next request to leave.
func TestPostponedRemovalRestartsOnlyOnceTheInstanceReplicatesAgain(t *testing.T) {
	w := Scaling(2)
	w.Apply(w.Decide()).Leaves(3)
	receiving := &w.Inst(2).Report.MySQL.Replication.IORunning
	*receiving = false
	d := w.Decide()
	if d.Status.LeavingInstance != "" {
		t.Fatalf("leaving %q", d.Status.LeavingInstance)
	}
	*receiving = true
	d = w.Apply(d).Decide()
	if d.Status.LeavingInstance != "" || len(d.Status.InstanceNames) != 3 || d.Recheck > time.Second {
		t.Errorf("leaving %q of %v, recheck after %s", d.Status.LeavingInstance, d.Status.InstanceNames, d.Recheck)
	}
	Want(t, d, HasMessage("c1-3 is not removed yet: its removal was postponed"))
	r := w.Apply(d).Inst(3).Report
	r.Role.Name, r.MySQL.Replication.IORunning = "replica", true
	if d = w.Decide(); d.Status.LeavingInstance != "c1-3" {
		t.Errorf("leaving %q", d.Status.LeavingInstance)
	}
}

// Its server restarted, and its manager has not yet seen that it must leave: it would replicate again.
func TestInstanceThatHasNotConfirmedLeavingIsNotRemoved(t *testing.T) {
	w := Scaling(2)
	w.Apply(w.Decide()).Leaves(3)
	w.Inst(3).Report.Role.Name = protocol.RoleNone
	if d := w.Decide(); len(d.Status.InstanceNames) != 3 {
		t.Errorf("instances %v", d.Status.InstanceNames)
	}
}

// Its Pod was drained, or deleted for a restart. Its GTID set cannot be read until it has a new one.
func TestLeavingInstanceGetsANewPod(t *testing.T) {
	w := Scaling(2)
	w.Apply(w.Decide()).Inst(3).Pod, w.Inst(3).Report = nil, nil
	d := w.Decide()
	if d.Status.LeavingInstance != "c1-3" {
		t.Errorf("leaving %q", d.Status.LeavingInstance)
	}
	WantActions(t, d, "create Pod c1-3")
}

// The last commits that c1-3 acknowledged may be only on it and c1-2, and it no longer receives.
func TestNoRecloneWhileTheOnlyOtherReplicaIsLeaving(t *testing.T) {
	w := Scaling(2).OwnPVCs()
	w.Apply(w.Decide())
	d := w.Reinit("c1-2").Decide()
	WantActions(t, d)
}

func TestLeavingInstanceIsACandidateWhenThePrimaryFails(t *testing.T) {
	w := Scaling(2)
	w.Apply(w.Decide())
	w.Leaves(3).Holds(3, "1:1-105", "").Crash(1).ExpireLease()
	d := w.Decide()
	if tr := d.Status.PrimaryTransition; tr == nil || tr.To != "c1-3" || d.Status.LeavingInstance != "" {
		t.Errorf("transition %+v, leaving %q: %s", tr, d.Status.LeavingInstance, d.Status.PhaseReason)
	}
}

// Its GTID set cannot be read.
func TestUnreachableInstanceIsRemovedOnceItCannotAcknowledge(t *testing.T) {
	gone := func() *World {
		w := Scaling(2).UnreachableFor(3, time.Hour)
		w.Apply(w.Decide())
		if w.Cluster.Status.LeavingInstance != "c1-3" {
			t.Fatalf("leaving %q", w.Cluster.Status.LeavingInstance)
		}
		return w
	}
	w := gone()
	if d := w.Decide(); len(d.Status.InstanceNames) != 3 {
		t.Error("the primary still sends to two")
	}
	w.Inst(1).Report.MySQL.SemiSync.Clients = 1
	w.Holds(1, "1:1-103", "")
	if d := w.Decide(); len(d.Status.InstanceNames) != 3 {
		t.Error("c1-2 lacks what c1-3 may have acknowledged")
	}
	w.Holds(2, "1:1-103", "")
	if d := w.UnreachableFor(3, time.Second).Decide(); len(d.Status.InstanceNames) != 3 {
		t.Error("it was lost a moment ago, and may come back and acknowledge before it sees that it is leaving")
	}
	if d := w.UnreachableFor(3, time.Hour).Decide(); !slices.Equal(d.Status.InstanceNames, []string{"c1-1", "c1-2"}) {
		t.Errorf("instances %v", d.Status.InstanceNames)
	}
	semi := &w.Inst(1).Report.MySQL.SemiSync
	semi.Clients, semi.Outsiders = 2, []string{"dr@10.0.0.9"}
	if d := w.Decide(); len(d.Status.InstanceNames) != 2 {
		t.Error("an external replica is mistaken for c1-3")
	}
}

func TestInstanceThatNeverHadDataIsRemovedAtOnce(t *testing.T) {
	w := Scaling(2).LosePod(3).UnreachableFor(2, time.Hour)
	delete(w.Cluster.Status.GTIDExecutedByInstance, "c1-3")
	if d := w.Decide(); !slices.Equal(d.Status.InstanceNames, []string{"c1-1", "c1-2"}) {
		t.Errorf("instances %v", d.Status.InstanceNames)
	}
}

func TestScaleDownToOneKeepsOnlyThePrimary(t *testing.T) {
	w := Healthy().UnreachableFor(2, time.Hour)
	w.Cluster.Spec.Instances = 1
	d := w.Decide()
	if !slices.Equal(d.Status.InstanceNames, []string{"c1-1"}) {
		t.Fatalf("instances %v", d.Status.InstanceNames)
	}
	WantActions(t, d, `label Pod c1-2 "replica" false`, `label Pod c1-3 "replica" false`, "delete Pod c1-2")
	w.Apply(d).LosePod(2)
	WantActions(t, w.Decide(), "delete Pod c1-3")
	// c1-2 lacks much of what the primary had, and is no longer queried.
	w.Crash(1).ExpireLease()
	if d := w.Decide(); d.Status.PrimaryTransition != nil {
		t.Errorf("transition %+v", d.Status.PrimaryTransition)
	}

	w = SwitchingOver().StepDown("1:1-100").RecordPromotion().MakeWritable() // c1-2 is the primary
	w.Apply(w.Decide())
	w.Cluster.Spec.Instances = 1
	if d := w.Decide(); !slices.Equal(d.Status.InstanceNames, []string{"c1-2"}) {
		t.Errorf("instances %v", d.Status.InstanceNames)
	}
}

func TestNoInstanceLeavesDuringASwitchover(t *testing.T) {
	w := SwitchingOver()
	w.Cluster.Spec.Instances = 2
	w.Cluster.Status.LeavingInstance = "c1-3"
	if d := w.Decide(); len(d.Status.InstanceNames) != 3 || d.Status.LeavingInstance != "" {
		t.Errorf("instances %v, leaving %q", d.Status.InstanceNames, d.Status.LeavingInstance)
	}
}

func TestDivergedInstanceThatStillReceivesIsNotRemoved(t *testing.T) {
	w := Scaling(2).Holds(3, "1:1-100, 3:1", "1:90-100")
	w.Apply(w.Decide())
	if d := w.Decide(); len(d.Status.InstanceNames) != 3 {
		t.Errorf("instances %v", d.Status.InstanceNames)
	}
}

func TestScaleDownRemovesTheBadReplicaFirstAndKeepsItsVolume(t *testing.T) {
	for name, tc := range map[string]struct{ damage, leave func(*World) }{
		"diverged": {
			func(w *World) { w.Holds(2, "1:1-100, 2:1", "") },
			func(w *World) { w.Leaves(2) },
		},
		"broken": {
			func(w *World) { w.DuplicateKey(2) },
			func(w *World) { w.Leaves(2) },
		},
		"broken, and its error is cleared while it leaves": {
			func(w *World) { w.DuplicateKey(2) },
			func(w *World) { w.Leaves(2).Inst(2).Report.MySQL.Replication.SQLErrno = 0 },
		},
		"its server does not start": {
			func(w *World) { w.FailsToStart(2) },
			func(w *World) { w.Inst(2).Unread, w.Inst(1).Report.MySQL.SemiSync.Clients = time.Hour, 1 },
		},
		"it has no semi-sync plugin": {
			func(w *World) { w.Inst(2).Report.MySQL.SemiSync = protocol.SemiSync{ReplicaMissing: true} },
			func(w *World) { w.Leaves(2) },
		},
	} {
		t.Run(name, func(t *testing.T) {
			w := Scaling(2).OwnPVCs()
			tc.damage(w)
			if w.Apply(w.Decide()); w.Cluster.Status.LeavingInstance != "c1-2" {
				t.Fatalf("leaving %q: %s", w.Cluster.Status.LeavingInstance, w.Cluster.Status.PhaseReason)
			}
			tc.leave(w)
			d := w.Decide()
			if !slices.Equal(d.Status.InstanceNames, []string{"c1-1", "c1-3"}) {
				t.Fatalf("instances %v: %s", d.Status.InstanceNames, d.Status.PhaseReason)
			}
			WantActions(t, d, "delete Pod c1-2")
			WantActions(t, w.Apply(d).LosePod(2).Decide())
		})
	}
}

func TestBrokenReplicaStaysWhileItAloneHoldsAnAcknowledgedCommit(t *testing.T) {
	w := Scaling(2).DuplicateKey(2).Holds(1, "1:1-101", "").Holds(2, "1:1-100", "1:90-101")
	w.Apply(w.Decide()).Leaves(2)
	if d := w.Decide(); len(d.Status.InstanceNames) != 3 || d.Status.LeavingInstance != "c1-2" {
		t.Errorf("instances %v, leaving %q", d.Status.InstanceNames, d.Status.LeavingInstance)
	}
}

// Reinit refuses a fenced instance, so it is not the advice here.
func TestScaleDownAdvisesUnfencingAReplicaThatStays(t *testing.T) {
	Want(t, Scaling(2).Fence(2).StopFenced(2).Decide(), HasMessage("c1-2 is fenced (kubectl cnmsql fence off c1 c1-2)"))
}
