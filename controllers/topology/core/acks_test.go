package core

import (
	"slices"
	"strings"
	"testing"

	api "cnmsql.co/operator/api/v1alpha1"
)

// ackers sets the replicas that the status lists as acknowledging.
func (w *world) ackers(names ...string) *world {
	w.Cluster.Status.SemiSync.Ackers = names
	return w
}

// pair is a primary with one semi-sync replica.
func pair() *world {
	w := sound().acknowledged(1, api.DurabilityPreferred).ackers("c1-2")
	w.Instances, w.Cluster.Status.InstanceNames, w.Cluster.Spec.Instances = w.Instances[:2], []string{"c1-1", "c1-2"}, 2
	w.i(2).Report.MySQL.SemiSync.ReplicaActive = true
	return w
}

// duplicateKey stops a replica's applier with error 1062. It still receives and acknowledges.
func (w *world) duplicateKey(n int) *world {
	r := w.i(n).Report.MySQL.Replication
	r.SQLRunning, r.SQLErrno, r.SQLError = false, 1062, "Duplicate entry"
	w.i(n).Pod.Ready = false
	return w
}

func TestAckWarning(t *testing.T) {
	three := func(need int32, d api.DataDurability) *world {
		return sound().acknowledged(need, d).ackers("c1-2", "c1-3")
	}
	withTimeout := pair()
	withTimeout.Cluster.Spec.MySQL.SemiSync.TimeoutMillis = 10_000
	for _, tc := range []struct {
		name, removed string
		world         *world
		want          string
	}{
		{"the only replica", "c1-2", pair(), "commits will block while c1-2 is out of service: they need 1 acknowledgement, and only 0 would be available. " +
			"To keep writing, first add a replica (raise spec.instances) or set spec.mysql.semiSync.enabled to false"},
		{"the primary, whose only replica is promoted", "c1-1", pair(), "commits will block while c1-1"},
		{"with a timeout", "c1-2", withTimeout, "commits will block for up to 10s, and then continue unacknowledged, while"},
		{"the other was just fenced", "c1-2", three(1, api.DurabilityPreferred).with(api.AnnotationFencing, "c1-3"), "commits will block"},
		{"one of two that are required", "c1-2", three(2, api.DurabilityRequired), "only 1 would be available. To keep writing, first add a replica (raise spec.instances) or lower spec.minSyncReplicas"},
		{"one of two that are preferred", "c1-2", three(2, api.DurabilityPreferred), ""},
		{"another acknowledges", "c1-2", three(1, api.DurabilityRequired), ""},
		{"the primary of three", "c1-1", three(1, api.DurabilityRequired), ""},
		{"it is not an acker", "c1-2", pair().ackers(), ""},
		{"without semi-sync", "c1-2", sound(), ""},
	} {
		t.Run(tc.name, func(t *testing.T) {
			if got := AckWarning(tc.world.Cluster, tc.removed); !strings.Contains(got, tc.want) || (got == "") != (tc.want == "") {
				t.Errorf("got %q, want %q", got, tc.want)
			}
		})
	}
}

func TestMessagesWarnBeforeTheLastAckerIsRemoved(t *testing.T) {
	const warning = "; commits will block while c1-2 is out of service"
	Want(t, Decide(pair().duplicateKey(2).Snapshot), HasMessage("kubectl cnmsql reinit c1 c1-2 re-clones it"+warning))
	Want(t, Decide(pair().claims().duplicateKey(2).reinit("c1-2").Snapshot), HasEvent(api.EventReinitialising, "the clone source is c1-1"+warning))
	Want(t, Decide(pair().with(api.AnnotationRestart, order).Snapshot), HasEvent(api.EventRestarting, "a restart was requested"+warning))
}

// Adding a replica is the remedy that the warning about the last acker gives.
func TestReplicaCanBeAddedBesideABrokenOrDivergedOne(t *testing.T) {
	diverged, unreached := pair().held(2, "1:1-100, 2:1", ""), pair().unreached(2)
	for name, tc := range map[string]struct {
		world *world
		added bool
	}{
		"broken":                        {pair().duplicateKey(2), true},
		"diverged":                      {diverged, true},
		"it does not reach the primary": {unreached, false},
	} {
		tc.world.i(2).Pod.Ready, tc.world.Cluster.Spec.Instances = false, 3
		if names := Decide(tc.world.Snapshot).Status.InstanceNames; (len(names) == 3) != tc.added {
			t.Errorf("%s: instances %v", name, names)
		}
	}
}

func TestReinitIsRefusedOnlyIfCommitsWouldBlock(t *testing.T) {
	d := Decide(sound().claims().acknowledged(2, api.DurabilityPreferred).reinit("c1-3").Snapshot)
	if !slices.Contains(actions(d), "delete volume claim c1-3") {
		t.Errorf("preferred durability continues with one replica: %q", events(d))
	}
	d = Decide(sound().claims().acknowledged(2, api.DurabilityRequired).reinit("c1-3").Snapshot)
	followed(t, d, api.ReasonReinitRefused, "or lower spec.minSyncReplicas")
	// Admission refuses minSyncReplicas: 0 with semi-sync.
	followed(t, Decide(pair().claims().reinit("c1-2").Snapshot), api.ReasonReinitRefused, "or set spec.mysql.semiSync.enabled to false")
}
