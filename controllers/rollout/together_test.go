package rollout

import (
	"slices"
	"testing"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	api "cnmsql.co/operator/api/v1alpha1"
)

const allRestart = "stop c1-1, stop c1-2, stop c1-3, start all"

func byRecreate(s *api.ClusterSpec) { s.PrimaryUpdateMethod = api.UpdateByRecreate }

// hibernateForRollout models the topology, with one Pod stopping in a tick. It reports whether the Cluster hibernates.
func (w *world) hibernateForRollout() bool {
	conditions := &w.Cluster.Status.Conditions
	if w.Cluster.RestartsAll() {
		meta.SetStatusCondition(conditions, metav1.Condition{
			Type: api.ConditionHibernated, Status: metav1.ConditionTrue, Reason: api.ReasonRollingOut, LastTransitionTime: metav1.NewTime(w.Now),
		})
		if at := slices.IndexFunc(w.Instances, func(i Instance) bool { return i.Pod != nil && !i.Stopping() }); at >= 0 && !w.i(1).Stopping() {
			i := &w.Instances[at]
			i.Pod, i.Report, i.Revision = nil, nil, ""
			w.log = append(w.log, "stop "+i.Name)
		}
		return true
	}
	if c := meta.FindStatusCondition(*conditions, api.ConditionHibernated); c != nil && c.Reason == api.ReasonRollingOut {
		meta.RemoveStatusCondition(conditions, api.ConditionHibernated)
		w.log = append(w.log, "start all")
		for n := range w.Instances {
			if i := &w.Instances[n]; i.Pod == nil {
				w.createPod(i)
			}
		}
	}
	return false
}

func (w *world) allRun(revision string) {
	w.t.Helper()
	for _, i := range w.Instances {
		if i.Revision != revision || !i.Running() {
			w.t.Errorf("%s has revision %s, want %s; running: %t", i.Name, i.Revision, revision, i.Running())
		}
	}
}

func TestRecreateRestartsAllInstancesOnce(t *testing.T) {
	for name, tc := range map[string]struct {
		change func(*api.ClusterSpec)
		did    string
	}{
		"a Pod field":         {env("b"), allRestart},
		"a patch release":     {image("mysql:8.4.3"), allRestart},
		"a static parameter":  {parameter(static), allRestart},
		"a dynamic parameter": {parameter("wait_timeout"), ""},
		"a new series":        {image("mysql:9.7.0"), wholeRollout},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t, 3, byRecreate).change(tc.change).settle()
			w.did(tc.did)
			w.isComplete()
		})
	}
}

func TestRecreateStopsNothingWhileARolloutMustWait(t *testing.T) {
	for name, tc := range map[string]struct {
		hold, release func(*world)
		state         api.RolloutState
		reason        string
	}{
		"a refused Pod": {func(w *world) { w.PodRefused = "quota" }, func(w *world) { w.PodRefused = "" }, api.RolloutBlocked, api.ReasonPodRefused},
		"a window":      {func(w *world) { w.change(saturdays) }, func(w *world) { w.at(windowOpens) }, api.RolloutWaiting, api.ReasonWaitingForWindow},
		"an order that outlasts its window": {
			func(w *world) { w.change(saturdays).at(windowOpens).decide(); w.at(windowCloses) },
			func(w *world) { w.at(windowOpens.AddDate(0, 0, 7)) }, api.RolloutWaiting, api.ReasonWaitingForWindow,
		},
		"a fence": {
			func(w *world) { w.Cluster.Status.FencedInstances = []string{"c1-3"} },
			func(w *world) { w.Cluster.Status.FencedInstances = nil }, api.RolloutPaused, api.ReasonFenced,
		},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t, 3, byRecreate).change(env("b"))
			tc.hold(w)
			w.settle().is(tc.state, tc.reason, "")
			w.did("")
			tc.release(w)
			w.settle().did(allRestart)
			w.isComplete()
		})
	}
}

func TestRecreateLeavesASupervisedPrimaryToTheUser(t *testing.T) {
	w := newWorld(t, 3, byRecreate, strategy(api.UpdateSupervised)).change(env("b")).settle()
	w.is(api.RolloutWaitingForUser, api.ReasonWaitingForUser, "")
	w.did("restart c1-2, restart c1-3")
}

func TestAnotherMethodWithdrawsTheOrderToRestartAll(t *testing.T) {
	w := newWorld(t, 3, byRecreate).change(env("b"))
	if w.decide(); !w.Cluster.RestartsAll() {
		t.Fatalf("no order: %+v", w.status())
	}
	w.change(func(s *api.ClusterSpec) { s.PrimaryUpdateMethod = api.UpdateBySwitchover }).settle().did(wholeRollout)
}

func TestRecreateReturnsAllInstancesAfterABadSpec(t *testing.T) {
	w := newWorld(t, 3, byRecreate)
	stable := w.Cluster.Revision()
	w.change(parameter(failsAtStart)).settle().is(api.RolloutHalted, api.ReasonServerDoesNotStart, "all instances are returned")
	w.allRun(stable)
	w.change(parameter("")).settle().isComplete()
	w.did(allRestart + ", " + allRestart)
}

func TestABadSpecCanBeCorrectedAtAnyPointOfARecreate(t *testing.T) {
	for entries := 1; entries <= 8; entries++ {
		for _, corrected := range []string{"", static} {
			w := newWorld(t, 3, byRecreate).change(parameter(failsAtStart)).until(entries)
			w.change(parameter(corrected)).settle().isComplete()
			w.allRun(w.Cluster.Revision())
			if w.Cluster.Status.CurrentPrimary != "c1-1" {
				t.Errorf("the primary has moved: %q", w.log)
			}
		}
	}
}

func TestRecreateProvesEveryInstance(t *testing.T) {
	w := newWorld(t, 3, byRecreate).change(env("b")).until(4)
	w.i(3).Pod.Ready = false
	w.settle().is(api.RolloutProgressing, api.ReasonRollingOut, "c1-3")
	// The primary serves by now, so only the failed replica returns.
	w.crash(w.i(3))
	w.settle().is(api.RolloutHalted, api.ReasonServerDoesNotStart, "c1-3 is returned")
	w.did(allRestart + ", restart c1-3")
}

func TestALostNodeDoesNotKeepAllInstancesStopped(t *testing.T) {
	for lost, did := range map[int]string{1: "start all", 3: "stop c1-1, stop c1-2, start all"} {
		w := newWorld(t, 3, byRecreate).change(env("b"))
		w.decide()
		w.i(lost).Pod.Terminating, w.i(lost).Report = true, nil
		w.hibernateForRollout()
		begun := w.Now
		w.until(lost).did(did)
		if waited := w.Now.Sub(begun) >= stopTimeout; waited != (lost == 1) {
			t.Errorf("waited %s for c1-%d", w.Now.Sub(begun), lost)
		}
	}
}

func TestALostPrimaryDoesNotLeaveTheReplicasWithABadSpec(t *testing.T) {
	w := newWorld(t, 3, byRecreate)
	stable := w.Cluster.Revision()
	w.change(parameter(failsAtStart)).until(4).decide()
	w.i(1).Pod.Terminating, w.i(1).Report = true, nil
	w.settle().is(api.RolloutHalted, api.ReasonServerDoesNotStart, "all instances are returned")
	for _, i := range w.Instances[1:] {
		if i.Revision != stable || !i.Running() {
			t.Errorf("%s has %s, want %s running", i.Name, i.Revision, stable)
		}
	}
}

func TestACorrectionReachesAPrimaryThatFailsWhileAllRestart(t *testing.T) {
	for reason, want := range map[string]string{api.ReasonWaking: "c1-1", "": "c1-2"} {
		w := newWorld(t, 3, byRecreate).change(parameter(failsAtStart)).until(4)
		w.Cluster.Status.Conditions = []metav1.Condition{{Type: api.ConditionHibernated, Status: metav1.ConditionFalse, Reason: reason}}
		if s := w.change(parameter(static)).decide().Status.Step; s == nil || s.Instance != want {
			t.Errorf("with the reason %q, the step is %+v, want one of %s", reason, s, want)
		}
	}
}

func TestACorrectionReachesTheAckersThatThePrimaryWaitsFor(t *testing.T) {
	w := newWorld(t, 3, byRecreate).change(parameter(failsAtStart)).until(4)
	w.Cluster.Status.Conditions = []metav1.Condition{{Type: api.ConditionHibernated, Status: metav1.ConditionFalse, Reason: api.ReasonWaking}}
	w.change(parameter(static)).until(5).awaitAcker()
	w.settle().did(allRestart + ", restart c1-1, restart c1-2, restart c1-3")
}
