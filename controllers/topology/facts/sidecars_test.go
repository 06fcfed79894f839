package facts

import (
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/pod/podlayout"
)

func TestSidecarIsNamedWhenItIsWhyAPodIsNotReady(t *testing.T) {
	type statuses = []corev1.ContainerStatus
	running := corev1.ContainerState{Running: &corev1.ContainerStateRunning{}}
	exited := corev1.ContainerState{Terminated: &corev1.ContainerStateTerminated{FinishedAt: metav1.NewTime(start)}}
	waits := func(name, reason string) corev1.ContainerStatus {
		return corev1.ContainerStatus{Name: name, Image: "agent:1", State: corev1.ContainerState{Waiting: &corev1.ContainerStateWaiting{Reason: reason, Message: "no key"}}}
	}
	server := corev1.ContainerStatus{Name: podlayout.ContainerMySQL, Ready: true, State: running}
	restarted := corev1.ContainerStatus{Name: "agent", Ready: true, State: running, RestartCount: 1, LastTerminationState: exited}
	for name, tc := range map[string]struct {
		init, containers statuses
		after            time.Duration
		text, reason     string
		unstable         bool
	}{
		"a missing image":    {nil, statuses{waits("agent", "ImagePullBackOff"), server}, 0, "sidecar agent cannot pull the image agent:1", api.ReasonSidecarNotReady, false},
		"a missing Secret":   {nil, statuses{waits("agent", "CreateContainerConfigError"), server}, 0, "cannot be created: no key", api.ReasonSidecarNotReady, false},
		"a crash loop":       {nil, statuses{waits("agent", "CrashLoopBackOff"), server}, 0, "keeps exiting; see kubectl logs c1-1 -c agent", api.ReasonSidecarNotReady, false},
		"a native one":       {statuses{waits("agent", "CrashLoopBackOff")}, statuses{server}, 0, "keeps exiting", api.ReasonSidecarNotReady, false},
		"still starting":     {nil, statuses{{Name: "agent", State: running}, server}, sidecarTimeout - time.Second, "", "", false},
		"a failing probe":    {nil, statuses{{Name: "agent", State: running}, server}, sidecarTimeout, "sidecar agent is not ready", api.ReasonSidecarNotReady, false},
		"it blocks mysqld":   {statuses{waits("agent", "ErrImagePull")}, statuses{waits("mysql", "PodInitializing")}, 0, "sidecar agent cannot pull", api.ReasonSidecarNotReady, false},
		"mysqld fails too":   {nil, statuses{waits("agent", "ErrImagePull"), waits("mysql", "CrashLoopBackOff")}, 0, "the container is crash-looping", api.ReasonServerDoesNotStart, false},
		"mysqld is starting": {nil, statuses{waits("agent", "CrashLoopBackOff"), {Name: "mysql", State: running}}, time.Hour, "", "", false},
		"restarted just now": {nil, statuses{restarted, server}, time.Minute, "", "", true},
		"restarted long ago": {nil, statuses{restarted, server}, sidecarMemory, "", "", false},
		"a finished init":    {statuses{{Name: "setup", Ready: true, State: exited, LastTerminationState: exited}}, statuses{server}, time.Minute, "", "", false},
	} {
		pod := unstartedPod(corev1.PodCondition{Type: corev1.PodReady, Status: corev1.ConditionFalse})
		pod.Status.InitContainerStatuses, pod.Status.ContainerStatuses = tc.init, tc.containers
		got := podFacts(pod, "", &timeouts{now: start.Add(tc.after)})
		if !strings.Contains(got.Trouble, tc.text) || got.TroubleReason != tc.reason || got.SidecarUnstable != tc.unstable {
			t.Errorf("%s: %q, reason %q, unstable %t", name, got.Trouble, got.TroubleReason, got.SidecarUnstable)
		}
	}
}
