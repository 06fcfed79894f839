package divergence_test

import (
	"slices"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/plan"
	. "cnmsql.co/operator/controllers/topology/ruletest"
	"cnmsql.co/operator/internal/protocol"
)

func rewound(w *World) *protocol.Rewind {
	r := &protocol.Rewind{Generation: 3, Removed: GTIDs("2:1-3"), File: "/saved/binlog.000007", At: Now}
	w.Inst(2).Report.Rewind = r
	return r
}

func TestRewindIsAnnouncedOnce(t *testing.T) {
	w := Healthy()
	r := rewound(w)
	d := w.Decide()
	Want(t, d, HasEvent(api.EventRewound, "c1-2", r.Removed.String(), r.File))
	w.Apply(d)
	report := w.Inst(2).Report
	for _, now := range []*protocol.Report{report, nil, report} {
		w.Inst(2).Report = now
		d = w.Decide()
		again := slices.ContainsFunc(d.Events, func(e plan.Event) bool { return e.Reason == api.EventRewound })
		if got := d.Status.Rewinds; again || len(got) != 1 || got[0].GTIDSet != r.Removed.String() {
			t.Errorf("announced again: %t, status %+v", again, got)
		}
		w.Commit(d)
	}
	r.Generation++
	Want(t, w.Decide(), HasEvent(api.EventRewound))
	report.Rewind = nil // re-cloned
	if got := w.Decide().Status.Rewinds; got != nil {
		t.Errorf("%+v", got)
	}
}

func TestRewindClearsWhatWasRecordedBeforeIt(t *testing.T) {
	w := Healthy().Archive("1:1-100", "2:1-3")
	r, st := rewound(w), &w.Cluster.Status
	w.Inst(2).Report.MySQL.ServerUUID = "bbbbbbbb-0000-4000-8000-000000000001"
	st.GTIDExecutedByInstance["c1-2"], st.GTIDExecutedUpdatedAt = GTIDs("1:1-100, 2:1-3").String(), new(metav1.NewTime(Now))
	st.DivergedInstances, st.Divergence = []string{"c1-2"}, []api.Divergence{{Instance: "c1-2", GTIDSet: r.Removed.String(), Count: 3}}
	d := w.Decide()
	WantDiverged(t, d)
	if got := d.Status.GTIDExecutedByInstance["c1-2"]; got != GTIDs("1:1-100").String() {
		t.Errorf("recorded %s", got)
	}
	// InnoDB had committed one of them.
	WantDiverged(t, w.Holds(2, "1:1-100, 2:1", "").Decide(), "c1-2")
}

func TestRewindInAnEarlierClusterIsNotReported(t *testing.T) {
	w := Healthy()
	w.Cluster.CreationTimestamp = metav1.NewTime(Now)
	rewound(w).At = Now.Add(-time.Hour)
	d := w.Decide()
	if d.Status.Rewinds != nil || slices.ContainsFunc(d.Events, func(e plan.Event) bool { return e.Reason == api.EventRewound }) {
		t.Errorf("status %+v, events %+v", d.Status.Rewinds, d.Events)
	}
}

func TestAReplicaWithRewoundCommitsIsNotElected(t *testing.T) {
	for errant, want := range map[string]string{"4:1": "c1-2", "": "c1-3"} {
		w := Healthy().Holds(3, "1:1-100, 4:1", "1:90-100, 4:1").LosePod(1).ExpireLease()
		w.Cluster.Status.Rewinds = []api.RewindStatus{{Instance: "c1-1", GTIDSet: GTIDs("4:1").String()}}
		w.Inst(3).Report.Role.Errant = GTIDs(errant)
		if got := w.Decide().Status.TargetPrimary; got != want {
			t.Errorf("c1-3 reports %q as errant, and the target is %q; want %q", errant, got, want)
		}
	}
}
