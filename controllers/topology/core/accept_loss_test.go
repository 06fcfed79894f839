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

func TestAcceptedLossStartsAFailover(t *testing.T) {
	w := torn().accepting("c1-2", "3:1")
	d := Decide(w.Snapshot)
	tr := d.Status.PrimaryTransition
	if tr == nil || tr.To != "c1-2" || tr.Kind != api.TransitionFailover || tr.Cause != api.CauseAcceptedLoss || tr.Generation != 4 {
		t.Fatalf("transition %+v: %s", tr, d.Status.PhaseReason)
	}
	if got := d.Status.DivergedInstances; len(got) != 1 || got[0] != "c1-3" {
		t.Errorf("diverged %v: want c1-3, which holds more than the chosen instance", got)
	}
	Want(t, d, HasEvent(api.EventLossAccepted, "c1-2"))
	w.then(d)
	if _, there := w.Cluster.Annotations[api.AnnotationAcceptLoss]; there {
		t.Error("the annotation was not removed, and would apply again")
	}
	w.claimed().opened().held(2, "1:1-100, 2:1-9", "")
	d = Decide(w.Snapshot)
	if d.Status.LastFailoverTimestamp != nil {
		t.Error("a requested promotion started the failover cooldown")
	}
	if got := d.Status.DivergedInstances; len(got) != 1 || got[0] != "c1-3" {
		t.Errorf("diverged %v", got)
	}
}

func TestRefusedAcceptLossReportsWhyAndRemovesTheAnnotation(t *testing.T) {
	for _, tc := range []struct {
		name  string
		world *world
		text  string
	}{
		{"more would be lost", torn().accepting("c1-2", ""), "the loss would exceed the accepted set by " + set("3:1").String()},
		{"another loss was stated", torn().accepting("c1-2", "3:2-9"), "the full loss is " + set("3:1").String()},
		{"the primary's recorded transactions count", torn().held(2, "1:1-90", "").held(3, "1:1-80", "").accepting("c1-2", "1:91-99"), set("1:100").String()},
		{"no instance", torn().accepting("c1-9", "3:1"), `there is no instance "c1-9"`},
		{"no GTID set", torn().with(api.AnnotationAcceptLoss, "c1-2"), "<instance>=<GTID set>"},
		{"a malformed GTID set", torn().with(api.AnnotationAcceptLoss, "c1-2=everything"), "was refused"},
		{"it is unreachable", torn().silence(2).accepting("c1-2", "3:1"), "c1-2 is unreachable"},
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
		{"the primary may not know it as a peer", func() *world {
			w := torn().accepting("c1-2", "3:1")
			w.Cluster.Status.PrimaryKnows = []string{"c1-1", "c1-3"}
			w.Lease.Holder, w.Lease.Unchanged = "c1-1/lost", api.PrimaryLeaseTTL
			return w
		}(), "was created after the last contact with the primary"},
		{"the primary is healthy", sound().accepting("c1-2", ""), "the primary is writable"},
		{"its GTIDs would be reused", deadPrimary().held(3, "1:1-100, 2:1-3, 3:1", "").accepting("c1-2", "2:1-3, 3:1"), "would be reused; promote c1-3"},
	} {
		t.Run(tc.name, func(t *testing.T) {
			d := Decide(tc.world.Snapshot)
			Want(t, d, HasEvent(api.EventAcceptLossRefused, tc.text))
			if tr := d.Status.PrimaryTransition; tr != nil && tr.Cause == api.CauseAcceptedLoss {
				t.Errorf("transition %+v", tr)
			}
			if !hasAction(d, ClearAcceptLoss) {
				t.Errorf("actions %q", actions(d))
			}
		})
	}
}

func TestAcceptedLossWaitsUntilTheOldPrimaryCannotWrite(t *testing.T) {
	for name, tc := range map[string]struct {
		world *world
		check Check
	}{
		"its lease is held":                    {sound().lose(1).accepting("c1-2", ""), HasPhase(api.PhaseFailingOver, api.ReasonLeaseHeld, "c1-1/pod-1")},
		"it is unreachable and may be running": {sound().silence(1).accepting("c1-2", ""), HasPhase(api.PhaseDegraded, api.ReasonPrimaryUnreachable)},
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
		t.Error("it decides on stale reports")
	}
}

func TestAcceptLossCanNameTheFormerPrimary(t *testing.T) {
	// It refuses to resume, because it has lost part of the GTID set that was recorded at its promotion.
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

func TestFormerPrimaryWhoseTransactionsWereGivenUpStaysDiverged(t *testing.T) {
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
