package rollout

import (
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/objects"
	"cnmsql.co/operator/controllers/topology/facts"
	"cnmsql.co/operator/internal/pod/podlayout"
	"cnmsql.co/operator/internal/protocol"
)

// TrialResources are the resources to try for the trial Pod, in order. Small ones fit beside the instances; the
// instances' own pass any LimitRange that the instances pass.
func TrialResources(c *api.Cluster) []corev1.ResourceRequirements {
	small := corev1.ResourceRequirements{Requests: corev1.ResourceList{corev1.ResourceCPU: resource.MustParse("100m")}}
	own := c.Spec.Resources
	if len(own.Requests) == 0 && len(own.Limits) == 0 {
		return []corev1.ResourceRequirements{small}
	}
	small.Requests[corev1.ResourceMemory] = resource.MustParse("128Mi")
	small.Limits = corev1.ResourceList{corev1.ResourceCPU: resource.MustParse("500m"), corev1.ResourceMemory: resource.MustParse("512Mi")}
	return []corev1.ResourceRequirements{small, {Requests: own.Requests, Limits: own.Limits}}
}

// ReadTrial interprets a Cluster's trial Pod. It returns nil for a Pod that should be deleted: it tries another spec,
// or it was evicted before it had a result.
func ReadTrial(c *api.Cluster, pod *corev1.Pod, now time.Time) *Trial {
	if pod.Annotations[api.AnnotationRevision] != c.Revision() || pod.DeletionTimestamp != nil {
		return nil
	}
	// The Pod's phase is not used, since an injected sidecar may keep it running.
	for _, s := range slices.Concat(pod.Status.InitContainerStatuses, pod.Status.ContainerStatuses) {
		t := s.State.Terminated
		if t != nil && pod.Status.Reason == "" && (s.Name == podlayout.ContainerMySQL || s.Name == podlayout.ContainerBootstrap && t.ExitCode != 0) {
			return trialResult(c.WantedImage(), t)
		}
	}
	if pod.Status.Phase == corev1.PodFailed {
		// The kubelet would reject an instance's Pod for the same security context.
		if pod.Status.Reason == "SysctlForbidden" || pod.Status.Reason == "AppArmor" {
			return &Trial{Failed: true, Reason: api.ReasonTrialFailed, Problem: "the kubelet rejects the trial Pod: " + pod.Status.Message}
		}
		if now.Sub(pod.CreationTimestamp.Time) > podTimeout {
			return nil
		}
		return &Trial{Reason: api.ReasonPodUnschedulable, Problem: cmp.Or(pod.Status.Message, pod.Status.Reason, "it has failed")}
	}
	problem, reason := facts.PodTrouble(pod, now)
	return &Trial{Reason: reason, Problem: problem}
}

func trialResult(image string, t *corev1.ContainerStateTerminated) *Trial {
	var result protocol.TrialResult
	if json.Unmarshal([]byte(t.Message), &result) != nil || result == (protocol.TrialResult{}) {
		result.Error = strings.TrimSpace(fmt.Sprintf("%s, exit code %d %s", t.Reason, t.ExitCode, t.Message))
	}
	switch {
	case result.ConfigError != "":
		return &Trial{Failed: true, Reason: api.ReasonConfigurationRefused, Problem: configRejected("the image "+image, result.ConfigError)}
	case result.Error != "":
		return &Trial{Failed: true, Reason: api.ReasonTrialFailed, Problem: "the image " + image + " failed its trial: " + result.Error}
	}
	return &Trial{Version: result.Version}
}

// PlacementPodName is the name of a Cluster's placement Pod.
func PlacementPodName(c *api.Cluster) string { return c.Name + "-placement" }

// PlacementPod is a trial Pod that needs the same node as an instance's Pod for which there is none. While it is
// Pending, an autoscaler can add that node, and the instance keeps running.
func PlacementPod(c *api.Cluster, o objects.Options, like *corev1.Pod, resources corev1.ResourceRequirements) *corev1.Pod {
	pod, spec := objects.TrialPod(c, o, resources), like.Spec.DeepCopy()
	pod.Name, pod.Spec.Affinity, pod.Spec.TopologySpreadConstraints = PlacementPodName(c), spec.Affinity, spec.TopologySpreadConstraints
	return pod
}
