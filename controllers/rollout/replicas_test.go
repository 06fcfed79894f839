package rollout

import (
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/mysql/gtid"
)

func TestARolloutDoesNotWaitForAReplicaThatLagsByDesign(t *testing.T) {
	backlog, err := gtid.ParseAny("0-1-5")
	if err != nil {
		t.Fatal(err)
	}
	delay := func(w *world) { w.i(3).Report.MySQL.Replication.DelaySeconds = 3600 }
	for name, keep := range map[string]func(*world){
		"delayed": delay,
		"listed":  func(w *world) { w.Cluster.Spec.FailoverPolicy.NeverPromote = []string{"c1-3"} },
		"delayed beyond maxReadyLag": func(w *world) {
			delay(w)
			w.Cluster.Spec.Replication.MaxReadyLag, w.i(3).Pod.Ready = &metav1.Duration{Duration: time.Minute}, false
		},
		"delayed, and applying its relay log first": func(w *world) {
			delay(w)
			r := w.i(3).Report.MySQL.Replication
			r.IORunning, r.Connected, r.SecondsBehind, r.Received, w.i(3).Pod.Ready = false, false, nil, backlog, false
		},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t, 3).change(parameter(static))
			for range 60 {
				w.i(3).Report.MySQL.Replication.SecondsBehind = new(int64(3600))
				keep(w)
				w.tick()
			}
			w.did(wholeRollout)
			w.isComplete()
		})
	}
}

func (w *world) loseNode(n int) *world {
	w.i(n).Report, w.i(n).Pod.Ready, w.Cluster.Status.DownInstances = nil, false, []string{w.i(n).Name}
	return w
}

func TestAReplicaOnALostNodeIsUpdatedLast(t *testing.T) {
	w := newWorld(t, 3).loseNode(2).change(env("b")).settle()
	w.did("restart c1-3, switchover c1-3, restart c1-1")
	w.is(api.RolloutProgressing, api.ReasonInstancesNotReady, "c1-2 is down")
	w.createPod(w.i(2))
	w.Cluster.Status.DownInstances = nil
	w.settle().isComplete()
}

func TestAReplicaThatWasDownBeforeDoesNotHaltARollout(t *testing.T) {
	w := newWorld(t, 3).change(env("b"))
	w.Cluster.Status.DownInstances = []string{"c1-3"}
	for range 60 {
		w.crash(w.i(3))
		w.tick()
	}
	w.isComplete()
}

func TestAReplicaThatGoesDownAfterItsUpdateHoldsTheRolloutUp(t *testing.T) {
	newWorld(t, 3).change(env("b")).until(1).loseNode(2).settle().did("restart c1-2")
}

func TestARolloutPassesReplicasThatItsLaterStepsKeepPending(t *testing.T) {
	w := newWorld(t, 3).change(env("b"))
	for range 60 {
		for _, i := range []*Instance{w.i(2), w.i(3)} {
			if i.Pod != nil {
				i.Report, i.Pod.Ready, i.Pod.Repelled = nil, false, true
				i.Pod.Trouble, i.Pod.TroubleReason = "cannot be scheduled", api.ReasonPodUnschedulable
			}
		}
		w.tick()
	}
	w.did("restart c1-2, restart c1-3")
	w.is(api.RolloutProgressing, api.ReasonNoSwitchoverTarget, "primaryUpdateMethod")
}

func TestARolloutReportsWhyItsSwitchoverWasAborted(t *testing.T) {
	const waits = "updating the primary c1-1: switching over to an updated replica"
	for ended, want := range map[time.Duration]string{
		-time.Hour: waits,
		0:          waits + "; an attempt was aborted because of c1-2 (no watchdog), and is repeated after a pause",
	} {
		w := newWorld(t, 3).change(env("b")).until(2)
		for range 10 {
			w.Now = w.Now.Add(10 * time.Second)
			w.decide()
		}
		w.Cluster.Status.Failback = &api.FailbackStatus{Instance: "c1-2", Reason: "no watchdog", EndedAt: metav1.NewTime(w.Now.Add(ended))}
		if got := w.decide().Status.Message; got != want {
			t.Errorf("with an attempt that ended at %s: %q, want %q", ended, got, want)
		}
	}
}
