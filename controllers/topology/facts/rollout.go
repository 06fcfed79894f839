package facts

import (
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/snapshot"
)

// MarkRollout sets what a rollout means for an instance's Pod: Behind and Due. revision is the Pod's annotation.
func MarkRollout(c *api.Cluster, instance, revision string, pod *snapshot.Pod) {
	r := c.Status.Rollout
	manual := c.UpdateStrategy() == api.UpdateManual
	if manual && !r.Underway() {
		return
	}
	target := c.Revision()
	pod.Behind = api.KnownRevision(revision) && revision != target
	step := c.RecreateStep(instance)
	switch {
	case step == nil || step.PodUID != pod.UID || r.Target != target:
	case instance == c.Status.CurrentPrimary && step.Method == "":
		// It was promoted after the step began.
	case slices.Contains(api.JoinFencing(c.Status.FencedInstances, api.ParseFencing(c.Annotations[api.AnnotationFencing])), instance):
		// The user may be working in the Pod.
	case r.State == api.RolloutHalted:
		pod.Due = "the changed spec failed on it"
	case r.State == api.RolloutProgressing && !manual && !c.MaintenanceInProgress():
		pod.Due = "the spec has changed"
	}
}

// PodTrouble returns why a Pod with the containers of an instance does not run, and a condition reason. Both are empty
// if nothing is wrong yet.
func PodTrouble(pod *corev1.Pod, now time.Time) (message, reason string) {
	message, reason = podTrouble(pod, &timeouts{now: now})
	return strings.TrimPrefix(message, unrouted), reason
}
