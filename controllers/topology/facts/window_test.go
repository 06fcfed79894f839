package facts

import (
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/objects"
	"cnmsql.co/operator/internal/protocol"
)

func TestAnOfflineExpansionWaitsForTheWindowUnlessAVolumeIsFull(t *testing.T) {
	for _, tc := range []struct {
		hour      int
		full, due bool
	}{{12, false, false}, {22, false, true}, {12, true, true}} {
		c := aCluster()
		c.Spec.Storage.ResizeInUseVolumes = new(false)
		c.Spec.MaintenanceWindows = []api.MaintenanceWindow{{Start: "22:00", Duration: metav1.Duration{Duration: time.Hour}}}
		claim := objects.PVCs(c, "c1-1")[0]
		claim.Annotations[api.AnnotationResizePod] = "pod-c1-1"
		claim.Status.Phase, claim.Status.Capacity = corev1.ClaimBound, corev1.ResourceList{corev1.ResourceStorage: resource.MustParse("512Mi")}
		f := Of(c, []corev1.Pod{*aPod("c1-1")}, []corev1.PersistentVolumeClaim{*claim})
		f.Now = time.Date(2030, 1, 2, tc.hour, 0, 0, 0, time.UTC)
		f.Sights = map[string]Sight{"c1-2": {Report: &protocol.Report{Volumes: []protocol.Volume{{Full: tc.full}}}}}
		if i := f.Snapshot().Instances[0]; (i.Pod.Due != "") != tc.due || i.Volumes[0].AwaitsWindow == tc.due || f.stopsForResize("c1-1") != tc.due {
			t.Errorf("%+v: due %q, volume %+v", tc, i.Pod.Due, i.Volumes[0])
		}
	}
}
