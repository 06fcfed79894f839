package rollout

import (
	"slices"
	"strings"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	api "cnmsql.co/operator/api/v1alpha1"
)

const wholeRollout = "restart c1-2, restart c1-3, switchover c1-2, restart c1-1"

// A static parameter, one switchover to an updated replica. A patch release is no change of series.
// A single instance restarts in place.
func TestAChangeReachesEveryInstance(t *testing.T) {
	type changes = []func(*api.ClusterSpec)
	for name, tc := range map[string]struct {
		instances int32
		changes   changes
		want      string
	}{
		"a Pod field":            {3, changes{env("b")}, wholeRollout},
		"a static parameter":     {3, changes{parameter(static)}, wholeRollout},
		"a dynamic parameter":    {3, changes{parameter("max_connections")}, ""},
		"dynamic and supervised": {3, changes{parameter("max_connections"), strategy(api.UpdateSupervised)}, ""},
		"dynamic and a Pod":      {3, changes{parameter("max_connections"), env("b")}, wholeRollout},
		"no revision input":      {3, changes{func(s *api.ClusterSpec) { s.FailoverDelay = 5 }}, ""},
		"a single instance":      {1, changes{env("b")}, "restart c1-1"},
		"the method restart":     {3, changes{env("b"), byRestart}, "restart c1-2, restart c1-3, restart c1-1"},
		"a patch release":        {2, changes{image("mysql:8.4.3"), byRestart}, "restart c1-2, restart c1-1"},
		"another series":         {3, changes{image("mysql:9.7.0"), byRestart}, wholeRollout},
		"another series, single": {1, changes{image("mysql:9.7.0")}, "restart c1-1"},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t, tc.instances).change(tc.changes...).settle()
			w.did(tc.want)
			w.isComplete()
		})
	}
}

func TestARolloutEmitsEachEventOnce(t *testing.T) {
	w := newWorld(t, 2).change(parameter("max_connections")).settle()
	if want := []string{api.EventRolloutStarted, api.EventInstanceUpdated, api.EventInstanceUpdated, api.EventRolloutCompleted}; !slices.Equal(w.events, want) {
		t.Errorf("events %v, want %v", w.events, want)
	}
}

func TestTheNextInstanceWaitsForMinReadySecondsOfHealth(t *testing.T) {
	w := newWorld(t, 3).change(env("b")).until(1)
	behind := w.i(2).Report.MySQL.Replication.SecondsBehind
	w.decide()
	w.Now, *behind = w.Now.Add(29*time.Second), 60
	w.settle().is(api.RolloutProgressing, api.ReasonRollingOut, "c1-2 is catching up")
	*behind = 0
	if d := w.decide(); d.Recheck != 30*time.Second {
		t.Errorf("recheck after %s", d.Recheck)
	}
	w.Now = w.Now.Add(29 * time.Second)
	if step := w.decide().Status.Step; step.Instance != "c1-2" {
		t.Errorf("after 29 s: %+v", step)
	}
	w.Now = w.Now.Add(time.Second)
	if step := w.decide().Status.Step; step.Instance != "c1-3" || !step.Recreate {
		t.Errorf("after 30 s: %+v", step)
	}
}

func TestAnEvictedInstanceIsRebuiltFromItsOwnRevision(t *testing.T) {
	w := newWorld(t, 3)
	stable := w.Cluster.Revision()
	w.change(env("b"))
	for _, n := range []int{1, 2} {
		if w.createPod(w.i(n)); w.i(n).Revision != stable {
			t.Errorf("c1-%d got the change before the first decision", n)
		}
	}
	w.until(1)
	for n, want := range map[int]string{1: stable, 2: w.Cluster.Revision(), 3: stable} {
		if w.createPod(w.i(n)); w.i(n).Revision != want {
			t.Errorf("c1-%d has %s, want %s", n, w.i(n).Revision, want)
		}
	}
	w.settle().isComplete()
}

// Pods of another operator version are accepted as they are, and the next change rolls.
func TestPodsWithoutAKnownRevisionAreAnnotatedNotRestarted(t *testing.T) {
	for _, revision := range []string{"", "v0-1-2", "garbage"} {
		w := newWorld(t, 3, strategy(""))
		for n := range w.Instances {
			w.Instances[n].Revision, w.Instances[n].Report.Server.Reload = revision, nil
		}
		if d := w.change(env("pending")).settle().last; d.Status != nil || w.i(1).Revision != revision {
			t.Fatalf("a Cluster without a strategy was written to: %+v", d)
		}
		w.change(strategy(api.UpdateUnsupervised)).settle().did("")
		if w.i(1).Revision != w.Cluster.Revision() || len(w.events) > 0 {
			t.Errorf("revision %q, events %v", w.i(1).Revision, w.events)
		}
		// These managers cannot reload.
		w.change(parameter("max_connections")).settle().did(wholeRollout)
		w.isComplete()
	}
}

func TestSupervisedWaitsForTheUser(t *testing.T) {
	for name, act := range map[string]func(*world){
		"promote": func(w *world) { w.promote("c1-3") },
		"restart": func(w *world) { w.createPod(w.i(1)) },
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t, 3).change(env("b"), strategy(api.UpdateSupervised)).settle()
			w.did("restart c1-2, restart c1-3")
			w.is(api.RolloutWaitingForUser, api.ReasonWaitingForUser, "kubectl cnmsql promote c1")
			act(w)
			w.settle().isComplete()
			if all := strings.Join(w.log, " "); strings.Contains(all, "switchover") || strings.Count(strings.Join(w.events, " "), api.EventWaitingForUser) != 1 {
				t.Errorf("did %s; events %v", all, w.events)
			}
		})
	}
}

func TestManualStartsNothing(t *testing.T) {
	w := newWorld(t, 3, strategy(api.UpdateManual)).change(parameter("max_connections")).settle()
	w.is(api.RolloutComplete, "", "")
	if w.i(2).Revision == w.Cluster.Revision() || w.Cluster.ForInstance("c1-1").Revision() != w.Cluster.Revision() {
		t.Error("a running Pod keeps its revision, and a new one gets the present spec")
	}
	w.Cluster.Annotations[api.AnnotationReload] = "now"
	w.settle().isComplete()

	w.change(env("b")).settle().did("")
	w.change(strategy(api.UpdateUnsupervised)).settle().did(wholeRollout)
	w.isComplete()
}

func TestARolloutPausesAndResumes(t *testing.T) {
	for name, pause := range map[string]func(c *api.Cluster, on bool){
		"manual": func(c *api.Cluster, on bool) {
			c.Spec.PrimaryUpdateStrategy = map[bool]api.PrimaryUpdateStrategy{true: api.UpdateManual, false: api.UpdateUnsupervised}[on]
		},
		"nodeMaintenanceWindow": func(c *api.Cluster, on bool) {
			c.Spec.NodeMaintenanceWindow = &api.NodeMaintenanceWindow{InProgress: on}
		},
		"hibernated": func(c *api.Cluster, on bool) {
			if c.Status.Conditions = nil; on {
				c.Status.Conditions = []metav1.Condition{{Type: api.ConditionHibernated, Status: metav1.ConditionTrue, Reason: api.ReasonHibernated}}
			}
		},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t, 3).change(env("b")).until(1)
			pause(w.Cluster, true)
			w.settle().did("restart c1-2")
			w.is(api.RolloutPaused, api.ReasonRolloutPaused, name)
			if w.Cluster.ForInstance("c1-1").Revision() != w.i(1).Revision {
				t.Error("the primary would be rebuilt with the change")
			}
			pause(w.Cluster, false)
			w.settle().did(wholeRollout)
			w.isComplete()
		})
	}
}

func TestARestartUnderManualEndsAPausedRollout(t *testing.T) {
	w := newWorld(t, 3).change(env("b")).until(1).change(strategy(api.UpdateManual)).settle()
	w.Cluster.Annotations[api.AnnotationRestart] = "now"
	w.decide()
	w.createPod(w.i(3))
	w.createPod(w.i(1))
	w.settle().isComplete()
}

func TestEventsInTheMiddleOfARollout(t *testing.T) {
	for name, tc := range map[string]struct {
		after int
		event func(*world)
		want  string
	}{
		"a second change": {1, func(w *world) { w.change(env("c")) }, "restart c1-2, " + wholeRollout},
		"a revert":        {2, func(w *world) { w.change(env("")) }, "restart c1-2, restart c1-3, restart c1-2, restart c1-3"},
		"a revert after the switchover": {4, func(w *world) { w.change(env("")) },
			wholeRollout + ", restart c1-1, restart c1-3, switchover c1-1, restart c1-2"},
		"a dynamic second change":          {1, func(w *world) { w.change(parameter("max_connections")) }, wholeRollout},
		"a failover to an updated replica": {1, func(w *world) { w.promote("c1-2") }, "restart c1-2, restart c1-1, restart c1-3"},
		"a failover to another replica":    {1, func(w *world) { w.promote("c1-3") }, "restart c1-2, restart c1-1, switchover c1-1, restart c1-3"},
		"scaling up": {1, func(w *world) { w.add(4) },
			"restart c1-2, restart c1-3, restart c1-4, switchover c1-2, restart c1-1"},
		"the removal of the updated replica": {1, func(w *world) {
			w.Cluster.Status.InstanceNames, w.i(2).Revision = []string{"c1-1", "c1-3"}, ""
		}, "restart c1-2, restart c1-3, switchover c1-3, restart c1-1"},
		"the loss of the status": {1, func(w *world) { w.Cluster.Status.Rollout = nil }, wholeRollout},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t, 3).change(env("b")).until(tc.after)
			tc.event(w)
			w.settle().did(tc.want)
			w.isComplete()
		})
	}
}

func TestAnUncheckedSecondChangeReachesNoInstance(t *testing.T) {
	w := newWorld(t, 3).change(env("b")).until(1)
	first := w.Cluster.Revision()
	w.change(env("c")).SpecProblem = "spec.env: wrong"
	for range 2 {
		if got := w.Cluster.ForInstance("c1-2").Revision(); got != first {
			t.Errorf("c1-2 would be rebuilt from %s, want %s", got, first)
		}
		w.settle()
	}
	w.did("restart c1-2")
}

func TestAReplicaThatIsPromotedBeforeItsRestartComesLast(t *testing.T) {
	w := newWorld(t, 3).change(env("b"))
	w.decide()
	w.promote("c1-2")
	w.settle().did("restart c1-1, restart c1-3, switchover c1-1, restart c1-2")
}

// Without an eligible target the rollout waits, names the remedy, and follows it.
func TestWithoutATargetThePrimaryWaits(t *testing.T) {
	w := newWorld(t, 2)
	w.Cluster.Status.DivergedInstances = []string{"c1-2"}
	w.change(env("b")).settle().did("restart c1-2")
	w.is(api.RolloutProgressing, api.ReasonNoSwitchoverTarget, "primaryUpdateMethod")
	w.change(byRestart).settle().did("restart c1-2, restart c1-1")
	w.isComplete()
}

func TestAFencedInstanceKeepsItsPodAndComesLast(t *testing.T) {
	w := newWorld(t, 3).change(env("b"))
	w.decide() // its step has begun
	w.Cluster.Status.FencedInstances = []string{"c1-2"}
	w.settle().did("restart c1-3, switchover c1-3, restart c1-1")
	w.is(api.RolloutPaused, api.ReasonFenced, "fence off c1 c1-2")
	w.Cluster.Status.FencedInstances = nil
	w.settle().isComplete()
}

func TestNoServingInstanceIsUpdatedWhileAnotherIsAway(t *testing.T) {
	w := newWorld(t, 3)
	w.i(3).Report = nil
	w.change(env("b")).settle().did("")
	w.is(api.RolloutProgressing, api.ReasonInstancesNotReady, "c1-3 is not running")
}

func TestAChangeRepairsInstancesThatAreDown(t *testing.T) {
	for instances, want := range map[int32]string{1: "restart c1-1", 3: "restart c1-1, restart c1-2, restart c1-3"} {
		w := newWorld(t, instances, parameter(failsAtStart))
		w.Cluster.Status.PrimaryFailingSince = new(metav1.NewMicroTime(w.Now.Add(-time.Hour)))
		w.change(parameter("")).settle().did(want)
		w.isComplete()
	}
}

// No failover timer runs while a Cluster wakes up.
func TestAChangeRepairsAClusterThatCannotWakeUp(t *testing.T) {
	w := newWorld(t, 2, parameter(failsAtStart))
	w.Cluster.Status.Conditions = []metav1.Condition{{Type: api.ConditionHibernated, Status: metav1.ConditionFalse, Reason: api.ReasonWaking}}
	w.change(parameter("")).until(1).i(2).Report.MySQL.Replication.Connected = false
	w.settle().did("restart c1-2, restart c1-1")
	w.isComplete()
}

func TestAPrimaryThatHasJustFailedIsLeftToTheFailover(t *testing.T) {
	w := newWorld(t, 3)
	w.crash(w.i(1))
	w.Cluster.Status.PrimaryFailingSince = new(metav1.NewMicroTime(w.Now))
	if r := w.change(env("b")).decide().Status; len(r.Instances) > 0 {
		t.Errorf("listed %v", r.Instances)
	}
}

func TestUnresponsiveManagerGetsANewPod(t *testing.T) {
	w := newWorld(t, 2).change(parameter("max_connections"))
	if d := w.decide(); d.Status.Step.Recreate || d.Recheck != reloadTimeout {
		t.Fatalf("step %+v, recheck %s", d.Status.Step, d.Recheck)
	}
	if w.Now = w.Now.Add(reloadTimeout); !w.decide().Status.Step.Recreate {
		t.Error("it is still waiting")
	}
}
