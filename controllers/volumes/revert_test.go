package volumes

import (
	"testing"

	corev1 "k8s.io/api/core/v1"

	api "cnmsql.co/operator/api/v1alpha1"
)

func TestTheReachedSizeIsWhatAllVolumesProvide(t *testing.T) {
	for _, tc := range []struct {
		name        string
		change      func(*facts)
		data, grown string
	}{
		{"no PVC was expanded", func(*facts) {}, "8Gi", ""},
		{"the driver has not finished", func(f *facts) { f.sized("200Gi", "8Gi", "c1-1", "c1-2") }, "8Gi", ""},
		{"the quota allowed one of two", func(f *facts) { f.sized("200Gi", "200Gi", "c1-1") }, "8Gi", ""},
		{"the volumes are larger than requested", func(f *facts) { f.sized("8Gi", "10Gi", "c1-1", "c1-2") }, "8Gi", ""},
		{"an earlier expansion has finished", func(f *facts) { f.sized("50Gi", "50Gi", "c1-1", "c1-2") }, "50Gi", ""},
		{"all were expanded", func(f *facts) { f.sized("200Gi", "200Gi", "c1-1", "c1-2") }, "200Gi", ""},
		{"automatic growth is remembered", func(f *facts) {
			f.sized("10Gi", "10Gi", "c1-1", "c1-2").cluster.Status.GrownStorage = &api.GrownStorage{Size: quantity("10Gi")}
		}, "8Gi", "10Gi"},
	} {
		t.Run(tc.name, func(t *testing.T) {
			f := converged()
			f.cluster.Status.ReachedStorage, f.cluster.Spec.Storage.Size = decide(f).reached, *quantity("200Gi")
			tc.change(f)
			p, grown := decide(f), ""
			if p.grown != nil {
				grown = p.grown.Size.String()
			}
			if data, binlog := p.reached.Sizes(); data.String() != tc.data || binlog.String() != "8Gi" || grown != tc.grown {
				t.Errorf("data %s, binary logs %s, grown %q", data, binlog, grown)
			}
		})
	}
}

func TestAFailedRequestFollowsALoweredSize(t *testing.T) {
	for size, want := range map[string]string{"200Gi": "", "20Gi": "20Gi", "8Gi": "8193Mi"} {
		f := converged().sized("200Gi", "8Gi", "c1-1").sized("200Gi", "200Gi", "c1-2")
		f.marked("c1-1", corev1.PersistentVolumeClaimControllerResizeError)
		f.cluster.Spec.Storage.Size = *quantity(size)
		got := ""
		for _, e := range decide(f).expansions {
			got += e.after.Spec.Resources.Requests.Storage().String()
		}
		if got != want {
			t.Errorf("with the size %s the PVC requests %q, want %q", size, got, want)
		}
	}
}

func TestSmallerVolumesDoNotGrowToMatchTheOldOnes(t *testing.T) {
	f := converged().sized("20Gi", "20Gi", "c1-1").used("50Gi", "20Gi", 10)
	f.cluster.Status.GrownStorage = &api.GrownStorage{Size: quantity("20Gi")}
	f.cluster.Status.Storage = &api.StorageStatus{Data: api.AcceptedStorage{Larger: []string{"pvc-c1-1"}}}
	if p := decide(f); len(p.expansions) > 0 || p.grown == nil {
		t.Errorf("during the move: %d expansions, grown %v", len(p.expansions), p.grown)
	}
	f.cluster.Status.InstanceNames, f.cluster.Status.Storage = []string{"c1-2"}, nil
	if p := decide(f); len(p.expansions) > 0 || p.grown != nil {
		t.Errorf("after it: %d expansions, grown %v", len(p.expansions), p.grown)
	}
}
