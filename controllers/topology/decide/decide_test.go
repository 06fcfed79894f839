package decide_test

import (
	"slices"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/plan"
	"cnmsql.co/operator/controllers/topology/record"
	. "cnmsql.co/operator/controllers/topology/ruletest"
	"cnmsql.co/operator/internal/protocol"
)

func TestDeletedClusterIsLeftAlone(t *testing.T) {
	w := Healthy().LosePod(2)
	at := metav1.NewTime(Now)
	w.Cluster.DeletionTimestamp = &at
	d := w.Decide()
	WantActions(t, d)
	if d.Status.Phase != api.PhaseDeleting {
		t.Errorf("phase %s", d.Status.Phase)
	}
}

func TestInvalidSpecIsReportedOnceAndDoesNotBlockAFailover(t *testing.T) {
	w := FailedPrimary()
	w.SpecProblem = "spec.instances: too many"
	d := w.Decide()
	if d.Status.PrimaryTransition == nil || !meta.IsStatusConditionFalse(d.Status.Conditions, api.ConditionSpecValid) {
		t.Errorf("transition %+v, conditions %+v", d.Status.PrimaryTransition, d.Status.Conditions)
	}
	Want(t, d, HasEvent(api.EventInvalidSpec, w.SpecProblem))
	w.Apply(d)
	if again := w.Decide(); slices.ContainsFunc(again.Events, func(e plan.Event) bool { return e.Reason == api.EventInvalidSpec }) {
		t.Error("the event is repeated")
	}
}

func TestCrashLoopAndBrokenApplierCauseNoExtraRechecks(t *testing.T) {
	w := Healthy()
	r := w.Inst(2).Report.MySQL.Replication
	r.SQLRunning, r.SQLErrno, r.SQLError = false, 1062, "Duplicate entry '3' for key 't.PRIMARY'"
	i := w.Inst(3)
	i.Pod.Ready, i.Report.MySQL = false, nil
	for n := range 40 {
		i.Report.Server = protocol.Server{State: protocol.ServerDown, Since: w.Now, Restarts: n + 1, FailedStarts: n + 1, LastExit: "exit status 1"}
		if n%2 == 1 {
			i.Report.Server.State = protocol.ServerStarting
		}
		d := w.Decide()
		if d.Recheck < record.Interval {
			t.Fatalf("pass %d recheck after %s", n, d.Recheck)
		}
		w.Apply(d)
		w.Now = w.Now.Add(2 * time.Second)
	}
	if st := w.Cluster.Status; !slices.Equal(st.ReplicationBrokenInstances, []string{"c1-2"}) || !slices.Equal(st.FailedInstances, []string{"c1-3"}) {
		t.Errorf("broken %v, failed %v", st.ReplicationBrokenInstances, st.FailedInstances)
	}
}
