package volumes

import (
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/tools/events"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/testing/fakeapi"
	"cnmsql.co/operator/controllers/volumes/claims"
	"cnmsql.co/operator/internal/protocol"
)

type bench struct {
	*fakeapi.Server
	t     *testing.T
	r     *reconciler
	now   time.Time
	usage map[string][]protocol.Volume
}

func (b *bench) Report(_ types.NamespacedName, instance string) (protocol.Report, time.Duration, bool) {
	return protocol.Report{Volumes: b.usage[instance]}, 0, true
}

func newBench(t *testing.T, f *facts) *bench {
	t.Helper()
	existing := []client.Object{f.cluster, &f.secrets[0], &f.secrets[1], &f.pods[0], &f.pods[1]}
	for i := range f.claims {
		existing = append(existing, &f.claims[i])
	}
	b := &bench{Server: fakeapi.New(t, existing...), t: t, now: start, usage: f.usage}
	b.r = &reconciler{
		client: b.Server, live: b.Live, events: &events.FakeRecorder{}, instances: b, now: func() time.Time { return b.now },
	}
	return b
}

func (b *bench) pass() error {
	_, err := b.r.Reconcile(b.t.Context(), ctrl.Request{NamespacedName: client.ObjectKey{Namespace: "shop", Name: "c1"}})
	return err
}

// settle reconciles until a pass writes nothing, and returns the number of patches.
func (b *bench) settle() (patches int) {
	b.t.Helper()
	b.Taken()
	for range 5 {
		b.must(b.pass())
		writes := b.Taken()
		if len(writes) == 0 {
			return patches
		}
		patches += strings.Count(strings.Join(writes, "\n"), "patch ")
	}
	b.t.Fatal("the reconciler keeps writing")
	return 0
}

func (b *bench) must(err error) {
	b.t.Helper()
	if err != nil {
		b.t.Fatal(err)
	}
}

func get[T client.Object](b *bench, name string, into T) T {
	b.t.Helper()
	b.must(b.Live.Get(b.t.Context(), client.ObjectKey{Namespace: "shop", Name: name}, into))
	return into
}

func (b *bench) claim(name string) *corev1.PersistentVolumeClaim {
	return get(b, name, &corev1.PersistentVolumeClaim{})
}

func (b *bench) edit(change func(*api.ClusterSpec)) {
	c := get(b, "c1", &api.Cluster{})
	change(&c.Spec)
	c.Generation++
	b.must(b.Update(b.t.Context(), c))
}

// finish plays the storage driver.
func (b *bench) finish(names ...string) {
	for _, name := range names {
		claim := b.claim(name)
		claim.Status.Capacity, claim.Status.Conditions = claim.Spec.Resources.Requests, nil
		b.must(b.Status().Update(b.t.Context(), claim))
	}
}

func (b *bench) shows(reason string, resizing ...string) {
	b.t.Helper()
	s := get(b, "c1", &api.Cluster{}).Status
	if c := meta.FindStatusCondition(s.Conditions, api.ConditionVolumesReady); c == nil || c.Reason != reason || !slices.Equal(s.ResizingPVC, resizing) {
		b.t.Fatalf("condition %+v, resizing %v; want %s, %v", c, s.ResizingPVC, reason, resizing)
	}
}

func TestAFullVolumeGrowsOnceAndTheSpecStays(t *testing.T) {
	b := newBench(t, converged().used("99Gi", "8Gi", 90))
	if n := b.settle(); n != 2 {
		t.Errorf("%d patches", n)
	}
	b.shows(api.ReasonResizing, "c1-1", "c1-2")
	b.finish("c1-1", "c1-2")
	if n := b.settle(); n != 0 {
		t.Errorf("%d patches after the expansion", n)
	}
	b.usage["c1-1"] = converged().used("99Gi", "10Gi", 72).usage["c1-1"]
	b.settle()
	b.shows(api.ReasonReconciled)
	if c := get(b, "c1", &api.Cluster{}); c.Spec.Storage.Size.String() != "8Gi" || c.Status.GrownStorage.Size.String() != "10Gi" {
		t.Errorf("size %s, grown %+v", &c.Spec.Storage.Size, c.Status.GrownStorage)
	}
}

// The PVC shows its new capacity a moment before the instance reports the larger file system.
func TestReportFromBeforeAnExpansionIsNotJudged(t *testing.T) {
	for _, maxSize := range []string{"9Gi", "99Gi"} {
		b := newBench(t, converged().sized("9Gi", "8Gi", "c1-1", "c1-2").used(maxSize, "8Gi", 85))
		b.settle()
		b.finish("c1-1", "c1-2")
		if n := b.settle(); n != 0 {
			t.Errorf("maxSize %s: %d patches", maxSize, n)
		}
		b.shows(api.ReasonResizing, "c1-1")
		b.usage["c1-1"], b.now = converged().used(maxSize, "9Gi", 81).usage["c1-1"], b.now.Add(measuredWithin)
		b.settle()
		if maxSize == "9Gi" {
			b.shows(api.ReasonMaxSizeReached)
		} else {
			b.shows(api.ReasonResizing, "c1-1", "c1-2")
		}
	}
}

// A storage class without expansion leads to a condition, not to a loop.
func TestARefusedExpansionIsRetriedAfterGrowingPauses(t *testing.T) {
	b := newBench(t, converged())
	b.Fail("c1-2", apierrors.NewForbidden(corev1.Resource("persistentvolumeclaims"), "c1-2", errors.New("the class does not support resize")))
	b.edit(func(s *api.ClusterSpec) { s.Storage.Size = *quantity("9Gi") })
	for _, step := range []struct {
		after   time.Duration
		patches int
	}{{0, 2}, {59 * time.Second, 0}, {time.Second, 1}, {time.Minute, 0}, {time.Minute, 1}} {
		b.now = b.now.Add(step.after)
		if n := b.settle(); n != step.patches {
			t.Errorf("after %s: %d patches, want %d", b.now.Sub(start), n, step.patches)
		}
		b.shows(api.ReasonResizeRefused, "c1-1")
	}
	b.Fail("c1-2", nil)
	b.edit(func(s *api.ClusterSpec) { s.Description = "any change ends the pause" })
	b.settle()
	b.shows(api.ReasonResizing, "c1-1", "c1-2")
}

func TestAnOfflineExpansionStopsEachPodOnce(t *testing.T) {
	b := newBench(t, converged())
	b.edit(func(s *api.ClusterSpec) { s.Storage.Size, s.Storage.ResizeInUseVolumes = *quantity("9Gi"), new(false) })
	b.settle()
	pod := get(b, "c1-2", &corev1.Pod{})
	if !claims.StopsPod(b.claim("c1-2"), pod) || claims.StopsPod(b.claim("c1-2-binlog"), pod) {
		t.Fatalf("annotations %v", b.claim("c1-2").Annotations)
	}
	b.must(b.Delete(t.Context(), pod))
	b.settle()
	b.now = b.now.Add(claims.OfflineTimeout - time.Second)
	b.settle()
	b.shows(api.ReasonResizing, "c1-1", "c1-2")
	b.now, pod.UID, pod.ResourceVersion = b.now.Add(time.Second), "another", ""
	b.must(b.Create(t.Context(), pod))
	b.settle()
	b.shows(api.ReasonResizeFailed, "c1-1", "c1-2")
	if claims.StopsPod(b.claim("c1-2"), pod) {
		t.Error("the new Pod is stopped too")
	}
	b.finish("c1-1", "c1-2")
	b.settle()
	b.shows(api.ReasonReconciled)
	if a, other := b.claim("c1-1").Annotations, b.claim("c1-2").Annotations; a[api.AnnotationResizePod]+other[api.AnnotationResizeStopped] != "" {
		t.Errorf("annotations %v, %v", a, other)
	}
}

func TestRetentionIsSwitchedOnAndOff(t *testing.T) {
	b := newBench(t, converged())
	for _, retention := range []api.VolumeRetention{"", api.VolumesRetain, api.VolumesDelete} {
		b.edit(func(s *api.ClusterSpec) { s.VolumeRetention = retention })
		b.settle()
		b.shows(api.ReasonReconciled)
		c, retained := get(b, "c1", &api.Cluster{}), retention == api.VolumesRetain
		for _, o := range []client.Object{b.claim("c1-1"), b.claim("c1-2-binlog"), get(b, "c1-app", &corev1.Secret{})} {
			if metav1.IsControlledBy(o, c) == retained || (o.GetAnnotations()[api.AnnotationClusterUID] == string(c.UID)) != retained {
				t.Errorf("%q: %s has the owners %v and the annotations %v", retention, o.GetName(), o.GetOwnerReferences(), o.GetAnnotations())
			}
		}
		if record := b.claim("c1-2").Annotations[api.AnnotationClusterRecord]; strings.Contains(record, `"primary":"c1-1"`) != retained {
			t.Errorf("%q: record %q", retention, record)
		}
	}
}

func TestRetentionThatCannotBeAppliedIsReported(t *testing.T) {
	b := newBench(t, converged())
	b.Fail("c1-2", apierrors.NewForbidden(corev1.Resource("persistentvolumeclaims"), "c1-2", errors.New("no patch permission")))
	b.edit(func(s *api.ClusterSpec) { s.VolumeRetention = api.VolumesRetain })
	if b.pass() == nil {
		t.Error("the pass succeeded")
	}
	b.shows(api.ReasonApplyFailed)
}

func TestAnOutdatedCacheAddsNoOwner(t *testing.T) {
	f := converged()
	f.claims[0].OwnerReferences, f.claims[0].Annotations[api.AnnotationClusterUID] = nil, string(f.cluster.UID)
	b := newBench(t, f)
	present := f.cluster.DeepCopy()
	present.Generation, present.Spec.VolumeRetention = 2, api.VolumesRetain
	b.r.live = fakeapi.New(t, present).Live
	b.must(b.pass())
	if writes := b.Taken(); len(writes) > 0 {
		t.Errorf("writes %v", writes)
	}
}
