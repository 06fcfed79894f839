package facts

import (
	"testing"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/objects"
)

// An expansion restarts a Pod only if it is offline, and never withholds the Pod that the file system resize needs.
func TestWhatAnExpansionMeansForThePod(t *testing.T) {
	for _, tc := range []struct {
		name                       string
		offline, fileSystemPending bool
		marked                     string
		due, expanding             bool
	}{
		{"online", false, false, "pod-c1-1", false, false},
		{"online, with the file system left", false, true, "", false, false},
		{"offline", true, false, "pod-c1-1", true, true},
		{"offline, with the file system left", true, true, "pod-c1-1", true, false},
		{"offline, with a new Pod", true, true, "an-earlier-pod", false, false},
	} {
		c := aCluster()
		c.Spec.Storage.ResizeInUseVolumes = new(!tc.offline)
		claim := objects.PVCs(c, "c1-1")[0]
		claim.Annotations[api.AnnotationResizePod] = tc.marked
		claim.Status.Phase, claim.Status.Capacity = corev1.ClaimBound, corev1.ResourceList{corev1.ResourceStorage: resource.MustParse("512Mi")}
		if tc.fileSystemPending {
			claim.Status.Conditions = []corev1.PersistentVolumeClaimCondition{{Type: corev1.PersistentVolumeClaimFileSystemResizePending, Status: corev1.ConditionTrue}}
		}
		i := snapshotAt(start, c, claim, aPod("c1-1")).Instances[0]
		if (i.Pod.Due != "") != tc.due || i.Volumes[0].StopsPod != tc.due || i.Volumes[0].Expanding != tc.expanding {
			t.Errorf("%s: due %q, volume %+v", tc.name, i.Pod.Due, i.Volumes[0])
		}
	}
}

func TestRestoredPVCIsNotRecreatedBeforeItIsBound(t *testing.T) {
	c := aCluster()
	c.Spec.VolumeRetention = api.VolumesRetain
	claim := objects.PVCs(c, "c1-1")[0]
	claim.Status.Phase, c.Spec.Storage.Size = corev1.ClaimPending, resource.MustParse("2Gi")
	for _, adoption := range []*api.AdoptionStatus{nil, {}} {
		c.Status.Adoption = adoption
		if v := snapshotAt(start, c, claim).Instances[0].Volumes[0]; !v.Ours || v.Misfit != (adoption == nil) {
			t.Errorf("adoption %v: %+v", adoption, v)
		}
	}
}

func TestOnlyAnOnlineExpansionWithoutAnErrorIsGrowing(t *testing.T) {
	for _, tc := range []struct {
		name      string
		offline   bool
		capacity  string
		condition corev1.PersistentVolumeClaimConditionType
		state     corev1.ClaimResourceStatus
		want      bool
	}{
		{name: "requested", capacity: "512Mi", want: true},
		{name: "the file system is left", capacity: "512Mi", condition: corev1.PersistentVolumeClaimFileSystemResizePending, want: true},
		{name: "finished", capacity: "1Ti"},
		{name: "offline", capacity: "512Mi", offline: true},
		{name: "the driver failed", capacity: "512Mi", condition: corev1.PersistentVolumeClaimControllerResizeError},
		{name: "the node failed", capacity: "512Mi", condition: corev1.PersistentVolumeClaimNodeResizeError},
		{name: "infeasible", capacity: "512Mi", state: corev1.PersistentVolumeClaimControllerResizeInfeasible},
	} {
		c := aCluster()
		c.Spec.Storage.ResizeInUseVolumes = new(!tc.offline)
		claim := objects.PVCs(c, "c1-1")[0]
		claim.Status = corev1.PersistentVolumeClaimStatus{
			Phase: corev1.ClaimBound, Capacity: corev1.ResourceList{corev1.ResourceStorage: resource.MustParse(tc.capacity)},
			Conditions:                []corev1.PersistentVolumeClaimCondition{{Type: tc.condition, Status: corev1.ConditionTrue}},
			AllocatedResourceStatuses: map[corev1.ResourceName]corev1.ClaimResourceStatus{corev1.ResourceStorage: tc.state},
		}
		if got := snapshotAt(start, c, claim, aPod("c1-1")).Instances[0].Volumes[0].Growing; got != tc.want {
			t.Errorf("%s: growing is %t, want %t", tc.name, got, tc.want)
		}
	}
}
