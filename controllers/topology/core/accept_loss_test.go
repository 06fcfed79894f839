package core

import (
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/internal/election"
)

// torn is a Cluster whose primary is dead and whose replicas each hold what the other does not.
func torn() *world { return deadPrimary().held(2, "1:1-100, 2:1", "").held(3, "1:1-100, 3:1", "") }

func (w *world) accepting(instance, loss string) *world {
	return w.with(api.AnnotationAcceptLoss, instance+"="+set(loss).String())
}

func TestAnAcceptedLossBecomesATransition(t *testing.T) {
	w := torn().accepting("c1-2", "3:1")
	d := Decide(w.Snapshot)
	tr := d.Status.PrimaryTransition
	if tr == nil || tr.To != "c1-2" || tr.Kind != api.TransitionFailover || tr.Cause != api.CauseAcceptedLoss || tr.Generation != 4 {
		t.Fatalf("transition %+v: %s", tr, d.Status.PhaseReason)
	}
	if got := d.Status.DivergedInstances; len(got) != 1 || got[0] != "c1-3" {
		t.Errorf("diverged %v: the chosen one is the truth, and who holds more keeps its data aside", got)
	}
	Want(t, d, HasEvent(api.EventLossAccepted, "c1-2"))
	w.then(d)
	if _, there := w.Cluster.Annotations[api.AnnotationAcceptLoss]; there {
		t.Error("the annotation stays, and would be followed again")
	}
	w.claimed().opened().held(2, "1:1-100, 2:1-9", "")
	d = Decide(w.Snapshot)
	if d.Status.LastFailoverTimestamp != nil {
		t.Error("the brake counts what a person asked for")
	}
	if got := d.Status.DivergedInstances; len(got) != 1 || got[0] != "c1-3" {
		t.Errorf("diverged %v", got)
	}
}

func TestAnAcceptedLossIsRefusedWithTheReasonAndTheAnnotationRemoved(t *testing.T) {
	for _, tc := range []struct {
		name  string
		world *world
		says  string
	}{
		{"more would be lost", torn().accepting("c1-2", ""), "the loss would exceed the accepted set by " + set("3:1").String()},
		{"another loss was stated", torn().accepting("c1-2", "3:2-9"), "the full loss is " + set("3:1").String()},
		{"what the primary was known to have counts", torn().held(2, "1:1-90", "").held(3, "1:1-80", "").accepting("c1-2", "1:91-99"), set("1:100").String()},
		{"no instance", torn().accepting("c1-9", "3:1"), `there is no instance "c1-9"`},
		{"no set", torn().with(api.AnnotationAcceptLoss, "c1-2"), "<instance>=<GTID set>"},
		{"no readable set", torn().with(api.AnnotationAcceptLoss, "c1-2=everything"), "was refused"},
		{"it does not answer", torn().silence(2).accepting("c1-2", "3:1"), "c1-2 is unreachable"},
		{"its applier is broken", func() *world {
			w := torn().accepting("c1-2", "3:1")
			w.i(2).Report.MySQL.Replication.SQLErrno = 1062
			return w
		}(), "error 1062"},
		{"it cannot reach the API server", func() *world {
			w := torn().accepting("c1-2", "3:1")
			w.transition(api.TransitionFailover, "c1-3")
			w.Cluster.Status.PrimaryTransition.StartedAt = metav1.NewMicroTime(now.Add(-election.NoticeTimeout))
			w.i(2).Report.Role.Attempt = new("an earlier one")
			return w
		}(), "c1-2 cannot reach the API server"},
		{"the primary may not have asked it", func() *world {
			w := torn().accepting("c1-2", "3:1")
			w.Cluster.Status.PrimaryKnows = []string{"c1-1", "c1-3"}
			w.Lease.Holder, w.Lease.Unchanged = "c1-1/lost", api.PrimaryLeaseTTL
			return w
		}(), "was created after the last contact with the primary"},
		{"the primary is well", sound().accepting("c1-2", ""), "the primary is writable"},
		{"its numbers would be given out again", deadPrimary().held(3, "1:1-100, 2:1-3, 3:1", "").accepting("c1-2", "2:1-3, 3:1"), "would be reused; promote c1-3"},
	} {
		t.Run(tc.name, func(t *testing.T) {
			d := Decide(tc.world.Snapshot)
			Want(t, d, HasEvent(api.EventAcceptLossRefused, tc.says))
			if tr := d.Status.PrimaryTransition; tr != nil && tr.Cause == api.CauseAcceptedLoss {
				t.Errorf("transition %+v", tr)
			}
			if !hasAction(d, ClearAcceptLoss) {
				t.Errorf("actions %q", actions(d))
			}
		})
	}
}

func TestAnAcceptedLossWaitsUntilTheOldPrimaryCannotWrite(t *testing.T) {
	for name, tc := range map[string]struct {
		world *world
		check Check
	}{
		"its lease is held":             {sound().lose(1).accepting("c1-2", ""), HasPhase(api.PhaseFailingOver, api.ReasonLeaseHeld, "c1-1/pod-1")},
		"it is silent and may be alive": {sound().silence(1).accepting("c1-2", ""), HasPhase(api.PhaseDegraded, api.ReasonPrimaryUnreachable)},
	} {
		d := Decide(tc.world.Snapshot)
		if d.Status.PrimaryTransition != nil {
			t.Errorf("%s: transition %+v", name, d.Status.PrimaryTransition)
		}
		Want(t, d, tc.check)
		if hasAction(d, ClearAcceptLoss) {
			t.Errorf("%s: actions %q", name, actions(d))
		}
	}
	w := torn().accepting("c1-2", "3:1")
	w.Fresh = false
	if d := Decide(w.Snapshot); !d.Refresh {
		t.Error("it decides on old facts")
	}
}

func TestALossCanBeAcceptedByTheFormerPrimaryItself(t *testing.T) {
	// It refuses to resume, because the set recorded at its promotion is not there any more.
	refusing := func() *world {
		w := sound().held(1, "1:1-40", "").held(2, "1:1-30, 2:1", "").free()
		w.i(3).Report.MySQL.Executed, w.i(3).Report.MySQL.Replication.Received = set("1:1-30"), set("")
		w.i(1).Report.MySQL.ReadOnly, w.i(1).Report.MySQL.SuperReadOnly = true, true
		w.i(1).Report.Role.ResumeRefused = "it lost transactions"
		w.Lease.Holder = ""
		return w
	}
	if d := Decide(refusing().Snapshot); d.Status.PrimaryTransition != nil {
		t.Fatalf("transition %+v", d.Status.PrimaryTransition)
	}
	d := Decide(refusing().accepting("c1-1", "1:41-100, 2:1").Snapshot)
	tr := d.Status.PrimaryTransition
	if tr == nil || tr.To != "c1-1" || tr.From != "c1-1" || tr.Generation != 4 {
		t.Fatalf("transition %+v: %s", tr, d.Status.PhaseReason)
	}
}

func TestAFormerPrimaryThatIsGivenUpWithItsTransactionsStaysMarked(t *testing.T) {
	w := sound().held(1, "1:1-110", "").free()
	w.i(1).Report.MySQL.ReadOnly, w.i(1).Report.MySQL.SuperReadOnly = true, true
	w.i(1).Report.Role.ResumeRefused = "it does not want to"
	w.Lease.Holder = ""
	w.accepting("c1-2", "1:101-110")
	w.then(Decide(w.Snapshot))
	for range 3 {
		d := Decide(w.Snapshot)
		if got := d.Status.DivergedInstances; len(got) != 1 || got[0] != "c1-1" || d.Status.PrimaryTransition == nil {
			t.Fatalf("diverged %v, transition %+v", got, d.Status.PrimaryTransition)
		}
		w.then(d)
	}
	w.claimed().opened()
	if got := Decide(w.Snapshot).Status.DivergedInstances; len(got) != 1 || got[0] != "c1-1" {
		t.Errorf("after the promotion: diverged %v", got)
	}
}
