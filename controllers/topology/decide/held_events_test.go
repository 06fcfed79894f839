package decide_test

import (
	"testing"

	api "cnmsql.co/operator/api/v1alpha1"
	. "cnmsql.co/operator/controllers/topology/ruletest"
)

func TestHeldEventsAreReportedUntilThePrimaryHasNone(t *testing.T) {
	w := Healthy()
	w.Inst(1).Report.HeldEvents = new("app.purge")
	Want(t, w.Decide(), HasEvent(api.ReasonEventsHeld, "app.purge"))
	Want(t, w.Apply(w.Decide()).Decide(), HasNoEvent(api.ReasonEventsHeld))
	for held, reason := range map[*string]string{nil: api.ReasonEventsHeld, new(""): ""} {
		w.Inst(1).Report.HeldEvents = held
		if c := Condition(w.Decide(), api.ConditionEventsResumed); c.Reason != reason {
			t.Errorf("the condition is %+v, want the reason %q", c, reason)
		}
	}
}
