package facts

import (
	"fmt"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/pod/podlayout"
)

// A sidecar is any container that is not the operator's: one of spec.sidecars, or one that a webhook has injected.

const (
	// sidecarTimeout is how long a sidecar may take to start or restart. It is shorter than the time after which an
	// unroutable primary is replaced, so that the status names the cause first.
	sidecarTimeout = 10 * time.Second
	// sidecarMemory is how long a Pod counts as unstable after one of its sidecars has exited.
	sidecarMemory = time.Hour
)

// unrouted is what a failing sidecar means for an instance.
const unrouted = "the Pod is not Ready, so Services do not route to it: "

func isSidecar(s *corev1.ContainerStatus) bool {
	return s.Name != podlayout.ContainerMySQL && s.Name != podlayout.ContainerBootstrap
}

func containerStatuses(pod *corev1.Pod) []corev1.ContainerStatus {
	return slices.Concat(pod.Status.InitContainerStatuses, pod.Status.ContainerStatuses)
}

// sidecarTrouble names a sidecar that keeps the server from starting, or is all that keeps the Pod from being Ready.
// Otherwise the server's own state matters more.
func sidecarTrouble(pod *corev1.Pod, w *timeouts) (message, reason string) {
	var candidates []corev1.ContainerStatus
	serverReady := slices.ContainsFunc(pod.Status.ContainerStatuses, func(s corev1.ContainerStatus) bool {
		return s.Name == podlayout.ContainerMySQL && s.Ready
	})
	if serverReady {
		candidates = containerStatuses(pod)
	} else if unstarted(pod) {
		candidates = pod.Status.InitContainerStatuses
	}
	for i := range candidates {
		s := &candidates[i]
		if !isSidecar(s) || s.Ready {
			continue
		}
		what := sidecarFault(pod, s)
		if c := podCondition(pod, corev1.PodReady); what == "" && serverReady && c != nil && w.over(c.LastTransitionTime.Time, sidecarTimeout) {
			what = "is not ready; see kubectl describe pod " + pod.Name
		}
		if what != "" {
			return unrouted + fmt.Sprintf("its sidecar %s %s (see spec.sidecars)", s.Name, what), api.ReasonSidecarNotReady
		}
	}
	return "", ""
}

// sidecarFault is a failure that waiting will not fix. The text stays the same through a crash loop.
func sidecarFault(pod *corev1.Pod, s *corev1.ContainerStatus) string {
	var waiting corev1.ContainerStateWaiting
	if s.State.Waiting != nil {
		waiting = *s.State.Waiting
	}
	switch {
	case slices.Contains(pullFailures, waiting.Reason):
		return fmt.Sprintf("cannot pull the image %s; correct the image or spec.imagePullSecrets%s", s.Image, pullHint(waiting.Reason))
	case waiting.Reason == "CreateContainerConfigError", waiting.Reason == "CreateContainerError":
		return "cannot be created: " + waiting.Message
	case waiting.Reason == "CrashLoopBackOff", s.State.Terminated != nil && s.RestartCount > 0:
		return fmt.Sprintf("keeps exiting; see kubectl logs %s -c %s --previous", pod.Name, s.Name)
	}
	return ""
}

// sidecarUnstable reports whether a sidecar has exited recently, and may take the Pod out of its Services again.
func sidecarUnstable(pod *corev1.Pod, now time.Time) bool {
	return slices.ContainsFunc(containerStatuses(pod), func(s corev1.ContainerStatus) bool {
		last := s.LastTerminationState.Terminated
		return isSidecar(&s) && s.State.Running != nil && last != nil && now.Sub(last.FinishedAt.Time) < sidecarMemory
	})
}
