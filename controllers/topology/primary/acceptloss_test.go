package primary_test

import (
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/election"
	"cnmsql.co/operator/controllers/topology/plan"
	. "cnmsql.co/operator/controllers/topology/ruletest"
)

func TestAcceptedLossStartsAFailover(t *testing.T) {
	w := Torn().AcceptLoss("c1-2", "3:1")
	d := w.Decide()
	tr := d.Status.PrimaryTransition
	if tr == nil || tr.To != "c1-2" || tr.Kind != api.TransitionFailover || tr.Cause != api.CauseAcceptedLoss || tr.Generation != 4 {
		t.Fatalf("transition %+v: %s", tr, d.Status.PhaseReason)
	}
	if got := d.Status.DivergedInstances; len(got) != 1 || got[0] != "c1-3" {
		t.Errorf("diverged %v: want c1-3, which holds more than the chosen instance", got)
	}
	Want(t, d, HasEvent(api.EventLossAccepted, "c1-2"))
	w.Apply(d)
	if _, there := w.Cluster.Annotations[api.AnnotationAcceptLoss]; there {
		t.Error("the annotation was not removed, and would apply again")
	}
	w.RecordPromotion().MakeWritable().Holds(2, "1:1-100, 2:1-9", "")
	d = w.Decide()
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
		world *World
		text  string
	}{
		{"more would be lost", Torn().AcceptLoss("c1-2", ""), "the loss would exceed the accepted set by " + GTIDs("3:1").String()},
		{"another loss was stated", Torn().AcceptLoss("c1-2", "3:2-9"), "the full loss is " + GTIDs("3:1").String()},
		{"the primary's recorded transactions count", Torn().Holds(2, "1:1-90", "").Holds(3, "1:1-80", "").AcceptLoss("c1-2", "1:91-99"), GTIDs("1:100").String()},
		{"no instance", Torn().AcceptLoss("c1-9", "3:1"), `there is no instance "c1-9"`},
		{"no GTID set", Torn().Annotate(api.AnnotationAcceptLoss, "c1-2"), "<instance>=<GTID set>"},
		{"a malformed GTID set", Torn().Annotate(api.AnnotationAcceptLoss, "c1-2=everything"), "was refused"},
		{"it is unreachable", Torn().Unreachable(2).AcceptLoss("c1-2", "3:1"), "c1-2 is unreachable"},
		{"its applier is broken", func() *World {
			w := Torn().AcceptLoss("c1-2", "3:1")
			w.Inst(2).Report.MySQL.Replication.SQLErrno = 1062
			return w
		}(), "error 1062"},
		{"it cannot reach the API server", func() *World {
			w := Torn().AcceptLoss("c1-2", "3:1")
			w.StartTransition(api.TransitionFailover, "c1-3")
			w.Cluster.Status.PrimaryTransition.StartedAt = metav1.NewMicroTime(Now.Add(-election.NoticeTimeout))
			w.Inst(2).Report.Role.Attempt = "an earlier one"
			return w
		}(), "c1-2 cannot reach the API server"},
		{"the primary may not know it as a peer", func() *World {
			w := Torn().AcceptLoss("c1-2", "3:1")
			w.Cluster.Status.PrimaryKnows = []string{"c1-1", "c1-3"}
			w.Lease.Holder, w.Lease.Unchanged = "c1-1/lost", api.PrimaryLeaseTTL
			return w
		}(), "was created after the last contact with the primary"},
		{"the primary is healthy", Healthy().AcceptLoss("c1-2", ""), "the primary is writable"},
		{"its GTIDs would be reused", FailedPrimary().Holds(3, "1:1-100, 2:1-3, 3:1", "").AcceptLoss("c1-2", "2:1-3, 3:1"), "would be reused; promote c1-3"},
	} {
		t.Run(tc.name, func(t *testing.T) {
			d := tc.world.Decide()
			Want(t, d, HasEvent(api.EventAcceptLossRefused, tc.text))
			if tr := d.Status.PrimaryTransition; tr != nil && tr.Cause == api.CauseAcceptedLoss {
				t.Errorf("transition %+v", tr)
			}
			if !HasAction(d, plan.ClearAcceptLoss) {
				t.Errorf("actions %q", Actions(d))
			}
		})
	}
}

func TestAcceptedLossWaitsUntilTheOldPrimaryCannotWrite(t *testing.T) {
	for name, tc := range map[string]struct {
		world *World
		check Check
	}{
		"its lease is held":                    {Healthy().LosePod(1).AcceptLoss("c1-2", ""), HasPhase(api.PhaseFailingOver, api.ReasonLeaseHeld, "c1-1/pod-1")},
		"it is unreachable and may be running": {Healthy().Unreachable(1).AcceptLoss("c1-2", ""), HasPhase(api.PhaseDegraded, api.ReasonPrimaryUnreachable)},
	} {
		d := tc.world.Decide()
		if d.Status.PrimaryTransition != nil {
			t.Errorf("%s: transition %+v", name, d.Status.PrimaryTransition)
		}
		Want(t, d, tc.check)
		if HasAction(d, plan.ClearAcceptLoss) {
			t.Errorf("%s: actions %q", name, Actions(d))
		}
	}
	w := Torn().AcceptLoss("c1-2", "3:1")
	w.Fresh = false
	if d := w.Decide(); !d.Refresh {
		t.Error("it decides on stale reports")
	}
}

func TestAcceptLossCanNameTheFormerPrimary(t *testing.T) {
	// It refuses to resume, because it has lost part of the GTID set that was recorded at its promotion.
	refusing := func() *World {
		w := Healthy().Holds(1, "1:1-40", "").Holds(2, "1:1-30, 2:1", "").ExpireLease()
		w.Inst(3).Report.MySQL.Executed, w.Inst(3).Report.MySQL.Replication.Received = GTIDs("1:1-30"), GTIDs("")
		w.Inst(1).Report.MySQL.ReadOnly, w.Inst(1).Report.MySQL.SuperReadOnly = true, true
		w.Inst(1).Report.Role.ResumeRefused = "it lost transactions"
		w.Lease.Holder = ""
		return w
	}
	if d := refusing().Decide(); d.Status.PrimaryTransition != nil {
		t.Fatalf("transition %+v", d.Status.PrimaryTransition)
	}
	d := refusing().AcceptLoss("c1-1", "1:41-100, 2:1").Decide()
	tr := d.Status.PrimaryTransition
	if tr == nil || tr.To != "c1-1" || tr.From != "c1-1" || tr.Generation != 4 {
		t.Fatalf("transition %+v: %s", tr, d.Status.PhaseReason)
	}
}

func TestFormerPrimaryWhoseTransactionsWereGivenUpStaysDiverged(t *testing.T) {
	w := Healthy().Holds(1, "1:1-110", "").ExpireLease()
	w.Inst(1).Report.MySQL.ReadOnly, w.Inst(1).Report.MySQL.SuperReadOnly = true, true
	w.Inst(1).Report.Role.ResumeRefused = "it does not want to"
	w.Lease.Holder = ""
	w.AcceptLoss("c1-2", "1:101-110")
	w.Apply(w.Decide())
	for range 3 {
		d := w.Decide()
		if got := d.Status.DivergedInstances; len(got) != 1 || got[0] != "c1-1" || d.Status.PrimaryTransition == nil {
			t.Fatalf("diverged %v, transition %+v", got, d.Status.PrimaryTransition)
		}
		w.Apply(d)
	}
	w.RecordPromotion().MakeWritable()
	if got := w.Decide().Status.DivergedInstances; len(got) != 1 || got[0] != "c1-1" {
		t.Errorf("after the promotion: diverged %v", got)
	}
}

func TestAcceptedLossPromotesAHolderOfDisownedTransactions(t *testing.T) {
	w := Forked().Crash(1).ExpireLease().AcceptLoss("c1-2", "")
	for range 2 { // The second pass must not mark the target again.
		d := w.Decide()
		WantTarget(t, d, "c1-2")
		WantDiverged(t, d)
		w.Apply(d)
	}
	w.RecordPromotion().MakeWritable().Holds(2, "1:1-100, 4:1-3", "").Holds(3, "1:1-100, 4:1-3", "")
	WantDiverged(t, w.Decide())
}
