package core

import (
	"slices"
	"strings"
	"testing"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/internal/health"
	"cnmsql.co/operator/instance/protocol"
)

func TestDamagedAccountsAreReportedOnceWithARemedy(t *testing.T) {
	w := sound()
	missing := []string{"cnmsql_control is missing"}
	for _, step := range []struct {
		report       protocol.Accounts
		status       metav1.ConditionStatus
		reason, text string
	}{
		{protocol.Accounts{Problems: missing}, metav1.ConditionFalse, api.ReasonAccountsDamaged, "c1-1: cnmsql_control is missing; the primary repairs"},
		{protocol.Accounts{Problems: missing, RepairError: "no"}, metav1.ConditionFalse, api.ReasonAccountsDamaged, "the repair failed: no"},
		{protocol.Accounts{Repaired: missing}, metav1.ConditionTrue, api.ReasonAccountsRepaired, "root and the application accounts"},
	} {
		w.i(1).Report.Accounts = &step.report
		warns := func(d Decision) bool {
			return slices.ContainsFunc(d.Events, func(e Event) bool { return e.Warning && e.Reason == step.reason })
		}
		d := Decide(w.Snapshot)
		c := condition(d, api.ConditionAccountsReady)
		if c.Status != step.status || c.Reason != step.reason || !strings.Contains(c.Message, step.text) || !warns(d) {
			t.Errorf("%+v: condition %+v, events %v", step.report, c, d.Events)
		}
		if w.settled(); warns(Decide(w.Snapshot)) {
			t.Errorf("%+v: the event is repeated", step.report)
		}
	}
	w.i(1).Report.Accounts = &protocol.Accounts{}
	if c := meta.FindStatusCondition(Decide(w.Snapshot).Status.Conditions, api.ConditionAccountsReady); c != nil {
		t.Errorf("intact accounts have the condition %+v", c)
	}
}

func TestAccountRepairGivesNoAdviceAboutTheSecret(t *testing.T) {
	i := sound().i(2)
	i.Report.Server, i.Report.Accounts = protocol.Server{State: protocol.ServerStarting, LoginRefused: true}, &protocol.Accounts{}
	if message, _ := health.Problem(i); !strings.HasSuffix(message, "is repairing the internal accounts from the Secrets") {
		t.Error(message)
	}
}
