package decide_test

import (
	"slices"
	"strings"
	"testing"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/plan"
	. "cnmsql.co/operator/controllers/topology/ruletest"
	"cnmsql.co/operator/internal/protocol"
)

func TestDamagedAccountsAreReportedOnceWithARemedy(t *testing.T) {
	w := Healthy()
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
		w.Inst(1).Report.Accounts = &step.report
		warns := func(d plan.Decision) bool {
			return slices.ContainsFunc(d.Events, func(e plan.Event) bool { return e.Warning && e.Reason == step.reason })
		}
		d := w.Decide()
		c := Condition(d, api.ConditionAccountsReady)
		if c.Status != step.status || c.Reason != step.reason || !strings.Contains(c.Message, step.text) || !warns(d) {
			t.Errorf("%+v: condition %+v, events %v", step.report, c, d.Events)
		}
		if w.Settle(); warns(w.Decide()) {
			t.Errorf("%+v: the event is repeated", step.report)
		}
	}
	w.Inst(1).Report.Accounts = &protocol.Accounts{}
	if c := meta.FindStatusCondition(w.Decide().Status.Conditions, api.ConditionAccountsReady); c != nil {
		t.Errorf("intact accounts have the condition %+v", c)
	}
}
