package jobs

import (
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	storagev1 "k8s.io/api/storage/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/protocol"
)

func TestScratchVolumeIsSizedByTheData(t *testing.T) {
	const gi = 1 << 30
	size := func(n int64) *resource.Quantity {
		if n == 0 {
			return nil
		}
		return resource.NewQuantity(n*gi, resource.BinarySI)
	}
	// All sizes are in GiB. spec.storage.size is 10.
	for name, tc := range map[string]struct {
		grown, requested, capacity, used, logs, explicit, want int64
		retries                                                int32
		snapshot                                               string
		logsApart                                              bool
	}{
		"a large claim":              {requested: 1024, capacity: 1024, used: 40, want: 50},
		"binary logs are not copied": {requested: 1024, capacity: 1024, used: 740, logs: 700, want: 50},
		"logs on their own volume":   {requested: 1024, capacity: 1024, used: 40, logs: 30, logsApart: true, want: 50},
		"a snapshot":                 {requested: 1024, capacity: 1024, used: 40, snapshot: "s", want: 1024},
		"the least size":             {requested: 1024, capacity: 1024, used: 1, want: 20},
		"two retries":                {requested: 1024, capacity: 1024, used: 40, retries: 2, want: 200},
		"the last retry":             {requested: 1024, capacity: 1024, used: 1, retries: MaxRetries, want: 1024},
		"a retry beyond the claim":   {requested: 90, capacity: 90, used: 80, retries: 1, want: 125},
		"little data":                {requested: 10, capacity: 10, used: 1, want: 10},
		"automatic growth":           {grown: 40, requested: 10, capacity: 10, want: 40},
		"expanded by hand":           {requested: 30, capacity: 30, want: 30},
		"nearly full":                {requested: 21, capacity: 21, used: 20, want: 25},
		"bound to a larger volume":   {requested: 10, capacity: 1000, used: 80, want: 100},
		"a shared file system":       {requested: 10, capacity: 10, used: 900, want: 10},
		"the user's size is obeyed":  {grown: 40, requested: 40, capacity: 40, used: 2, explicit: 5, want: 5},
	} {
		c, claim := &api.Cluster{}, &corev1.PersistentVolumeClaim{}
		c.Spec.Storage.Size, c.Status.GrownStorage = *size(10), &api.GrownStorage{Size: size(tc.grown)}
		claim.Spec.Resources.Requests = corev1.ResourceList{corev1.ResourceStorage: *size(tc.requested)}
		claim.Status.Capacity = corev1.ResourceList{corev1.ResourceStorage: *size(tc.capacity)}
		b := newBuilder(Spec{Cluster: c, Template: &api.JobTemplate{Scratch: &api.ScratchVolume{Size: size(tc.explicit)}}}, "operator")
		report := &protocol.Report{
			Volumes: []protocol.Volume{{Name: protocol.VolumeData, SizeBytes: uint64(tc.used+1) * gi, AvailableBytes: gi}},
			Binlogs: &protocol.Binlogs{Bytes: uint64(tc.logs) * gi},
		}
		if tc.logsApart {
			report.Volumes = []protocol.Volume{{Name: protocol.VolumeBinlog, SizeBytes: 5000 * gi}, report.Volumes[0]}
		}
		b.Source, b.Retries = Source{Report: report, Snapshot: tc.snapshot}, tc.retries
		b.usage = usageOf(claim, b.Source)
		next := b
		next.Retries++
		if larger := new(next.scratchSize()).Cmp(b.scratchSize()) > 0; larger != b.scratchGrows() {
			t.Errorf("%s: a retry gets a larger volume: %t, but the Job expects the opposite", name, larger)
		}
		if got := b.scratch().Spec.Resources.Requests.Storage(); !got.Equal(*size(tc.want)) {
			t.Errorf("%s: got %s, want %dGi", name, got, tc.want)
		}
	}
}

func TestScratchVolumeWithoutAClassHasTheNewestDefault(t *testing.T) {
	class := func(name, isDefault string, created int64) storagev1.StorageClass {
		return storagev1.StorageClass{ObjectMeta: metav1.ObjectMeta{
			Name: name, Annotations: map[string]string{annotationDefaultClass: isDefault}, CreationTimestamp: metav1.NewTime(time.Unix(created, 0)),
		}}
	}
	classes := []storagev1.StorageClass{class("old", "true", 1), class("new", "true", 2), class("other", "false", 3)}
	if got := findClass(classes, nil); got != &classes[1] {
		t.Errorf("the default is %v", got)
	}
	if got := findClass(classes, new("")); got != nil {
		t.Errorf("the empty name gives %v", got)
	}
}

func TestASmallScratchVolumeHasSpaceForTheJobsOwnServer(t *testing.T) {
	claim, size := &corev1.PersistentVolumeClaim{}, corev1.ResourceList{corev1.ResourceStorage: resource.MustParse("400Mi")}
	claim.Spec.Resources.Requests, claim.Status.Capacity = size, size
	b := newBuilder(Spec{Cluster: &api.Cluster{}}, "operator")
	b.cluster.Spec.Storage.Size = *size.Storage()
	b.usage = usageOf(claim, Source{Report: &protocol.Report{Volumes: []protocol.Volume{{Name: protocol.VolumeData, SizeBytes: 336 << 20, AvailableBytes: 76 << 20}}}})
	if got := new(b.scratchSize()).Value(); got != 580<<20 {
		t.Errorf("got %d MiB for 260 MiB of data", got>>20)
	}
}
