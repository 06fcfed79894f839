package jobs

import (
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

func TestAnErrorThatTheSchedulerRetriesIsShownOnlyIfItLasts(t *testing.T) {
	for _, c := range []struct {
		reason string
		age    time.Duration
		shown  bool
	}{
		{corev1.PodReasonSchedulerError, 20 * time.Second, false},
		{corev1.PodReasonSchedulerError, 5 * time.Minute, true},
		{corev1.PodReasonUnschedulable, 20 * time.Second, true},
	} {
		pod := &corev1.Pod{ObjectMeta: metav1.ObjectMeta{Name: "p", CreationTimestamp: metav1.NewTime(time.Now().Add(-c.age))}}
		pod.Status.Conditions = []corev1.PodCondition{{Type: corev1.PodScheduled, Status: corev1.ConditionFalse, Reason: c.reason, Message: "error getting PVC"}}
		if got := waiting(pod); strings.Contains(got, "error getting PVC") != c.shown {
			t.Errorf("%s after %s: got %q, want the scheduler's message: %t", c.reason, c.age, got, c.shown)
		}
	}
}
