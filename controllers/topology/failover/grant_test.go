package failover_test

import (
	"testing"
	"time"

	"cnmsql.co/operator/controllers/topology/plan"
	. "cnmsql.co/operator/controllers/topology/ruletest"
	"cnmsql.co/operator/internal/protocol"
)

func TestNoLeaseIsTakenOverWhileThePrimaryMayServe(t *testing.T) {
	for name, tc := range map[string]struct {
		change func(*World)
		want   plan.FallbackCause
	}{
		"it is paused":                       {change: func(*World) {}},
		"its lease has no terms":             {func(w *World) { w.Lease.Grant = protocol.GrantTerms{} }, plan.FallbackNoGrant},
		"its period exceeds the timeout":     {func(w *World) { w.Lease.Grant.Period = 3 * time.Second }, plan.FallbackNoGrant},
		"it has just renewed its lease":      {func(w *World) { w.Lease.Unchanged = 1900 * time.Millisecond }, plan.FallbackNoGrant},
		"a replica has just granted":         {func(w *World) { w.Inst(3).Report.Withheld = "" }, plan.FallbackUnconfirmed},
		"it relies on a removed instance":    {func(w *World) { w.Lease.Grant.Grantors += ",c1-4" }, plan.FallbackUnconfirmed},
		"one grantor is fewer than it needs": {change: func(w *World) { w.Lease.Grant.Needs, w.Inst(3).Report.Withheld = 2, "" }},
	} {
		w := Revoking(1).ConfirmRevocation(2, 3)
		w.Now = w.Now.Add(time.Second)
		tc.change(w)
		d := w.Decide()
		if elected := d.Status.PendingTransition().To != ""; d.Fallback != tc.want || elected != (tc.want == "") {
			t.Errorf("%s: elected %t with the fallback %q, want the fallback %q", name, elected, d.Fallback, tc.want)
		}
	}
}
