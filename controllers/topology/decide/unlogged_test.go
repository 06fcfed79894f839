package decide_test

import (
	"strings"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	. "cnmsql.co/operator/controllers/topology/ruletest"
	"cnmsql.co/operator/internal/protocol"
)

func lackingTables(w *World, replicas ...string) *World {
	s := &protocol.Schemas{}
	for _, name := range replicas {
		s.Differences = append(s.Differences, protocol.SchemaDifference{Instance: name, Missing: "database `shop`", LossID: "0a1b"})
	}
	w.Inst(1).Report.Schemas = s
	return w
}

func TestUnloggedChangesDegradeAClusterThatStaysReady(t *testing.T) {
	client := Healthy()
	client.Inst(1).Report.Schemas = &protocol.Schemas{Unlogged: true}
	for _, w := range []*World{client, lackingTables(Healthy(), "c1-3")} {
		d := w.Decide()
		degraded := Condition(d, api.ConditionDegraded)
		if degraded.Status != metav1.ConditionTrue || degraded.Reason != api.ReasonUnloggedChanges || Condition(d, api.ConditionReady).Status != metav1.ConditionTrue {
			t.Errorf("conditions: %+v", d.Status.Conditions)
		}
		Want(t, d, HasEvent(api.ReasonUnloggedChanges))
		w.Commit(d)
		Want(t, w.Decide(), HasNoEvent(api.ReasonUnloggedChanges))
	}
}

func TestPlannedSwitchoverToAReplicaWithoutSomeTablesNeedsAConfirmation(t *testing.T) {
	for cause, start := range map[string]func(*World){
		"request":  func(w *World) { w.Cluster.Status.TargetPrimary = "c1-2" },
		"cordon":   func(w *World) { w.Inst(1).Pod.Cordoned = true },
		"failback": func(w *World) { w.Prefer("c1-2") },
	} {
		for confirmation, starts := range map[string]bool{"": false, "ffff": false, "0a1b": true} {
			for _, w := range []*World{Healthy(), Group(3).World} {
				start(lackingTables(w, "c1-2", "c1-3").Annotate(api.AnnotationAcceptMissingTables, confirmation))
				if d := w.Decide(); (d.Status.PendingTransition() != nil) != starts {
					t.Errorf("%s with %q: transition %+v: %s", cause, confirmation, d.Status.PrimaryTransition, d.Status.PhaseReason)
				}
			}
		}
	}
}

func TestSwitchoverChoosesTheReplicaWithAllTables(t *testing.T) {
	w := lackingTables(Healthy(), "c1-2")
	w.Inst(1).Pod.Cordoned = true
	WantTarget(t, w.Decide(), "c1-3")
}

// failedWithMissingTables is a primary that fails after it has reported replicas that lack tables.
func failedWithMissingTables(replicas ...string) *World {
	w := FailedPrimary()
	w.Cluster.Status.MissingTables = lackingTables(Healthy(), replicas...).Decide().Status.MissingTables
	return w
}

func TestFailoverChoosesTheReplicaWithAllTables(t *testing.T) {
	WantTarget(t, failedWithMissingTables("c1-2").Decide(), "c1-3")
}

func TestFailoverToAReplicaWithoutSomeTablesNeedsAConfirmation(t *testing.T) {
	w := failedWithMissingTables("c1-2", "c1-3")
	d := w.Decide()
	WantTarget(t, d, "")
	blocked := Condition(d, api.ConditionFailoverBlocked)
	if blocked.Status != metav1.ConditionTrue || !strings.Contains(blocked.Message, "`shop`") || !strings.Contains(blocked.Message, api.AnnotationAcceptMissingTables+"=0a1b") {
		t.Errorf("FailoverBlocked is %+v, want it to name the tables and the annotation", blocked)
	}
	// An accepted loss of transactions does not cover the tables.
	Want(t, w.Annotate(api.AnnotationAcceptLoss, "c1-2=").Decide(), HasEvent(api.EventAcceptLossRefused, "`shop`"))
	w.RemoveAnnotation(api.AnnotationAcceptLoss)
	WantTarget(t, w.Annotate(api.AnnotationAcceptMissingTables, "ffff").Decide(), "")
	WantTarget(t, w.Annotate(api.AnnotationAcceptMissingTables, "0a1b").Decide(), "c1-2")
}

func TestPrimaryWhosePodIsDeletedDoesNotHandOverToAReplicaWithoutSomeTables(t *testing.T) {
	w := lackingTables(Healthy(), "c1-2", "c1-3")
	w.Settle()
	w.Inst(1).Pod.Terminating, w.Inst(1).Report.Stopping, w.Fresh = true, true, true
	WantTarget(t, w.Decide(), "")
}

func TestMissingTablesAreForgottenOnceThePrimaryFindsThem(t *testing.T) {
	w := lackingTables(Healthy(), "c1-2")
	w.Settle()
	if got := lackingTables(w).Decide().Status.MissingTables; got != nil {
		t.Errorf("status.missingTables is %v, want none", got)
	}
}
