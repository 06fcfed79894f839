package health_test

import (
	"strings"
	"testing"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/health"
	. "cnmsql.co/operator/controllers/topology/ruletest"
)

func TestAckWarning(t *testing.T) {
	three := func(need int32, d api.DataDurability) *World {
		return Healthy().SemiSync(need, d).Ackers("c1-2", "c1-3")
	}
	withTimeout := Pair()
	withTimeout.Cluster.Spec.MySQL.SemiSync.TimeoutMillis = 10_000
	for _, tc := range []struct {
		name, removed string
		world         *World
		want          string
	}{
		{"the only replica", "c1-2", Pair(), "commits will block while c1-2 is out of service: they need 1 acknowledgement, and only 0 would be available. " +
			"To keep writing, first add a replica (raise spec.instances) or remove enabled and dataDurability from spec.mysql.semiSync, so that the primary goes on alone"},
		{"the primary, whose only replica is promoted", "c1-1", Pair(), "commits will block while c1-1"},
		{"with a timeout", "c1-2", withTimeout, "commits will block for up to 10s, and then continue unacknowledged, while"},
		{"the other was just fenced", "c1-2", three(1, api.DurabilityPreferred).Annotate(api.AnnotationFencing, "c1-3"), "commits will block"},
		{"one of two that are required", "c1-2", three(2, api.DurabilityRequired), "only 1 would be available. To keep writing, first add a replica (raise spec.instances) or lower spec.minSyncReplicas"},
		{"one of two that are preferred", "c1-2", three(2, api.DurabilityPreferred), ""},
		{"another acknowledges", "c1-2", three(1, api.DurabilityRequired), ""},
		{"the primary of three", "c1-1", three(1, api.DurabilityRequired), ""},
		{"it is not an acker", "c1-2", Pair().Ackers(), ""},
		{"without semi-sync", "c1-2", Healthy(), ""},
	} {
		t.Run(tc.name, func(t *testing.T) {
			if got := health.AckWarning(tc.world.Cluster, tc.removed); !strings.Contains(got, tc.want) || (got == "") != (tc.want == "") {
				t.Errorf("got %q, want %q", got, tc.want)
			}
		})
	}
}

func TestMessagesWarnBeforeTheLastAckerIsRemoved(t *testing.T) {
	const warning = "; commits will block while c1-2 is out of service"
	Want(t, Pair().DuplicateKey(2).Decide(), HasMessage("kubectl cnmsql reinit c1 c1-2 re-clones it"+warning))
	Want(t, Pair().OwnPVCs().DuplicateKey(2).Reinit("c1-2").Decide(), HasEvent(api.EventReinitialising, "the primary is c1-1"+warning))
	Want(t, Pair().Annotate(api.AnnotationRestart, RestartOrder).Decide(), HasEvent(api.EventRestarting, "a restart was requested"+warning))
}
