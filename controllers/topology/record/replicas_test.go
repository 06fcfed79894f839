package record_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/api/equality"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	. "cnmsql.co/operator/controllers/topology/ruletest"
	"cnmsql.co/operator/internal/protocol"
)

// Its receiver retries forever, so a running receiver is no sign that it will connect.
func TestReplicaThatDoesNotReachAHealthyPrimaryIsBroken(t *testing.T) {
	for name, tc := range map[string]struct {
		change func(*World)
		broken bool
	}{
		"for a minute":       {func(*World) {}, true},
		"it never did":       {func(w *World) { w.Inst(2).Report.MySQL.Replication.HeartbeatAgeMillis = -1 }, true},
		"since a moment ago": {func(w *World) { w.Inst(2).Report.MySQL.Replication.HeartbeatAgeMillis = 29_000 }, false},
		"it has just been started": {func(w *World) {
			w.Inst(2).Report.MySQL.Replication.HeartbeatAgeMillis, w.Inst(2).Report.Server.Since = -1, Now
		}, false},
		"no attempt has failed yet": {func(w *World) { w.Inst(2).Report.MySQL.Replication.IOErrno = 0 }, false},
		"the primary has only come back": {func(w *World) {
			w.Cluster.Status.PrimaryHealthySince = new(metav1.NewMicroTime(Now.Add(-29 * time.Second)))
		}, false},
		"the primary is down":          {func(w *World) { w.Crash(1) }, false},
		"the primary is being changed": {func(w *World) { w.StartTransition(api.TransitionSwitchover, "c1-3") }, false},
	} {
		t.Run(name, func(t *testing.T) {
			w := Healthy().CannotConnect(2)
			tc.change(w)
			d := w.Decide()
			if got := slices.Contains(d.Status.ReplicationBrokenInstances, "c1-2"); got != tc.broken {
				t.Fatalf("broken: %t", got)
			}
			if !tc.broken {
				return
			}
			WantActions(t, d, `label Pod c1-2 "replica" false`)
			Want(t, d, HasPhase(api.PhaseDegraded, api.ReasonReplicationBroken, "c1-2 has no connection to the primary c1-1: Can't connect", "port 3306"))
			Want(t, d, HasEvent(api.EventReplicationBroken, "c1-2 has no connection to the primary c1-1: Can't connect"))
			w.Apply(d)
			w.Inst(2).Report.MySQL.Replication.IOError = "This was attempt 61/100, with a delay of 1 seconds between attempts. Message: Can't connect"
			if again := w.Decide(); !equality.Semantic.DeepEqual(again.Status, d.Status) || len(again.Events) > 0 {
				t.Errorf("written with each attempt: %s, %q", again.Status.PhaseReason, Events(again))
			}
			if tr := w.Crash(1).ExpireLease().LosePod(3).Decide().Status.PrimaryTransition; tr == nil || tr.To != "c1-2" {
				t.Errorf("it is no candidate: %+v", tr)
			}
		})
	}
}

func TestPrimarysKnownPeersAreRecorded(t *testing.T) {
	w := Healthy()
	w.Cluster.Status.PrimaryKnows = []string{"c1-1", "c1-2"}
	for peers, want := range map[string]string{"": "c1-1 c1-2", "c1-2": "c1-1 c1-2", "c1-2 c1-3": "c1-1 c1-2 c1-3", "c1-2 c1-9": "c1-1 c1-2"} {
		w.Inst(1).Report.Lease.Peers = strings.Fields(peers)
		if got := strings.Join(w.Decide().Status.PrimaryKnows, " "); got != want {
			t.Errorf("peers %q: %q, want %q", peers, got, want)
		}
	}
}

func TestLostConnectionDuringAPrimaryChangeIsNotBrokenReplication(t *testing.T) {
	lost := func(w *World) *World {
		for _, n := range []int{2, 3} {
			r := w.Inst(n).Report.MySQL.Replication
			r.IORunning, r.Connected, r.IOErrno, r.IOError = false, false, 3032, "the server is in offline mode"
		}
		return w
	}
	for name, w := range map[string]*World{
		"a switchover is running": lost(SwitchingOver()), "the primary is down": lost(FailedPrimary()), "the source was the former primary": lost(SwitchingOver()).StepDown("1:1-100").RecordPromotion().MakeWritable(),
	} {
		if d := w.Decide(); len(d.Status.ReplicationBrokenInstances) > 0 {
			t.Errorf("%s: broken %v", name, d.Status.ReplicationBrokenInstances)
		}
	}
	if d := lost(Healthy()).Decide(); len(d.Status.ReplicationBrokenInstances) != 2 {
		t.Errorf("with a healthy primary: broken %v", d.Status.ReplicationBrokenInstances)
	}
}

func TestFencedInstanceIsStoppedOnceItsManagerReportsIt(t *testing.T) {
	for _, tc := range []struct {
		name   string
		change func(*World)
		want   bool
	}{
		{"its server is about to stop", func(w *World) { w.Fence(2) }, false},
		{"its server is stopping", func(w *World) {
			w.Fence(2).Inst(2).Report.Server.State, w.Inst(2).Report.MySQL = protocol.ServerStopping, nil
			w.Inst(2).Pod.Ready = false
		}, false},
		{"its server has stopped", func(w *World) { w.Fence(2).StopFenced(2) }, true},
		{"it had no data yet", func(w *World) {
			w.Fence(2).Inst(2).Report.Provision = &protocol.Provision{Step: protocol.StepFenced}
		}, true},
		{"it was unfenced", func(w *World) { w.StopFenced(2) }, false},
		{"the operator has just started", func(w *World) {
			w.Fence(2).Unreachable(2).Inst(2).Asked = false
			w.Cluster.Status.StoppedInstances = []string{"c1-2"}
		}, true},
		{"it has become unreachable", func(w *World) {
			w.Fence(2).Unreachable(2)
			w.Cluster.Status.StoppedInstances = []string{"c1-2"}
		}, false},
		{"its Pod is gone", func(w *World) { w.Fence(2).LosePod(2).Cluster.Status.StoppedInstances = []string{"c1-2"} }, false},
	} {
		w := Healthy()
		tc.change(w)
		if got := w.Decide().Status.StoppedInstances; slices.Equal(got, []string{"c1-2"}) != tc.want {
			t.Errorf("%s: stopped are %q", tc.name, got)
		}
	}
}
