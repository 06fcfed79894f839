package suite

import (
	"testing"
	"time"

	"sigs.k8s.io/controller-runtime/pkg/client"

	"cnmsql.co/operator/e2e/framework"
)

func hungServerOfThePrimaryIsReplacedAndLosesNothing(t *testing.T, e *framework.Environment, key client.ObjectKey) {
	old := status(t, e, key).Status.CurrentPrimary
	gap := whileWriting(t, e, key, func() {
		must(t, e.HangServer(t.Context(), named(key, old)))
		_, err := e.AwaitPrimary(t.Context(), key, old, readyWithin)
		must(t, err)
	})
	if gap > 60*time.Second {
		t.Errorf("writes stalled for %s: an unresponsive primary is fenced after the 15 s of its lease", gap)
	}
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
	gap := whileWriting(t, e, key, func() { must(t, e.KillServer(t.Context(), named(key, before.CurrentPrimary))) })
	if gap > 40*time.Second { // the server's default retry interval would take a minute
		t.Errorf("writes stalled for %s: the replica tries to connect every second", gap)
	}
	if after := status(t, e, key).Status; after.CurrentPrimaryGeneration != before.CurrentPrimaryGeneration {
		t.Errorf("the primary was changed: generation %d, before %d", after.CurrentPrimaryGeneration, before.CurrentPrimaryGeneration)
	}
	patch(`{"spec":{"failoverDelay":null}}`)(t, e, key)
}

func killedManagerOfThePrimaryLosesNothing(t *testing.T, e *framework.Environment, key client.ObjectKey) {
	old := status(t, e, key).Status.CurrentPrimary
	whileWriting(t, e, key, func() { must(t, e.KillContainer(t.Context(), named(key, old))) })
}
