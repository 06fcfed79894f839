package claims

import (
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"

	api "cnmsql.co/operator/api/v1alpha1"
)

// OfflineTimeout is how long an instance stays stopped for the expansion of a volume.
const OfflineTimeout = 5 * time.Minute

// Resizing reports whether a PVC requests more than its volume provides.
func Resizing(claim *corev1.PersistentVolumeClaim) bool {
	capacity := claim.Status.Capacity.Storage()
	return claim.Status.Phase == corev1.ClaimBound && !capacity.IsZero() && capacity.Cmp(*claim.Spec.Resources.Requests.Storage()) < 0
}

// Infeasible reports whether the storage driver has given up the expansion.
func Infeasible(claim *corev1.PersistentVolumeClaim) bool {
	state := claim.Status.AllocatedResourceStatuses[corev1.ResourceStorage]
	return Resizing(claim) && (state == corev1.PersistentVolumeClaimControllerResizeInfeasible || state == corev1.PersistentVolumeClaimNodeResizeInfeasible)
}

// Failing reports whether the storage driver's last attempt at the expansion failed. external-resizer leaves
// ControllerResizeError in place after a later attempt has succeeded, as in every offline expansion.
func Failing(claim *corev1.PersistentVolumeClaim) bool {
	controller := has(claim, corev1.PersistentVolumeClaimControllerResizeError) && !has(claim, corev1.PersistentVolumeClaimFileSystemResizePending)
	return Resizing(claim) && (controller || has(claim, corev1.PersistentVolumeClaimNodeResizeError))
}

// AwaitsDriver reports whether the volume itself has yet to be expanded. Its file system follows, and that needs a Pod.
func AwaitsDriver(claim *corev1.PersistentVolumeClaim) bool {
	return Resizing(claim) && !Infeasible(claim) && !has(claim, corev1.PersistentVolumeClaimFileSystemResizePending)
}

func has(claim *corev1.PersistentVolumeClaim, kind corev1.PersistentVolumeClaimConditionType) bool {
	return slices.ContainsFunc(claim.Status.Conditions, func(c corev1.PersistentVolumeClaimCondition) bool {
		return c.Type == kind && c.Status == corev1.ConditionTrue
	})
}

// StopsPod reports whether this Pod must stop for an offline expansion of the PVC.
func StopsPod(claim *corev1.PersistentVolumeClaim, pod *corev1.Pod) bool {
	uid := claim.Annotations[api.AnnotationResizePod]
	return pod != nil && uid != "" && uid == string(pod.UID) && Resizing(claim) && !Infeasible(claim)
}

// OfflineLeft is how much longer the PVC should stay unused. It is zero without an offline expansion, once the driver has
// done its part, and after OfflineTimeout.
func OfflineLeft(claim *corev1.PersistentVolumeClaim, now time.Time) time.Duration {
	if !AwaitsDriver(claim) {
		return 0
	}
	if claim.Annotations[api.AnnotationResizePod] != "" {
		return OfflineTimeout
	}
	stopped, err := time.Parse(time.RFC3339, claim.Annotations[api.AnnotationResizeStopped])
	if left := OfflineTimeout - now.Sub(stopped); err == nil && left > 0 && left < 2*OfflineTimeout {
		return left
	}
	return 0
}
