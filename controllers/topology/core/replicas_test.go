package core

import (
	"slices"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/api/equality"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	api "cnmsql.co/operator/api/v1alpha1"
)

// Its receiver retries forever, so a running receiver is no sign that it will connect.
func TestReplicaThatDoesNotReachAHealthyPrimaryIsBroken(t *testing.T) {
	for name, tc := range map[string]struct {
		change func(*world)
		broken bool
	}{
		"for a minute":       {func(*world) {}, true},
		"it never did":       {func(w *world) { w.i(2).Report.MySQL.Replication.HeartbeatAgeMillis = -1 }, true},
		"since a moment ago": {func(w *world) { w.i(2).Report.MySQL.Replication.HeartbeatAgeMillis = 29_000 }, false},
		"it has just been started": {func(w *world) {
			w.i(2).Report.MySQL.Replication.HeartbeatAgeMillis, w.i(2).Report.Server.Since = -1, now
		}, false},
		"no attempt has failed yet": {func(w *world) { w.i(2).Report.MySQL.Replication.IOErrno = 0 }, false},
		"the primary has only come back": {func(w *world) {
			w.Cluster.Status.PrimaryHealthySince = new(metav1.NewMicroTime(now.Add(-29 * time.Second)))
		}, false},
		"the primary is down":          {func(w *world) { w.crash(1) }, false},
		"the primary is being changed": {func(w *world) { w.transition(api.TransitionSwitchover, "c1-3") }, false},
	} {
		t.Run(name, func(t *testing.T) {
			w := sound().unreached(2)
			tc.change(w)
			d := Decide(w.Snapshot)
			if got := slices.Contains(d.Status.ReplicationBrokenInstances, "c1-2"); got != tc.broken {
				t.Fatalf("broken: %t", got)
			}
			if !tc.broken {
				return
			}
			does(t, d, `label Pod c1-2 "replica" false`)
			Want(t, d, HasPhase(api.PhaseDegraded, api.ReasonReplicationBroken, "c1-2 has no connection to the primary c1-1: Can't connect", "port 3306"))
			Want(t, d, HasEvent(api.EventReplicationBroken, "c1-2 has no connection to the primary c1-1: Can't connect"))
			w.then(d)
			w.i(2).Report.MySQL.Replication.IOError = "This was attempt 61/100, with a delay of 1 seconds between attempts. Message: Can't connect"
			if again := Decide(w.Snapshot); !equality.Semantic.DeepEqual(again.Status, d.Status) || len(again.Events) > 0 {
				t.Errorf("written with each attempt: %s, %q", again.Status.PhaseReason, events(again))
			}
			if tr := Decide(w.crash(1).free().lose(3).Snapshot).Status.PrimaryTransition; tr == nil || tr.To != "c1-2" {
				t.Errorf("it is no candidate: %+v", tr)
			}
		})
	}
}

// unreached has a replica try in vain for a minute to reach the primary, which has long been well.
func (w *world) unreached(n int) *world {
	w.Cluster.Status.PrimaryHealthySince = new(metav1.NewMicroTime(now.Add(-time.Hour)))
	r := w.i(n).Report
	r.ReadAt, r.Server.Since = now, now.Add(-time.Hour)
	r.MySQL.Replication.Connected, r.MySQL.Replication.HeartbeatAgeMillis = false, 60_000
	r.MySQL.Replication.IOErrno, r.MySQL.Replication.IOError = 2003, "This was attempt 60/100, with a delay of 1 seconds between attempts. Message: Can't connect"
	return w
}

// A replica that missed a password change gets the new one only with a new clone.
func TestReplicaThatIsDeniedAccessCanBeRecloned(t *testing.T) {
	w := sound().claims().unreached(2)
	w.i(2).Report.MySQL.Replication.IOErrno = 1045
	d := Decide(w.Snapshot)
	Want(t, d, HasMessage("c1-2 is denied access by the primary c1-1: Can't connect; if this persists, kubectl cnmsql reinit c1 c1-2 re-clones it"))
	w.then(d)
	does(t, Decide(w.reinit("c1-2").Snapshot), "delete Pod c1-2", "delete volume claim c1-2")
}

// If a restart leaves a replica unable to reach the primary, the next instance is not restarted.
func TestRestartWaitsForAReplicaThatCannotReachThePrimary(t *testing.T) {
	w := sound().unreached(3).with(api.AnnotationRestart, "now")
	w.i(3).Pod.RestartOrder = "now"
	w.then(Decide(w.Snapshot))
	d := Decide(w.Snapshot)
	if !slices.Contains(d.Status.ReplicationBrokenInstances, "c1-3") || slices.Contains(actions(d), "delete Pod c1-2") {
		t.Errorf("broken %v, actions %q", d.Status.ReplicationBrokenInstances, actions(d))
	}
	Want(t, d, HasMessage("c1-3 is not back yet"))
	w.i(3).Pod.RestartOrder = ""
	if d := Decide(w.Snapshot); !slices.Contains(actions(d), "delete Pod c1-3") {
		t.Errorf("its own restart waits: %q", actions(d))
	}
}
