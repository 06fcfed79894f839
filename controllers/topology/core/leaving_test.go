package core

import (
	"slices"
	"testing"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/protocol"
)

// toScale is a Cluster whose commits are acknowledged by one replica, and that is to have so many instances.
func toScale(instances int32) *world {
	w := sound().acknowledged(1, api.DurabilityPreferred)
	w.Cluster.Spec.Instances = instances
	for n := range w.Instances {
		r := w.Instances[n].Report
		r.MySQL.SemiSync.ReplicaActive, r.Role.Attempt = n > 0, new("")
	}
	w.i(1).Report.MySQL.SemiSync.Clients = 2
	return w
}

// quiet makes an instance do what it is told when it leaves.
func (w *world) quiet(n int) *world {
	r := w.i(n).Report
	r.Role.Name, r.MySQL.SemiSync.ReplicaActive = protocol.RoleLeaving, false
	r.MySQL.Replication.IORunning, r.MySQL.Replication.Connected = false, false
	w.i(1).Report.MySQL.SemiSync.Clients = 1
	return w
}

func TestScaleDownRemovesTheNewestOnceAnotherHoldsItsTransactions(t *testing.T) {
	w := toScale(2)
	d := Decide(w.Snapshot)
	if d.Status.LeavingInstance != "c1-3" || len(d.Status.InstanceNames) != 3 || d.Recheck > time.Second {
		t.Fatalf("leaving %q of %v, recheck after %s", d.Status.LeavingInstance, d.Status.InstanceNames, d.Recheck)
	}
	does(t, d, `label Pod c1-3 "replica" false`)
	Want(t, d, HasMessage("c1-3 is being removed"))
	w.then(d)
	if d = Decide(w.Snapshot); len(d.Status.InstanceNames) != 3 {
		t.Error("it was removed while it was still receiving")
	}
	// It acknowledged one more commit before it stopped receiving.
	w.then(d).quiet(3).held(3, "1:1-101", "")
	if d = Decide(w.Snapshot); len(d.Status.InstanceNames) != 3 || d.Status.LeavingInstance != "c1-3" {
		t.Errorf("it was removed with a commit that only it held: %v", d.Status.InstanceNames)
	}
	w.then(d).held(2, "1:1-100", "1:90-101")
	d = Decide(w.Snapshot)
	if !slices.Equal(d.Status.InstanceNames, []string{"c1-1", "c1-2"}) || d.Status.LeavingInstance != "" {
		t.Errorf("instances %v, leaving %q", d.Status.InstanceNames, d.Status.LeavingInstance)
	}
	does(t, d, "delete Pod c1-3")
	w.then(d).lose(3)
	does(t, Decide(w.Snapshot))
}

// c1-2 was down for an hour, during which only c1-3 acknowledged commits.
func TestPossiblyOnlyHolderOfAcknowledgedCommitsIsNotRemoved(t *testing.T) {
	waits := func(why string) Check {
		text := "c1-3 is not removed yet, because it may be the only replica with the latest commits: " + why
		return All(HasMessage(text), func(d Decision) error { return Mentions(condition(d, api.ConditionReady).Message, text) })
	}
	for _, tc := range []struct {
		name   string
		change func(*world)
		check  Check
	}{
		{"the other is unreachable", func(w *world) { w.away(2, time.Hour) }, waits("c1-2 cannot take over (repair it, or re-clone it: kubectl cnmsql reinit c1 c1-2)")},
		{"it has no Pod", func(w *world) { w.lose(2) }, waits("c1-2 cannot take over")},
		{"it is being cloned", func(w *world) { w.i(2).Report.Provision = &protocol.Provision{Step: protocol.StepCloning} }, waits("c1-2 cannot take over")},
		{"its receiver has stopped", func(w *world) { w.i(2).Report.MySQL.Replication.IORunning = false }, waits("c1-2 cannot take over")},
		{"it is back, but has not received most of it", func(w *world) { w.held(2, "1:1-40", "1:41-60") }, waits("c1-2 has not caught up")},
		{"the same without semi-sync", func(w *world) {
			w.Cluster.Spec.MySQL.SemiSync, w.Cluster.Status.SemiSync = nil, nil
			w.away(2, time.Hour)
		}, waits("c1-2 cannot take over")},
		{"it is fenced itself", func(w *world) { w.Cluster.Status.FencedInstances = []string{"c1-3"} }, HasPhase(api.PhaseDegraded, api.ReasonFenced, "c1-3 is not removed")},
		{"the spec is invalid", func(w *world) { w.SpecProblem = "spec.minSyncReplicas: must be below instances" }, HasEvent(api.EventInvalidSpec, "must be below instances")},
		{"the primary's volume is full", func(w *world) { w.i(1).Report.Volumes = []protocol.Volume{{Name: protocol.VolumeData, Full: true}} }, HasPhase(api.PhaseDegraded, api.ReasonVolumeNotWritable)},
		{"there is no primary", func(w *world) { w.silence(1) }, HasPhase(api.PhaseDegraded, api.ReasonPrimaryUnreachable)},
	} {
		t.Run(tc.name, func(t *testing.T) {
			w := toScale(2)
			tc.change(w)
			d := Decide(w.Snapshot)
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
	w := toScale(2)
	w.then(Decide(w.Snapshot)).quiet(3)
	receiving := &w.i(2).Report.MySQL.Replication.IORunning
	*receiving = false
	d := Decide(w.Snapshot)
	if d.Status.LeavingInstance != "" {
		t.Fatalf("leaving %q", d.Status.LeavingInstance)
	}
	*receiving = true
	d = Decide(w.then(d).Snapshot)
	if d.Status.LeavingInstance != "" || len(d.Status.InstanceNames) != 3 || d.Recheck > time.Second {
		t.Errorf("leaving %q of %v, recheck after %s", d.Status.LeavingInstance, d.Status.InstanceNames, d.Recheck)
	}
	Want(t, d, HasMessage("c1-3 is not removed yet: its removal was postponed"))
	r := w.then(d).i(3).Report
	r.Role.Name, r.MySQL.Replication.IORunning = "replica", true
	if d = Decide(w.Snapshot); d.Status.LeavingInstance != "c1-3" {
		t.Errorf("leaving %q", d.Status.LeavingInstance)
	}
}

// Its server restarted, and its manager has not yet seen that it must leave: it would replicate again.
func TestInstanceThatHasNotConfirmedLeavingIsNotRemoved(t *testing.T) {
	w := toScale(2)
	w.then(Decide(w.Snapshot)).quiet(3)
	w.i(3).Report.Role.Name = protocol.RoleNone
	if d := Decide(w.Snapshot); len(d.Status.InstanceNames) != 3 {
		t.Errorf("instances %v", d.Status.InstanceNames)
	}
}

// Its Pod was drained, or deleted for a restart. Its GTID set cannot be read until it has a new one.
func TestLeavingInstanceGetsANewPod(t *testing.T) {
	w := toScale(2)
	w.then(Decide(w.Snapshot)).i(3).Pod, w.i(3).Report = nil, nil
	d := Decide(w.Snapshot)
	if d.Status.LeavingInstance != "c1-3" {
		t.Errorf("leaving %q", d.Status.LeavingInstance)
	}
	does(t, d, "create Pod c1-3")
}

// The last commits that c1-3 acknowledged may be only on it and c1-2, and it no longer receives.
func TestNoRecloneWhileTheOnlyOtherReplicaIsLeaving(t *testing.T) {
	w := toScale(2).claims()
	w.then(Decide(w.Snapshot))
	d := Decide(w.reinit("c1-2").Snapshot)
	does(t, d)
}

func TestManagerThatDoesNotSupportLeavingIsNamed(t *testing.T) {
	w := toScale(2)
	w.i(3).Report.Role.Attempt = nil
	Want(t, Decide(w.Snapshot), HasMessage("kubectl cnmsql restart c1 c1-3"))
}

func TestLeavingInstanceIsACandidateWhenThePrimaryFails(t *testing.T) {
	w := toScale(2)
	w.then(Decide(w.Snapshot))
	w.quiet(3).held(3, "1:1-105", "").crash(1).free()
	d := Decide(w.Snapshot)
	if tr := d.Status.PrimaryTransition; tr == nil || tr.To != "c1-3" || d.Status.LeavingInstance != "" {
		t.Errorf("transition %+v, leaving %q: %s", tr, d.Status.LeavingInstance, d.Status.PhaseReason)
	}
}

// Its GTID set cannot be read.
func TestUnreachableInstanceIsRemovedOnceItCannotAcknowledge(t *testing.T) {
	gone := func() *world {
		w := toScale(2).away(3, time.Hour)
		w.then(Decide(w.Snapshot))
		if w.Cluster.Status.LeavingInstance != "c1-3" {
			t.Fatalf("leaving %q", w.Cluster.Status.LeavingInstance)
		}
		return w
	}
	w := gone()
	if d := Decide(w.Snapshot); len(d.Status.InstanceNames) != 3 {
		t.Error("the primary still sends to two")
	}
	w.i(1).Report.MySQL.SemiSync.Clients = 1
	w.held(1, "1:1-103", "")
	if d := Decide(w.Snapshot); len(d.Status.InstanceNames) != 3 {
		t.Error("c1-2 lacks what c1-3 may have acknowledged")
	}
	w.held(2, "1:1-103", "")
	if d := Decide(w.away(3, time.Second).Snapshot); len(d.Status.InstanceNames) != 3 {
		t.Error("it was lost a moment ago, and may come back and acknowledge before it sees that it is leaving")
	}
	if d := Decide(w.away(3, time.Hour).Snapshot); !slices.Equal(d.Status.InstanceNames, []string{"c1-1", "c1-2"}) {
		t.Errorf("instances %v", d.Status.InstanceNames)
	}
	semi := &w.i(1).Report.MySQL.SemiSync
	semi.Clients, semi.Outsiders = 2, []string{"dr@10.0.0.9"}
	if d := Decide(w.Snapshot); len(d.Status.InstanceNames) != 2 {
		t.Error("an external replica is mistaken for c1-3")
	}
}

func TestInstanceThatNeverHadDataIsRemovedAtOnce(t *testing.T) {
	w := toScale(2).lose(3).away(2, time.Hour)
	delete(w.Cluster.Status.GTIDExecutedByInstance, "c1-3")
	if d := Decide(w.Snapshot); !slices.Equal(d.Status.InstanceNames, []string{"c1-1", "c1-2"}) {
		t.Errorf("instances %v", d.Status.InstanceNames)
	}
}

func TestScaleDownToOneKeepsOnlyThePrimary(t *testing.T) {
	w := sound().away(2, time.Hour)
	w.Cluster.Spec.Instances = 1
	d := Decide(w.Snapshot)
	if !slices.Equal(d.Status.InstanceNames, []string{"c1-1"}) {
		t.Fatalf("instances %v", d.Status.InstanceNames)
	}
	does(t, d, `label Pod c1-2 "replica" false`, `label Pod c1-3 "replica" false`, "delete Pod c1-2")
	w.then(d).lose(2)
	does(t, Decide(w.Snapshot), "delete Pod c1-3")
	// c1-2 lacks much of what the primary had, and is no longer queried.
	w.crash(1).free()
	if d := Decide(w.Snapshot); d.Status.PrimaryTransition != nil {
		t.Errorf("transition %+v", d.Status.PrimaryTransition)
	}

	w = moving().stepDown("1:1-100").claimed().opened() // c1-2 is the primary
	w.then(Decide(w.Snapshot))
	w.Cluster.Spec.Instances = 1
	if d := Decide(w.Snapshot); !slices.Equal(d.Status.InstanceNames, []string{"c1-2"}) {
		t.Errorf("instances %v", d.Status.InstanceNames)
	}
}

func TestNoInstanceLeavesDuringASwitchover(t *testing.T) {
	w := moving()
	w.Cluster.Spec.Instances = 2
	w.Cluster.Status.LeavingInstance = "c1-3"
	if d := Decide(w.Snapshot); len(d.Status.InstanceNames) != 3 || d.Status.LeavingInstance != "" {
		t.Errorf("instances %v, leaving %q", d.Status.InstanceNames, d.Status.LeavingInstance)
	}
}

func TestDivergedInstanceThatStillReceivesIsNotRemoved(t *testing.T) {
	w := toScale(2).held(3, "1:1-100, 3:1", "1:90-100")
	w.then(Decide(w.Snapshot))
	if d := Decide(w.Snapshot); len(d.Status.InstanceNames) != 3 {
		t.Errorf("instances %v", d.Status.InstanceNames)
	}
}
