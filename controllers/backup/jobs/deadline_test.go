package jobs

import (
	"testing"
	"time"

	. "github.com/onsi/gomega"
	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/protocol"
)

func TestAJobThatCopiesDataHasNoDefaultDeadline(t *testing.T) {
	g, c := NewWithT(t), &api.Cluster{}
	build := func(j protocol.Job) batchv1.JobSpec {
		return newBuilder(Spec{Owner: c, Cluster: c, Job: j}, "operator").job().Spec
	}
	for _, j := range []protocol.Job{{Backup: &protocol.BackupJob{}}, {Verify: &protocol.VerifyJob{}}, {Restore: &protocol.RestoreJob{}}} {
		g.Expect(build(j).ActiveDeadlineSeconds).To(BeNil(), task(j))
		g.Expect(build(j).Template.Spec.Containers[0].ReadinessProbe).NotTo(BeNil(), task(j))
	}
	g.Expect(build(protocol.Job{Prune: &protocol.PruneJob{}}).ActiveDeadlineSeconds).To(HaveValue(BeEquivalentTo(86400)))
}

func TestAnOldJobIsStuckUnlessItsPodWorks(t *testing.T) {
	const day = 24 * time.Hour
	now := time.Now()
	pod := func(ready corev1.ConditionStatus, since time.Duration) []corev1.Pod {
		c := corev1.PodCondition{Type: corev1.PodReady, Status: ready, LastTransitionTime: metav1.NewTime(now.Add(-since))}
		return []corev1.Pod{{Status: corev1.PodStatus{Conditions: []corev1.PodCondition{c}}}}
	}
	for name, tc := range map[string]struct {
		age      time.Duration
		pods     []corev1.Pod
		deadline *int64
		want     bool
	}{
		"young":               {age: time.Hour},
		"no Pod":              {age: day, want: true},
		"unscheduled":         {age: day, pods: []corev1.Pod{{}}, want: true},
		"working":             {age: 9 * day, pods: pod(corev1.ConditionTrue, 9*day)},
		"briefly unready":     {age: 2 * day, pods: pod(corev1.ConditionFalse, time.Minute)},
		"frozen":              {age: 2 * day, pods: pod(corev1.ConditionFalse, time.Hour), want: true},
		"the user's deadline": {age: 2 * day, deadline: new(int64(1e6))},
	} {
		job := &batchv1.Job{Spec: batchv1.JobSpec{ActiveDeadlineSeconds: tc.deadline}}
		job.CreationTimestamp = metav1.NewTime(now.Add(-tc.age))
		if got := stuck(job, tc.pods, now); got != tc.want {
			t.Errorf("%s: stuck is %t, want %t", name, got, tc.want)
		}
	}
}
