package monitoring

import (
	"cmp"
	"encoding/json"
	"fmt"
	"time"

	corev1 "k8s.io/api/core/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/pod/podlayout"
	"cnmsql.co/operator/internal/protocol"
)

const (
	sigkill   = 9
	oomKilled = "OOMKilled"
)

// tally is the value of api.AnnotationCrashes.
type tally struct {
	// Container counts the exits of the server's container.
	Container int32 `json:"container,omitempty"`
	// Server counts the unexpected exits of mysqld under the manager process Boot.
	Server int    `json:"server,omitempty"`
	Boot   string `json:"boot,omitempty"`
}

// recorded returns what has been reported. An invalid annotation counts as none, which at worst repeats an event.
func recorded(pod *corev1.Pod) (t tally) {
	if json.Unmarshal([]byte(pod.Annotations[api.AnnotationCrashes]), &t) != nil {
		return tally{}
	}
	return t
}

// crash is one event. id is unique within the Pod.
type crash struct{ id, message string }

// unreported returns the crashes that the Pod's tally lacks, and the tally with them. report may be nil.
func unreported(pod *corev1.Pod, report *protocol.Report) (crashes []crash, t tally) {
	t = recorded(pod)
	if exits, last := containerExits(pod); exits > t.Container {
		// The cause of any exit but the last is unknown.
		if clean := last != nil && last.ExitCode == 0 && last.Reason != oomKilled; !clean || exits > t.Container+1 {
			crashes = append(crashes, crash{fmt.Sprint("container/", exits), containerMessage(pod, exits, last)})
		}
		t.Container = exits
	}
	if report == nil || report.PodUID != string(pod.UID) {
		return crashes, t
	}
	if n := report.Server.Restarts; n > 0 && (report.Boot != t.Boot || n > t.Server) {
		crashes = append(crashes, crash{fmt.Sprint(report.Boot, "/", n), serverMessage(pod, report.Server)})
		t.Boot, t.Server = report.Boot, n
	}
	return crashes, t
}

// containerExits counts the exits of the server's container, except the one that ends a deleted Pod. last is nil if the
// kubelet no longer knows it.
func containerExits(pod *corev1.Pod) (exits int32, last *corev1.ContainerStateTerminated) {
	for _, s := range pod.Status.ContainerStatuses {
		switch {
		case s.Name != podlayout.ContainerMySQL:
		case s.State.Terminated != nil && (pod.DeletionTimestamp == nil || s.State.Terminated.Reason == oomKilled):
			return s.RestartCount + 1, s.State.Terminated
		case s.State.Waiting != nil && s.State.Waiting.Reason == "CrashLoopBackOff":
			return s.RestartCount + 1, s.LastTerminationState.Terminated
		default:
			return s.RestartCount, s.LastTerminationState.Terminated
		}
	}
	return 0, nil
}

func containerMessage(pod *corev1.Pod, exits int32, last *corev1.ContainerStateTerminated) string {
	text := fmt.Sprintf("the container of %s exited unexpectedly (crash %d of this Pod)", pod.Name, exits)
	if last == nil {
		return text + "; the kubelet reports no cause, as after a reboot of the node"
	}
	text += fmt.Sprintf(": %s, exit code %d", cmp.Or(last.Reason, "Error"), last.ExitCode)
	if !last.FinishedAt.IsZero() {
		text += ", at " + last.FinishedAt.UTC().Format(time.RFC3339)
	}
	if last.Reason == oomKilled {
		return text + "; raise spec.resources.limits.memory, or lower the server's memory settings"
	}
	return fmt.Sprintf("%s; see kubectl logs %s -c %s --previous", text, pod.Name, podlayout.ContainerMySQL)
}

func serverMessage(pod *corev1.Pod, s protocol.Server) string {
	text := fmt.Sprintf("mysqld of %s exited unexpectedly (crash %d in this container); last exit: %s", pod.Name, s.Restarts, s.LastExit)
	if s.LastSignal == sigkill {
		text += ", as when it runs out of memory, or its manager kills it for a hang or a lost lease"
	}
	return fmt.Sprintf("%s; see kubectl cnmsql logs %s %s", text, pod.Labels[api.LabelCluster], pod.Name)
}
