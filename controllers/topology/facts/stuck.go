package facts

import (
	"fmt"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/pod/podlayout"
)

// unscheduled is why a Pod has no node.
func unscheduled(pod *corev1.Pod, c *corev1.PodCondition, p *timeouts) (message, reason string) {
	if !p.over(c.LastTransitionTime.Time, unscheduledTimeout) {
		return "", ""
	}
	text := strings.TrimSuffix(c.Message, ".")
	if c.Reason == corev1.PodReasonUnschedulable {
		more := ""
		if len(pod.Spec.TopologySpreadConstraints) > 0 {
			more += ", spec.topologySpreadConstraints"
		}
		if hasUserVolume(pod) {
			more += ", spec.volumes"
		}
		return fmt.Sprintf("the Pod cannot be scheduled: %s (see spec.resources, spec.affinity%s and spec.storage)", text, more), api.ReasonPodUnschedulable
	}
	return fmt.Sprintf("the Pod is not scheduled (%s): %s; see kubectl describe pod %s", c.Reason, text, pod.Name), api.ReasonPodUnschedulable
}

// stuck describes a Pod that has never run its server and whose container statuses give no reason.
func stuck(pod *corev1.Pod, p *timeouts) (message, reason string) {
	if !unstarted(pod) {
		return "", ""
	}
	describe := "see kubectl describe pod " + pod.Name
	c := podCondition(pod, corev1.PodScheduled)
	if c == nil {
		if name := pod.Spec.SchedulerName; name != "" && name != corev1.DefaultSchedulerName && p.over(pod.CreationTimestamp.Time, specTimeout) {
			return fmt.Sprintf("the scheduler %s has not processed the Pod: check that it is running, or correct spec.schedulerName; %s", name, describe), api.ReasonPodUnschedulable
		}
		if !p.over(pod.CreationTimestamp.Time, podTimeout) {
			return "", ""
		}
		return "no scheduler has processed the Pod; " + describe, api.ReasonPodUnschedulable
	}
	sandbox := podCondition(pod, corev1.PodReadyToStartContainers)
	switch {
	case sandbox != nil && sandbox.Status != corev1.ConditionTrue && hasUserVolume(pod) && p.over(c.LastTransitionTime.Time, specTimeout):
		return fmt.Sprintf("the node %s has not set up the Pod's volumes or network yet: check that everything in spec.volumes exists; %s",
			pod.Spec.NodeName, describe), api.ReasonServerDoesNotStart
	case !p.over(c.LastTransitionTime.Time, podTimeout):
	case sandbox == nil:
		return fmt.Sprintf("the Pod has not started on the node %s; %s", pod.Spec.NodeName, describe), api.ReasonServerDoesNotStart
	case sandbox.Status != corev1.ConditionTrue:
		return fmt.Sprintf("the node %s has not set up the Pod's volumes or network; %s", pod.Spec.NodeName, describe), api.ReasonServerDoesNotStart
	case p.over(sandbox.LastTransitionTime.Time, pullTimeout):
		return fmt.Sprintf("the node %s is still pulling an image of the Pod, or its init container has not finished; %s", pod.Spec.NodeName, describe), api.ReasonServerDoesNotStart
	}
	return "", ""
}

// hasUserVolume reports whether a Pod has a volume that is not the operator's, and whose source can be missing. Volumes
// with a token are injected by the platform.
func hasUserVolume(pod *corev1.Pod) bool {
	token := func(p corev1.VolumeProjection) bool { return p.ServiceAccountToken != nil }
	return slices.ContainsFunc(pod.Spec.Volumes, func(v corev1.Volume) bool {
		return !podlayout.OwnsVolume(v.Name) && v.EmptyDir == nil && v.DownwardAPI == nil &&
			(v.Projected == nil || !slices.ContainsFunc(v.Projected.Sources, token))
	})
}

// unstarted reports whether the server's container has never run, and so has never failed.
func unstarted(pod *corev1.Pod) bool {
	for _, s := range pod.Status.ContainerStatuses {
		if s.Name == podlayout.ContainerMySQL {
			return s.State.Running == nil && s.State.Terminated == nil && s.LastTerminationState.Terminated == nil && s.RestartCount == 0
		}
	}
	return true
}

// configError returns why a container cannot be created, with the spec field that references the missing object.
func configError(pod *corev1.Pod, container, text string) (message, reason string) {
	if strings.Contains(text, "runAsNonRoot") || strings.Contains(text, "non-root") {
		return fmt.Sprintf("the container cannot be created: %s; correct spec.podSecurityContext or spec.securityContext: set runAsUser to a non-root ID", text), api.ReasonServerDoesNotStart
	}
	reason = api.ReasonServerDoesNotStart
	if strings.Contains(strings.ToLower(text), "secret") {
		reason = api.ReasonSecretMissing
	}
	if field := referencingField(pod, container, text); field != "" {
		return fmt.Sprintf("the container cannot be created: %s (%s); create it, or correct that field", text, field), reason
	}
	return fmt.Sprintf("the container cannot be created: %s; create the missing object", text), reason
}

// referencingField returns the spec field through which a container references the Secret or ConfigMap named in text; empty if
// the reference is not from the Cluster's spec.
func referencingField(pod *corev1.Pod, container, text string) string {
	names := func(name string) bool {
		return name != "" && (strings.Contains(text, `"`+name+`"`) || strings.HasSuffix(text, "/"+name))
	}
	for _, c := range append(pod.Spec.InitContainers, pod.Spec.Containers...) {
		if c.Name != container {
			continue
		}
		for _, from := range c.EnvFrom {
			if from.SecretRef != nil && names(from.SecretRef.Name) || from.ConfigMapRef != nil && names(from.ConfigMapRef.Name) {
				return "spec.envFrom"
			}
		}
		for _, v := range c.Env {
			if from := v.ValueFrom; from != nil && (from.SecretKeyRef != nil && names(from.SecretKeyRef.Name) || from.ConfigMapKeyRef != nil && names(from.ConfigMapKeyRef.Name)) {
				return "spec.env, " + v.Name
			}
		}
	}
	return ""
}
