package facts

import (
	"fmt"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/objects"
	"cnmsql.co/operator/controllers/topology/snapshot"
	"cnmsql.co/operator/internal/pod/podlayout"
	"cnmsql.co/operator/internal/protocol"
)

// podFacts extracts the relevant state of a Pod. template is the hash of the Pod that would be created now.
func podFacts(pod *corev1.Pod, template string, w *timeouts) *snapshot.Pod {
	p := &snapshot.Pod{
		UID:          string(pod.UID),
		Node:         pod.Spec.NodeName,
		Terminating:  pod.DeletionTimestamp != nil,
		Ready:        objects.PodReady(pod),
		Role:         pod.Labels[api.LabelRole],
		Routable:     pod.Labels[api.LabelRoutable] == "true",
		NeverPromote: pod.Labels[api.LabelNeverPromote] == "true",

		RoleGeneration: objects.RoleGeneration(pod),
		RestartOrder:   pod.Annotations[api.AnnotationRestart],
		Outdated:       pod.Annotations[api.AnnotationTemplateHash] != template,
	}
	if grace := pod.DeletionGracePeriodSeconds; grace != nil {
		p.GraceSeconds = *grace
	}
	if p.Terminating {
		p.GraceEnds = pod.DeletionTimestamp.Time
	}
	if pod.Status.Phase == corev1.PodFailed || pod.Status.Phase == corev1.PodSucceeded {
		p.Ended = string(pod.Status.Phase)
		if pod.Status.Reason != "" {
			p.Ended += " (" + pod.Status.Reason + ")"
		}
	}
	for _, s := range pod.Status.ContainerStatuses {
		if s.Name == podlayout.ContainerMySQL {
			p.Running, p.EndedBoots = s.State.Running != nil, endedBoots(&s)
		}
	}
	if p.Ended == "" && !p.Terminating {
		p.Trouble, p.TroubleReason = podTrouble(pod, w)
		p.SidecarUnstable = sidecarUnstable(pod, w.now)
		p.Overdue = p.Trouble != "" && underWay(pod)
		p.Stuck = !p.Running && (unstarted(pod) || downTooLong(pod, w))
	}
	return p
}

// endedBoots returns the boot IDs of the managers whose containers the kubelet reports as terminated. The kernel
// killed the manager and its server when the container's PID 1 exited.
func endedBoots(s *corev1.ContainerStatus) []string {
	var all []string
	for _, t := range []*corev1.ContainerStateTerminated{s.State.Terminated, s.LastTerminationState.Terminated} {
		if t == nil {
			continue
		}
		if boot, _ := protocol.EndedBoot(t.Message); boot != "" {
			all = append(all, boot)
		}
	}
	return all
}

// downTooLong reports whether a Pod whose server ran before has not been Ready for longer than the kubelet takes to restart a
// killed container, even several times in a row.
func downTooLong(pod *corev1.Pod, w *timeouts) bool {
	c := podCondition(pod, corev1.PodReady)
	return c != nil && c.Status != corev1.ConditionTrue && w.over(c.LastTransitionTime.Time, restartTimeout)
}

func podCondition(pod *corev1.Pod, kind corev1.PodConditionType) *corev1.PodCondition {
	for i := range pod.Status.Conditions {
		if pod.Status.Conditions[i].Type == kind {
			return &pod.Status.Conditions[i]
		}
	}
	return nil
}

// underWay reports whether a Pod's only known problem is that it is slow to start.
func underWay(pod *corev1.Pod) bool {
	message, _ := podTrouble(pod, &timeouts{now: pod.CreationTimestamp.Time})
	c := podCondition(pod, corev1.PodScheduled)
	return message == "" && (c == nil || c.Status != corev1.ConditionFalse)
}

// podTrouble returns why a Pod is not running, with the remedy. The text stays the same while nothing changes.
func podTrouble(pod *corev1.Pod, w *timeouts) (message, reason string) {
	if c := podCondition(pod, corev1.PodScheduled); c != nil && c.Status == corev1.ConditionFalse {
		return unscheduled(pod, c, w)
	}
	if message, reason = sidecarTrouble(pod, w); message != "" {
		return message, reason
	}
	for _, s := range containerStatuses(pod) {
		if s.State.Waiting == nil || isSidecar(&s) {
			continue
		}
		if message, reason = waitTrouble(pod, &s); message != "" {
			return message, reason
		}
	}
	return stuck(pod, w)
}

// pullFailures are the waiting reasons of a container whose image cannot be pulled.
var pullFailures = []string{"ErrImagePull", "ImagePullBackOff", "InvalidImageName", "ErrImageNeverPull", "RegistryUnavailable", inspectError}

// inspectError is how the kubelet reports that CRI-O has refused an image name without a registry.
const inspectError = "ImageInspectError"

// pullHint returns what to add to the remedy for a pull failure, or "".
func pullHint(reason string) string {
	if reason != inspectError {
		return ""
	}
	return "; the node reports " + inspectError + ", so check that the name starts with its registry, such as docker.io/library/"
}

// waitTrouble is why a container waits.
func waitTrouble(pod *corev1.Pod, s *corev1.ContainerStatus) (message, reason string) {
	w := s.State.Waiting
	if slices.Contains(pullFailures, w.Reason) {
		// The kubelet's own message alternates, so it is not copied from the Pod.
		if s.Name == podlayout.ContainerBootstrap {
			return fmt.Sprintf("the operator's image %s cannot be pulled: make it available to the node, or set OPERATOR_IMAGE on the operator%s", s.Image, pullHint(w.Reason)), api.ReasonImagePull
		}
		return fmt.Sprintf("the image %s cannot be pulled: correct spec.imageName or the image catalog, or spec.imagePullSecrets%s", s.Image, pullHint(w.Reason)), api.ReasonImagePull
	}
	switch w.Reason {
	case "CreateContainerConfigError":
		return configError(pod, s.Name, w.Message)
	case "CreateContainerError", "RunContainerError":
		return fmt.Sprintf("the container cannot be created: %s", w.Message), api.ReasonServerDoesNotStart
	case "CrashLoopBackOff":
		if t := s.LastTerminationState.Terminated; t != nil && t.Reason == "OOMKilled" {
			return "the container is crash-looping: " + lastExit(pod, s) + "; raise spec.resources.limits.memory", api.ReasonServerDoesNotStart
		}
		return "the container is crash-looping: " + lastExit(pod, s), api.ReasonServerDoesNotStart
	}
	return "", ""
}

// lastExit describes how a container exited, using its termination message if it has one.
func lastExit(pod *corev1.Pod, s *corev1.ContainerStatus) string {
	t := s.LastTerminationState.Terminated
	if t == nil {
		return "no termination message"
	}
	_, words := protocol.EndedBoot(t.Message)
	lines := strings.Split(strings.TrimSpace(words), "\n")
	if last := strings.TrimSpace(lines[len(lines)-1]); last != "" {
		return last
	}
	return fmt.Sprintf("%s, exit code %d (see kubectl logs %s -c %s --previous)", t.Reason, t.ExitCode, pod.Name, s.Name)
}
