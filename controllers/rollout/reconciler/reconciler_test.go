package reconciler

import (
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/tools/events"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/objects"
	"cnmsql.co/operator/controllers/testing/fakeapi"
	"cnmsql.co/operator/internal/pod/podlayout"
	"cnmsql.co/operator/internal/protocol"
)

var (
	key      = types.NamespacedName{Namespace: "shop", Name: "c1"}
	trialKey = types.NamespacedName{Namespace: "shop", Name: "c1-trial"}
	denied   = apierrors.NewForbidden(corev1.Resource("pods"), "pod", errors.New("violates the policy"))
)

// world is a Cluster of one running instance.
type world struct {
	*fakeapi.Server
	t      *testing.T
	r      *reconciler
	events *events.FakeRecorder
}

// Report implements Instances.
func (*world) Report(types.NamespacedName, string) (protocol.Report, time.Duration, bool) {
	return protocol.Report{
		PodUID: "pod-1", Server: protocol.Server{State: protocol.ServerRunning, Version: "9.7.0"},
		Role: protocol.Role{Generation: 1}, MySQL: &protocol.MySQL{},
	}, 0, true
}

func newWorld(t *testing.T, strategy api.PrimaryUpdateStrategy, changePod func(*corev1.Pod)) *world {
	t.Helper()
	c := &api.Cluster{ObjectMeta: metav1.ObjectMeta{Namespace: key.Namespace, Name: key.Name, UID: "uid", Generation: 1}}
	c.Spec = api.ClusterSpec{Instances: 1, ImageName: "mysql:9.7.0", PrimaryUpdateStrategy: strategy}
	c.Spec.Storage.Size = resource.MustParse("1Gi")
	c.Status = api.ClusterStatus{CurrentPrimary: "c1-1", CurrentPrimaryGeneration: 1, InstanceNames: []string{"c1-1"}, ServerVersion: "9.7.0"}
	defaulted := c.DeepCopy()
	defaulted.Default()
	pod := objects.Pod(defaulted, "c1-1", objects.Options{})
	pod.UID = "pod-1"
	if changePod != nil {
		changePod(pod)
	}
	w := &world{Server: fakeapi.New(t, c, pod), t: t, events: events.NewFakeRecorder(20)}
	if err := fake.AddIndex(w.Live, &api.Backup{}, indexBackups, clusterOfBackup); err != nil {
		t.Fatal(err)
	}
	w.r = &reconciler{client: w.Server, live: w.Live, events: w.events, instances: w, backups: true, now: time.Now}
	return w
}

func (w *world) must(err error) {
	w.t.Helper()
	if err != nil {
		w.t.Fatal(err)
	}
}

func (w *world) cluster() *api.Cluster {
	c := &api.Cluster{}
	w.must(w.Live.Get(w.t.Context(), key, c))
	return c
}

func (w *world) setImage(image string) {
	c := w.cluster()
	c.Spec.ImageName = image
	c.Generation++
	w.must(w.Live.Update(w.t.Context(), c))
}

// settle reconciles until nothing is written.
func (w *world) settle() (writes []string) {
	w.t.Helper()
	for range 10 {
		_, err := w.r.Reconcile(w.t.Context(), ctrl.Request{NamespacedName: key})
		w.must(err)
		now := w.Taken()
		if writes = append(writes, now...); len(now) == 0 {
			return writes
		}
	}
	w.t.Fatalf("it does not come to rest: %v", writes)
	return nil
}

// trial returns nil if there is no trial Pod.
func (w *world) trial() *corev1.Pod {
	pod := &corev1.Pod{}
	err := w.Live.Get(w.t.Context(), trialKey, pod)
	if w.must(client.IgnoreNotFound(err)); err != nil {
		return nil
	}
	return pod
}

func (w *world) finishTrial(result string) {
	pod := w.trial()
	pod.Status.ContainerStatuses = []corev1.ContainerStatus{{
		Name: podlayout.ContainerMySQL, State: corev1.ContainerState{Terminated: &corev1.ContainerStateTerminated{Message: result}},
	}}
	w.must(w.Live.Status().Update(w.t.Context(), pod))
}

func (w *world) is(state api.RolloutState, reason string, hasTrial bool) {
	w.t.Helper()
	if r := w.cluster().Status.Rollout; r.State != state || r.Reason != reason || (w.trial() != nil) != hasTrial {
		w.t.Fatalf("%s, %s (%s), trial Pod: %t; want %s, %s, %t", r.State, r.Reason, r.Message, w.trial() != nil, state, reason, hasTrial)
	}
}

func unannotated(pod *corev1.Pod) { delete(pod.Annotations, api.AnnotationRevision) }

func TestAClusterWithoutAStrategyIsNotWrittenTo(t *testing.T) {
	if writes := newWorld(t, "", unannotated).settle(); len(writes) > 0 {
		t.Errorf("writes %v", writes)
	}
}

func TestOptingInAnnotatesThePodAndConverges(t *testing.T) {
	w := newWorld(t, api.UpdateUnsupervised, unannotated)
	if writes := w.settle(); len(writes) != 2 {
		t.Errorf("writes %v, want the status and the Pod", writes)
	}
	pod := &corev1.Pod{}
	w.must(w.Live.Get(t.Context(), types.NamespacedName{Namespace: key.Namespace, Name: "c1-1"}, pod))
	if c := w.cluster(); pod.Annotations[api.AnnotationRevision] != c.Revision() || c.Status.Rollout.Stable != c.RevisionInputs() || w.Tried > 0 {
		t.Errorf("annotations %v, status %+v, %d dry runs", pod.Annotations, c.Status.Rollout, w.Tried)
	}
}

func TestAChangeJustAfterTheFirstPromotionIsCheckedFirst(t *testing.T) {
	w := newWorld(t, api.UpdateUnsupervised, nil)
	c := w.cluster()
	promoted := metav1.NewMicroTime(time.Now().Truncate(time.Second))
	c.Status.CurrentPrimaryTimestamp, w.r.now = &promoted, func() time.Time { return promoted.Time }
	w.must(w.Live.Status().Update(t.Context(), c))
	w.settle()
	w.setImage("mysql:no-such-tag")
	if writes := w.settle(); len(writes) > 0 {
		t.Errorf("writes %v during a change of primary", writes)
	}
	if image := w.cluster().ForInstance("c1-1").Spec.ImageName; image != c.Spec.ImageName {
		t.Errorf("a new Pod would get the unchecked image %s", image)
	}
}

func TestTheTrialPodExistsOnlyWhileItIsNeeded(t *testing.T) {
	for name, tc := range map[string]struct {
		then   func(*world)
		state  api.RolloutState
		reason string
	}{
		"it passes":            {func(w *world) { w.finishTrial(`{"version":"9.7.1"}`) }, api.RolloutProgressing, api.ReasonRollingOut},
		"it fails":             {func(w *world) { w.finishTrial(`{"error":"no server"}`) }, api.RolloutHalted, api.ReasonTrialFailed},
		"the spec is reverted": {func(w *world) { w.setImage("mysql:9.7.0") }, api.RolloutComplete, ""},
		"the instance's Pod is rejected": {func(w *world) {
			w.finishTrial(`{"version":"9.7.1"}`)
			w.DryRun = denied
		}, api.RolloutBlocked, api.ReasonPodRefused},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t, api.UpdateUnsupervised, nil)
			w.settle()
			w.setImage("mysql:9.7.1")
			w.settle()
			w.is(api.RolloutChecking, api.ReasonRollingOut, true)
			tc.then(w)
			w.settle()
			w.is(tc.state, tc.reason, false)
		})
	}
}

func TestAnotherImageReplacesTheTrial(t *testing.T) {
	w := newWorld(t, api.UpdateUnsupervised, nil)
	w.setImage("mysql:9.7.1")
	w.settle()
	w.finishTrial(`{"version":"9.7.1"}`)
	w.setImage("mysql:9.7.2")
	w.settle()
	w.is(api.RolloutChecking, api.ReasonRollingOut, true)
	if got := objects.ServerImage(w.trial()); got != "mysql:9.7.2" {
		t.Errorf("the trial has %s", got)
	}
}

func TestARejectedTrialPodBlocksUntilItIsAccepted(t *testing.T) {
	w := newWorld(t, api.UpdateUnsupervised, nil)
	w.setImage("mysql:9.7.1")
	w.Fail(trialKey.Name, denied)
	for range 3 {
		result, err := w.r.Reconcile(t.Context(), ctrl.Request{NamespacedName: key})
		if err != nil || result.RequeueAfter == 0 {
			t.Fatalf("%+v, %v", result, err)
		}
	}
	w.is(api.RolloutBlocked, api.ReasonPodRefused, false)
	if n := len(w.events.Events); n != 1 || !strings.Contains(<-w.events.Events, "violates the policy") {
		t.Errorf("%d events, or not the cause", n)
	}
	if !rolloutState.DeleteLabelValues(key.Namespace, key.Name, "Blocked") || rolloutState.DeleteLabelValues(key.Namespace, key.Name, "Checking") {
		t.Error("the metric does not show Blocked alone")
	}
	w.Fail(trialKey.Name, nil)
	w.settle()
	w.is(api.RolloutChecking, api.ReasonRollingOut, true)
}

func TestAForeignPodWithTheTrialsNameIsLeftAlone(t *testing.T) {
	w := newWorld(t, api.UpdateUnsupervised, nil)
	w.must(w.Live.Create(t.Context(), &corev1.Pod{ObjectMeta: metav1.ObjectMeta{Namespace: trialKey.Namespace, Name: trialKey.Name}}))
	w.setImage("mysql:9.7.1")
	if writes := w.settle(); slices.ContainsFunc(writes, func(s string) bool { return strings.Contains(s, trialKey.Name) }) {
		t.Errorf("writes %v", writes)
	}
	w.is(api.RolloutBlocked, api.ReasonForeignObject, true)
}
