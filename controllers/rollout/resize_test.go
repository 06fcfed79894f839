package rollout

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/objects"
	"cnmsql.co/operator/internal/protocol"
)

const restartedInTurn = "restart c1-2, restart c1-3, switchover c1-2, restart c1-1"

func memory(limit string) func(*api.ClusterSpec) {
	return func(s *api.ClusterSpec) {
		s.Resources.Requests = corev1.ResourceList{corev1.ResourceMemory: resource.MustParse("1Gi")}
		s.Resources.Limits = corev1.ResourceList{corev1.ResourceMemory: resource.MustParse(limit)}
	}
}

// resizes configures the model of the kubelets and of the managers' part in a resize.
type resizes struct {
	// refusal is the kubelets' answer to every resize; empty if they apply it.
	refusal string
	// slow, if set, decides whether a kubelet or a manager skips a tick.
	slow func() bool
	// answered has the last request that each manager applied.
	answered map[string]string
}

func newSize(from *api.Cluster) *PodSize {
	size := objects.Size(from)
	return &PodSize{Shape: objects.ShapeOf(from), Spec: size, Actual: size, Reserved: size.Requests}
}

// resize runs the kubelet and the manager of an instance, and checks that the server fits its Pod.
func (w *world) resize(i *Instance) {
	if r := w.last.Resize; r != nil && r.Apply && r.Instance == i.Name {
		i.Size.Spec = r.Size
	}
	acts := func() bool { return w.resizes.slow == nil || !w.resizes.slow() }
	switch size := i.Size; {
	case size.AsksFor(size.Actual):
		size.Unfinished, size.Infeasible = "", false
	case w.resizes.refusal != "":
		size.Unfinished, size.Infeasible = w.resizes.refusal, w.resizes.refusal == corev1.PodReasonInfeasible
	case acts():
		size.Actual = size.Spec
		w.log = append(w.log, "pod "+i.Name)
	}
	if r := w.status(); r != nil && r.Step != nil && r.Step.Instance == i.Name && r.Step.Resize != nil && acts() {
		w.answerResize(i, r.Step.Resize.ID)
	}
	needs := w.running[i.Name].Spec.Resources.Limits.Memory()
	if needs.Cmp(*i.Size.Actual.Limits.Memory()) > 0 || needs.Cmp(*i.Size.Spec.Limits.Memory()) > 0 {
		w.t.Fatalf("%s is sized for %s in the Pod %+v, after %q", i.Name, needs, i.Size, w.log)
	}
}

func (w *world) answerResize(i *Instance, id string) {
	want := w.Cluster.ForInstance(i.Name).DeepCopy()
	i.Report.Server.Reload = &protocol.Reload{Revision: want.Revision(), Resize: id, Outcome: protocol.ReloadApplied}
	if want.Spec.MySQL.Parameters[static] != "" {
		i.Report.Server.Reload.Outcome = protocol.ReloadNeedsRestart
	} else if w.resizes.answered[i.Name] != id {
		w.running[i.Name], w.resizes.answered[i.Name] = want, id
		w.log = append(w.log, "server "+i.Name)
	}
}

func (w *world) isResized() {
	w.t.Helper()
	w.isComplete()
	for _, i := range w.Instances {
		if !i.Size.Has(objects.Size(w.Cluster)) {
			w.t.Errorf("%s has %+v", i.Name, i.Size)
		}
	}
}

func TestThePodGrowsFirstAndShrinksLast(t *testing.T) {
	for name, kind := range map[string]func(*api.ClusterSpec){
		"unsupervised": strategy(api.UpdateUnsupervised), "supervised": strategy(api.UpdateSupervised),
		"group":            func(s *api.ClusterSpec) { s.Replication.Mode = api.ReplicationGroup },
		"outside a window": saturdays,
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t, 3, memory("2Gi"), kind)
			w.change(memory("4Gi"), parameter("wait_timeout")).settle().isResized()
			w.did("pod c1-2, server c1-2, pod c1-3, server c1-3, pod c1-1, server c1-1")
			w.log = nil
			w.change(memory("1Gi")).settle().isResized()
			w.did("server c1-2, pod c1-2, server c1-3, pod c1-3, server c1-1, pod c1-1")
		})
	}
}

func TestAResizeFallsBackToRestartsAndSaysWhy(t *testing.T) {
	set := func(key, value string) func(*world) {
		return func(w *world) { w.Cluster.Spec.MySQL.Parameters = map[string]string{key: value} }
	}
	for name, c := range map[string]struct {
		reason string
		cause  func(*world)
	}{
		"infeasible":       {api.ReasonResizeNotApplied, func(w *world) { w.change(memory("8Gi")).resizes.refusal = corev1.PodReasonInfeasible }},
		"deferred":         {api.ReasonResizeNotApplied, func(w *world) { w.change(memory("8Gi")).resizes.refusal = corev1.PodReasonDeferred }},
		"rejected":         {api.ReasonResizeRejected, func(w *world) { w.ResizeRefused = "forbidden" }},
		"static parameter": {api.ReasonResizeNeedsRestart, set(static, "2")},
		"dedicated server": {api.ReasonResizeUnsupported, set("innodb_dedicated_server", "ON")},
		"pool too large":   {api.ReasonResizeUnsupported, set("innodb_buffer_pool_size", "2G")},
		"limit removed":    {api.ReasonResizeUnsupported, func(w *world) { w.Cluster.Spec.Resources.Limits = nil }},
		"lower request": {api.ReasonResizeUnsupported, func(w *world) {
			w.Cluster.Spec.Resources.Requests[corev1.ResourceMemory] = resource.MustParse("512Mi")
		}},
		"Pods without their shape": {api.ReasonResizeUnsupported, func(w *world) {
			for _, i := range w.Instances {
				i.Size.Shape = ""
			}
		}},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t, 3, memory("4Gi")).change(memory("2Gi"))
			c.cause(w)
			if got := w.until(1).status().NotResized; len(got) == 0 || got[0].Reason != c.reason || !slices.Contains(w.events, api.EventResizeFallback) {
				t.Errorf("notResized %+v, events %q", got, w.events)
			}
			w.settle().isResized()
			w.did(restartedInTurn)
		})
	}
}

func TestAnotherChangeOfThePodIsNoResize(t *testing.T) {
	w := newWorld(t, 3, memory("2Gi")).change(memory("4Gi"), env("a")).settle()
	w.did(restartedInTurn)
	if slices.Contains(w.events, api.EventResizeFallback) {
		t.Errorf("events %q", w.events)
	}
}

func TestTheManualStrategyResizesNothing(t *testing.T) {
	newWorld(t, 3, memory("2Gi"), strategy(api.UpdateManual)).change(memory("4Gi")).settle().did("")
}

func TestTheFallbackWaitsForAWindow(t *testing.T) {
	w := newWorld(t, 3, memory("2Gi"), saturdays)
	w.resizes.refusal = corev1.PodReasonDeferred
	w.change(memory("4Gi")).settle().is(api.RolloutWaiting, api.ReasonWaitingForWindow, corev1.PodReasonDeferred)
	w.did("")
}

func TestASizeThatFitsNoNodeBlocksUntilItIsReverted(t *testing.T) {
	w := newWorld(t, 3, memory("2Gi"))
	stable := w.Cluster.DeepCopy()
	w.resizes.refusal = corev1.PodReasonInfeasible
	w.change(memory("1Ti")).tick()
	w.Obstacle = &Obstacle{api.ReasonPodUnschedulable, "no node has 1Ti"}
	w.settle().is(api.RolloutBlocked, api.ReasonPodUnschedulable, "1Ti")
	if !slices.Equal(w.last.Replaced, []string{"c1-2"}) || !w.i(2).Size.Has(objects.Size(stable)) || w.Cluster.ForInstance("c1-2").Revision() != stable.Revision() {
		t.Errorf("checked %q; c1-2 has %+v; status %+v", w.last.Replaced, w.i(2).Size, w.status())
	}
	w.Obstacle = nil
	w.change(memory("2Gi")).settle().isResized()
	w.did("server c1-2")
}

func TestACrashAfterAResizeRestoresTheSize(t *testing.T) {
	w := newWorld(t, 3, memory("4Gi")).change(memory("2Gi")).until(2)
	w.i(2).Restarts++
	w.settle().is(api.RolloutHalted, api.ReasonServerDoesNotStart, "c1-2")
	w.did("server c1-2, pod c1-2, pod c1-2, server c1-2")
}

func TestChangesAndFailoversDuringAResizeRestartNothing(t *testing.T) {
	for seed := range uint64(20) {
		random := rand.New(rand.NewPCG(seed, 0))
		w := newWorld(t, 3, memory("2Gi"), func(s *api.ClusterSpec) { s.MinReadySeconds = new(int32(0)) })
		w.resizes.slow = func() bool { return random.IntN(3) == 0 }
		for range 60 {
			if n := random.IntN(20); n < 3 {
				w.change(memory(fmt.Sprint(n+1, "Gi")))
			} else if n == 3 {
				w.promote(w.i(1 + random.IntN(3)).Name)
			}
			w.tick()
		}
		if w.settle().isResized(); w.pods != 3 {
			t.Fatalf("seed %d: %q", seed, w.log)
		}
	}
}

func TestADivergedReplicaDoesNotMakeAResizeWaitForAWindow(t *testing.T) {
	w := newWorld(t, 3, memory("2Gi"), saturdays)
	w.Cluster.Status.DivergedInstances, w.i(3).Pod.Ready = []string{"c1-3"}, false
	w.change(memory("4Gi")).settle().isResized()
	w.did("restart c1-3, pod c1-2, server c1-2, pod c1-1, server c1-1")
}

func TestAResizeContinuesInPlaceOnceTheQuotaIsRaised(t *testing.T) {
	w := newWorld(t, 1, memory("2Gi"))
	w.ResizeRefused = "exceeded quota"
	w.change(memory("4Gi")).tick()
	w.PodRefused = w.ResizeRefused
	w.settle().is(api.RolloutBlocked, api.ReasonPodRefused, "")
	w.ResizeRefused, w.PodRefused = "", ""
	w.settle().isResized()
	w.did("pod c1-1, server c1-1")
}

func TestAChangedPoolSizeGetsTheTimeOfAResize(t *testing.T) {
	w := newWorld(t, 1).change(parameter("innodb_buffer_pool_size"))
	w.i(1).Report.Server.Reload = &protocol.Reload{Revision: w.Cluster.Revision(), Outcome: protocol.ReloadPending}
	began := w.decide().Status.Step.StartedAt
	if w.at(began.Add(2*reloadTimeout)).decide().Status.Step.Recreate || !w.at(began.Add(serverTimeout)).decide().Status.Step.Recreate {
		t.Errorf("after %s: %+v", w.Now.Sub(began.Time), w.status().Step)
	}
}
