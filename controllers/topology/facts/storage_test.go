package facts

import (
	"slices"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	storagev1 "k8s.io/api/storage/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/objects"
	"cnmsql.co/operator/internal/protocol"
	"cnmsql.co/operator/internal/requests"
)

// storedOnSlow has one instance with two volumes of 10Gi in the default class slow. It has 4Gi of data and 8Gi of logs.
func storedOnSlow() *Facts {
	c, size := aCluster(), resource.MustParse("10Gi")
	c.Spec.Storage.Size, c.Spec.BinlogStorage = size, &api.StorageConfiguration{Size: size}
	c.Status.CurrentPrimary, c.Status.InstanceNames, c.Status.ReachedStorage = "c1-1", []string{"c1-1"}, &api.ReachedStorage{Size: &size, BinlogSize: &size}
	claims := objects.PVCs(c, "c1-1")
	for _, claim := range claims {
		claim.UID, claim.Spec.StorageClassName = types.UID(claim.Name), new("slow")
		claim.Status = corev1.PersistentVolumeClaimStatus{Phase: corev1.ClaimBound, Capacity: claim.Spec.Resources.Requests}
	}
	f := read(start, c, claims[0], claims[1], &storagev1.StorageClass{ObjectMeta: metav1.ObjectMeta{Name: "fast"}},
		&storagev1.StorageClass{ObjectMeta: metav1.ObjectMeta{Name: "slow", Annotations: map[string]string{annotationDefaultClass: "true"}}})
	f.Sights = map[string]Sight{"c1-1": {Report: &protocol.Report{Binlogs: &protocol.Binlogs{Bytes: 8 << 30}, Volumes: []protocol.Volume{
		{Name: protocol.VolumeData, SizeBytes: 10 << 30, AvailableBytes: 6 << 30}, {Name: protocol.VolumeBinlog, SizeBytes: 10 << 30, AvailableBytes: 2 << 30},
	}}}}
	return f
}

func TestOnlyACheckedEditListsVolumesForAMove(t *testing.T) {
	type edits []func(*Facts)
	class := func(name *string) func(*Facts) { return func(f *Facts) { f.Cluster.Spec.Storage.StorageClass = name } }
	size := func(text string) func(*Facts) {
		return func(f *Facts) { f.Cluster.Spec.Storage.Size = resource.MustParse(text) }
	}
	command := func(text string) func(*Facts) {
		return func(f *Facts) {
			before := f.Cluster.DeepCopy()
			size(text)(f)
			requests.RecordResizeCommand(before, f.Cluster)
		}
	}
	consent := func(f *Facts) { f.Cluster.Annotations = nil }
	seen := func(*Facts) {}
	grown := func(f *Facts) {
		f.Cluster.Status.GrownStorage = &api.GrownStorage{Size: new(resource.MustParse("10Gi"))}
		size("8Gi")(f)
	}
	for _, tc := range []struct {
		name                       string
		passes                     edits
		listed, requested, refusal string
	}{
		{"PVCs that differed before the upgrade", edits{func(f *Facts) { class(new("fast"))(f); size("6Gi")(f) }, seen}, "", "6Gi", ""},
		{"the edits that move those", edits{class(new("fast")), class(new("slow")), class(new("fast"))}, "c1-1", "10Gi", ""},
		{"another class", edits{seen, class(new("fast")), seen}, "c1-1", "10Gi", ""},
		{"the default class by name", edits{seen, class(new("slow"))}, "", "10Gi", ""},
		{"a reverted class", edits{seen, class(new("fast")), class(nil)}, "", "10Gi", ""},
		{"a missing class", edits{seen, class(new("fsat")), seen}, "", "10Gi", "spec.storage.storageClass"},
		{"a corrected class", edits{seen, class(new("fsat")), class(new("fast"))}, "c1-1", "10Gi", ""},
		{"an unknown default", edits{class(new("slow")), func(f *Facts) { f.Classes = nil }, class(nil)}, "", "10Gi", ""},
		{"a smaller size", edits{seen, size("6Gi"), seen}, "c1-1", "6Gi", ""},
		{"a size that is too small", edits{seen, size("5Gi"), seen}, "", "10Gi", "5184Mi"},
		{"a class with such a size", edits{seen, size("5Gi"), class(new("fast"))}, "", "10Gi", "spec.storage.size"},
		{"unknown usage", edits{func(f *Facts) { f.Sights = nil }, size("6Gi")}, "", "10Gi", "spec.storage.size"},
		{"a manifest undoes a resize", edits{size("6Gi"), command("10Gi"), size("6Gi"), seen}, "", "10Gi", ""},
		{"it undoes two", edits{size("6Gi"), command("8Gi"), command("10Gi"), size("6Gi")}, "", "10Gi", ""},
		{"it does so at once", edits{size("6Gi"), func(f *Facts) { command("10Gi")(f); size("6Gi")(f) }}, "", "10Gi", ""},
		{"it undoes a failed one", edits{seen, command("1Ti"), size("10Gi")}, "", "10Gi", ""},
		{"the user confirms the old size", edits{size("6Gi"), command("10Gi"), size("6Gi"), consent}, "c1-1", "6Gi", ""},
		{"a command returns to it", edits{size("6Gi"), command("10Gi"), command("6Gi")}, "c1-1", "6Gi", ""},
		{"the manifest gets another size", edits{size("6Gi"), command("10Gi"), size("6Gi"), size("7Gi")}, "c1-1", "7Gi", ""},
		{"a reverted expansion", edits{seen, size("1Ti"), size("10Gi")}, "", "10Gi", ""},
		{"grown volumes keep their size in another class", edits{grown, class(new("fast"))}, "c1-1", "10Gi", ""},
		{"grown volumes shrink", edits{grown, size("7Gi")}, "c1-1", "7Gi", ""},
		{"that is reverted", edits{grown, size("7Gi"), size("8Gi")}, "", "10Gi", ""},
		{"binary logs need not fit", edits{seen, func(f *Facts) { f.Cluster.Spec.BinlogStorage.Size = resource.MustParse("1Gi") }}, "c1-1-binlog", "10Gi", ""},
	} {
		f, listed, refusal := storedOnSlow(), "", ""
		for _, edit := range tc.passes {
			edit(f)
			s := f.Snapshot().Storage
			f.Cluster.Status.Storage = &api.StorageStatus{Data: s.Data, Binlog: s.Binlog}
			listed, refusal = strings.Join(slices.Concat(s.Data.OtherClass, s.Data.Larger, s.Binlog.OtherClass, s.Binlog.Larger), " "), s.Refused
		}
		requested := objects.PVCs(f.Cluster, "c1-2")[0].Spec.Resources.Requests.Storage().String()
		if listed != tc.listed || requested != tc.requested || (refusal == "") != (tc.refusal == "") || !strings.Contains(refusal, tc.refusal) {
			t.Errorf("%s: listed %q, a new PVC requests %s, refusal %q", tc.name, listed, requested, refusal)
		}
	}
}

func TestOnlyANamedClassCanDiffer(t *testing.T) {
	f := storedOnSlow()
	f.Cluster.Spec.Storage.StorageClass = new("fast")
	if v := f.Snapshot().Instances[0].Volumes; v[0].OtherClass == "" || v[1].OtherClass != "" {
		t.Errorf("%+v", v)
	}
}

func TestASuccessorSettlesForMinReadySeconds(t *testing.T) {
	for _, tc := range []struct {
		minReady int32
		readyFor time.Duration
		settling bool
	}{{30, 25 * time.Second, true}, {30, 31 * time.Second, false}, {0, 2 * time.Second, true}, {0, 5 * time.Second, false}} {
		f := storedOnSlow()
		f.Cluster.Spec.MinReadySeconds = &tc.minReady
		f.Cluster.Status.Storage = &api.StorageStatus{Step: &api.StorageStep{Instance: "c1-1", Successor: "c1-2"}}
		f.pods = map[string]*corev1.Pod{"c1-2": {Status: corev1.PodStatus{Conditions: []corev1.PodCondition{
			{Type: corev1.PodReady, Status: corev1.ConditionTrue, LastTransitionTime: metav1.NewTime(f.Now.Add(-tc.readyFor))},
		}}}}
		if got := f.settling(); got != tc.settling {
			t.Errorf("%+v: settling is %t", tc, got)
		}
	}
}

func TestAnyInstanceCanLackANodeDuringAMove(t *testing.T) {
	c := aCluster()
	c.Spec.Affinity.PodAntiAffinityType = api.AntiAffinityRequired
	c.Status.CurrentPrimary, c.Status.InstanceNames = "c1-1", []string{"c1-1", "c1-2", "c1-3", "c1-4"}
	c.Status.Storage = &api.StorageStatus{Step: &api.StorageStep{Instance: "c1-2", Successor: "c1-4"}}
	for _, name := range c.Status.InstanceNames[1:] {
		pod := aPod(name)
		pod.Status.Conditions = []corev1.PodCondition{
			{Type: corev1.PodScheduled, Status: corev1.ConditionFalse, Reason: corev1.PodReasonUnschedulable, LastTransitionTime: metav1.NewTime(start)},
		}
		if got := read(start.Add(time.Hour), c, pod).Snapshot().Storage.Crowded; !slices.Equal(got, []string{name}) {
			t.Errorf("the Pod of %s is unschedulable, and %q lack a node", name, got)
		}
		for after, want := range map[time.Duration]bool{4 * time.Minute: true, 5 * time.Minute: false} {
			if got := read(start.Add(after), c, pod).Snapshot().Storage.NodeExpected; got != want {
				t.Errorf("after %s, a node is expected for %s: %t, want %t", after, name, got, want)
			}
		}
	}
}

func TestAnOmittedClassStartsNoMove(t *testing.T) {
	f := storedOnSlow()
	f.claims["c1-1"].Spec.StorageClassName = new("fast")
	f.Cluster.Status.Storage = &api.StorageStatus{Data: api.AcceptedStorage{StorageClass: new("fast"), Bytes: 10 << 30}}
	s := f.Snapshot().Storage
	f.Cluster.Status.Storage.Data = s.Data
	class := objects.PVCs(f.Cluster, "c1-2")[0].Spec.StorageClassName
	if len(s.Data.OtherClass) > 0 || len(s.Kept) != 1 || class == nil || *class != "fast" {
		t.Errorf("got %+v and a new PVC of class %v, want no move, a report, and the class fast", s, class)
	}
}
