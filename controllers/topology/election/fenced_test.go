package election_test

import (
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	. "cnmsql.co/operator/controllers/topology/ruletest"
	"cnmsql.co/operator/controllers/topology/snapshot"
	"cnmsql.co/operator/internal/protocol"
)

// An acknowledged commit may exist only on a replica that the user has fenced.
func TestFencedReplicaIsAMissingAcker(t *testing.T) {
	w := FailedPrimary().SemiSync(1, api.DurabilityRequired).Fence(2).StopFenced(2)
	d := w.Decide()
	if d.Status.PrimaryTransition != nil {
		t.Fatalf("transition %+v", d.Status.PrimaryTransition)
	}
	Want(t, d, HasPhase(api.PhaseBlocked, api.ReasonWitnessesMissing, "c1-2 (fenced)"))
}

// The timeout applies even if other instances keep restarting, and even if a clock that was ahead recorded the start of
// the wait.
func TestWaitForAStartingPrimaryTimesOut(t *testing.T) {
	begun := func() *World {
		w := Healthy().SemiSync(1, api.DurabilityPreferred).Holds(2, "1:1-80", "").StopFenced(1).UnreachableFor(3, snapshot.ReturnTimeout)
		w.Inst(1).Report.Server.State = protocol.ServerStarting
		failed := metav1.NewMicroTime(w.Now.Add(-time.Hour))
		w.Cluster.Status.PrimaryFailingSince, w.Fresh, w.Lease.Holder = &failed, true, ""
		d := w.Decide()
		Want(t, d, HasPhase(api.PhaseFailingOver, api.ReasonWitnessesAwaited, "c1-1 is starting", "45 s"))
		return w.Apply(d)
	}
	t.Run("another instance keeps restarting", func(t *testing.T) {
		w := begun()
		for n := range 5 {
			w.Now = w.Now.Add(9 * time.Second)
			w.Inst(3).Report = nil
			if n%2 == 0 {
				w.Inst(3).Report = &protocol.Report{Server: protocol.Server{State: protocol.ServerDown}}
			}
			w.Apply(w.Decide())
		}
		if tr := w.Cluster.Status.PrimaryTransition; tr == nil || tr.To != "c1-2" {
			t.Errorf("45 s later: %+v, %s", tr, w.Cluster.Status.PhaseReason)
		}
	})
	t.Run("it began in the future", func(t *testing.T) {
		w := begun()
		later := metav1.NewMicroTime(w.Now.Add(5 * time.Hour))
		w.Cluster.Status.LastElection.WaitingSince = &later
		w.Apply(w.Decide())
		w.Now = w.Now.Add(snapshot.ReturnTimeout)
		if d := w.Decide(); d.Status.PrimaryTransition == nil {
			t.Errorf("45 s later no promotion: %s", d.Status.PhaseReason)
		}
	})
}

// Without semi-sync, the primary's Pod is deleted long after the replicas stopped receiving. The Pod is back in
// seconds, with all that they lack.
func TestPrimaryWithUnreplicatedCommitsIsAwaitedWhenItsPodIsDeleted(t *testing.T) {
	w := Healthy().Holds(2, "1:1-80", "").Holds(3, "1:1-80", "").LosePod(1).ExpireLease()
	w.Cluster.Spec.MySQL.SemiSync, w.Cluster.Status.SemiSync, w.Fresh = nil, nil, true
	d := w.Decide()
	Want(t, d, HasPhase(api.PhaseFailingOver, api.ReasonWitnessesAwaited, "did not wait for a replica's acknowledgement", "the Pod of c1-1", "45 s"), IsMissing("c1-2", 20))
	if d.Status.PrimaryTransition != nil || d.Recheck == 0 || d.Recheck > snapshot.ReturnTimeout {
		t.Fatalf("transition %+v, recheck after %s", d.Status.PrimaryTransition, d.Recheck)
	}
	w.Apply(d)
	w.Now = w.Now.Add(snapshot.ReturnTimeout)
	if d := w.Decide(); d.Status.PrimaryTransition == nil {
		t.Errorf("45 s later no promotion: %s", d.Status.PhaseReason)
	}
}

// The user has fenced the primary and a replica that may be the only one with an acknowledged commit. The failover
// blocks even with preferred durability: the user only has to unfence one of them, and nothing is lost.
func TestFencedPrimaryIsNotReplacedWithALossWhileAnAckerIsMissing(t *testing.T) {
	blocked := All(HasPhase(api.PhaseBlocked, api.ReasonWitnessesMissing, "c1-3 (fenced)", "unfence c1-1"), IsMissing("c1-2", 20))
	behind := func(durability api.DataDurability) *World {
		w := Healthy().SemiSync(1, durability).Fence(1, 3).StopFenced(3).Holds(2, "1:1-80", "").StopFenced(1)
		w.Fresh = true
		return w
	}
	w := behind(api.DurabilityPreferred)
	d := w.Decide()
	if d.Status.PrimaryTransition != nil {
		t.Fatalf("transition %+v", d.Status.PrimaryTransition)
	}
	Want(t, d, blocked)
	if c := Condition(d, api.ConditionFailoverBlocked); c.Status != metav1.ConditionTrue || c.Reason != api.ReasonWitnessesMissing {
		t.Errorf("condition %+v", c)
	}
	for name, change := range map[string]func(*World){
		"it holds all known transactions": func(w *World) { w.Holds(2, "1:1-100", "") },
		"it has received everything":      func(w *World) { w.Holds(2, "1:1-80", "1:81-100") },
		"the handoff is from an earlier primary": func(w *World) {
			older := GTIDs("1:1-100, 3:1-5")
			w.Holds(2, "1:1-100", "").Lease.Handoff = &older
		},
		"the other replica is reachable": func(w *World) {
			w.Inst(3).Report.Server, w.Inst(3).Report.MySQL = w.Inst(2).Report.Server, w.Inst(2).Report.MySQL
		},
		"the primary has failed by itself": func(w *World) {
			w.Cluster.Status.FencedInstances = []string{"c1-3"}
			w.Inst(1).Report.Server = protocol.Server{State: protocol.ServerDown}
		},
	} {
		w := behind(api.DurabilityPreferred)
		change(w)
		if d := w.Decide(); d.Status.PrimaryTransition == nil || d.Status.PrimaryTransition.To != "c1-2" {
			t.Errorf("%s: no promotion: %s", name, d.Status.PhaseReason)
		}
	}
	// If commits did not wait for acknowledgements, only the primary may have them, even if every replica is reachable.
	for name, change := range map[string]func(*World){
		"semi-sync is off": func(w *World) { w.Cluster.Spec.MySQL.SemiSync.Enabled, w.Cluster.Status.SemiSync = new(false), nil },
		"acknowledgements lapsed": func(w *World) {
			w.Cluster.Status.SemiSync.Lapse = &api.SemiSyncLapse{Generation: 3, Executed: GTIDs("1:1-100").String()}
		},
	} {
		w := behind(api.DurabilityPreferred)
		w.Cluster.Status.FencedInstances = []string{"c1-1"}
		w.Inst(3).Report.Server, w.Inst(3).Report.MySQL = w.Inst(2).Report.Server, w.Inst(2).Report.MySQL
		change(w)
		d := w.Decide()
		Want(t, d, HasPhase(api.PhaseBlocked, api.ReasonWitnessesMissing, "did not wait for a replica's acknowledgement", "unfence c1-1"), IsMissing("c1-2", 20))
		if d.Status.PrimaryTransition != nil {
			t.Errorf("%s: %+v", name, d.Status.PrimaryTransition)
		}
	}
	// Without a handoff, its recorded GTID set counts.
	w = behind(api.DurabilityPreferred)
	w.Lease.Handoff = nil
	Want(t, w.Decide(), blocked)
	// The handoff counts if less was recorded.
	w = behind(api.DurabilityPreferred)
	w.Cluster.Status.GTIDExecutedByInstance["c1-1"] = GTIDs("1:1-80").String()
	Want(t, w.Decide(), blocked)
	// It was unfenced, and its server is starting.
	w = behind(api.DurabilityPreferred)
	w.Cluster.Status.FencedInstances = []string{"c1-3"}
	for _, state := range []protocol.ServerState{protocol.ServerFenced, protocol.ServerStarting} {
		w.Inst(1).Report.Server.State = state
		d = w.Decide()
		Want(t, d, HasPhase(api.PhaseFailingOver, api.ReasonWitnessesAwaited, "c1-1 is starting", "45 s"))
		if d.Status.PrimaryTransition != nil || d.Recheck == 0 || d.Recheck > snapshot.ReturnTimeout {
			t.Fatalf("%s: transition %+v, recheck after %s", state, d.Status.PrimaryTransition, d.Recheck)
		}
		w.Apply(d)
		w.Now = w.Now.Add(20 * time.Second)
	}
	w.Now = w.Now.Add(5 * time.Second)
	if d := w.Decide(); d.Status.PrimaryTransition == nil {
		t.Errorf("45 s later no promotion: %s", d.Status.PhaseReason)
	}
	// With required durability the missing acker blocks, as it does for any primary.
	Want(t, behind(api.DurabilityRequired).Decide(), HasPhase(api.PhaseBlocked, api.ReasonWitnessesMissing, "must come back before c1-2"))
}

// A primary that can be rewound is killed when it is fenced with blocked commits, and records no handoff.
func TestKilledFencedPrimaryIsNotReplacedWhileAnAckerIsMissing(t *testing.T) {
	fenced := func() *World {
		w := Healthy().SemiSync(1, api.DurabilityPreferred).Fence(1, 3).StopFenced(3).StopFenced(1)
		w.Cluster.Spec.FailoverPolicy.Rewind, w.Fresh = new(true), true
		return w
	}
	if d := fenced().Decide(); d.Status.PrimaryTransition == nil {
		t.Errorf("no promotion with a handoff: %s", d.Status.PhaseReason)
	}
	w := fenced()
	w.Lease.Handoff = nil
	Want(t, w.Decide(), HasPhase(api.PhaseBlocked, api.ReasonWitnessesMissing))

	earlier := GTIDs("1:1-50")
	w.Lease.Handoff, w.Cluster.Status.PromotionGTIDExecuted = &earlier, earlier.String()
	Want(t, w.Decide(), HasPhase(api.PhaseBlocked, api.ReasonWitnessesMissing))

	w.Cluster.Status.FencedInstances = []string{"c1-3"}
	w.Inst(1).Report.Server.State = protocol.ServerStarting
	Want(t, w.Decide(), HasPhase(api.PhaseFailingOver, api.ReasonWitnessesAwaited))
}
