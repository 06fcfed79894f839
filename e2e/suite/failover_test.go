package suite

import (
	"testing"

	"sigs.k8s.io/controller-runtime/pkg/client"

	"cnmsql.co/operator/e2e/framework"
)

func hungServerOfThePrimaryIsReplacedAndLosesNothing(t *testing.T, e *framework.Environment, key client.ObjectKey) {
	old := status(t, e, key).Status.CurrentPrimary
	whileWriting(t, e, key, func() {
		must(t, e.HangServer(t.Context(), named(key, old)))
		_, err := e.AwaitPrimary(t.Context(), key, old, readyWithin)
		must(t, err)
	})
}

func killedReplicaAffectsNoClient(t *testing.T, e *framework.Environment, key client.ObjectKey) {
	before := status(t, e, key).Status
	whileWriting(t, e, key, func() { must(t, e.KillServer(t.Context(), named(key, replica(t, e, key)))) })
	if after := status(t, e, key).Status; after.CurrentPrimaryGeneration != before.CurrentPrimaryGeneration {
		t.Errorf("the primary was changed: generation %d, before %d", after.CurrentPrimaryGeneration, before.CurrentPrimaryGeneration)
	}
}

// The primary's server restarts in place within failoverDelay. A commit returns only once the replica has it, which
// shows that the replica has reconnected.
func replicaReconnectsAfterPrimaryRestart(t *testing.T, e *framework.Environment, key client.ObjectKey) {
	patch(`{"spec":{"failoverDelay":60}}`)(t, e, key)
	before := status(t, e, key).Status
	whileWriting(t, e, key, func() { must(t, e.KillServer(t.Context(), named(key, before.CurrentPrimary))) })
	if after := status(t, e, key).Status; after.CurrentPrimaryGeneration != before.CurrentPrimaryGeneration {
		t.Errorf("the primary was changed: generation %d, before %d", after.CurrentPrimaryGeneration, before.CurrentPrimaryGeneration)
	}
	patch(`{"spec":{"failoverDelay":null}}`)(t, e, key)
}

func killedManagerOfThePrimaryLosesNothing(t *testing.T, e *framework.Environment, key client.ObjectKey) {
	old := status(t, e, key).Status.CurrentPrimary
	whileWriting(t, e, key, func() { must(t, e.KillContainer(t.Context(), named(key, old))) })
}
