package jobs

import (
	"context"
	"slices"
	"time"

	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/util/intstr"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/protocol"
)

// A Job that copies data has no default deadline, and its process stops when it stalls. This file ends a Job whose
// process cannot do that, because it never started, is frozen, or hangs on its disk.

// unreadyGrace keeps a short outage of a node from ending a long Job.
const unreadyGrace = time.Hour

// deadline returns the Job's activeDeadlineSeconds; nil for none.
func (b builder) deadline() *int64 {
	switch d := b.template.Deadline; {
	case d != nil && d.Duration > 0:
		return new(int64(seconds(d.Duration)))
	case needsServer(b.Job):
		return nil
	}
	return defaultDeadline()
}

func defaultDeadline() *int64 { return new(int64(seconds(api.DefaultJobDeadline))) }

// progressProbe makes a Pod ready while it serves its progress. Unlike the operator, the kubelet passes a NetworkPolicy.
func progressProbe() *corev1.Probe {
	return &corev1.Probe{
		ProbeHandler:        corev1.ProbeHandler{HTTPGet: &corev1.HTTPGetAction{Path: protocol.PathProgress, Port: intstr.FromInt32(api.PortProbes)}},
		InitialDelaySeconds: 30, PeriodSeconds: 60, TimeoutSeconds: 30,
	}
}

// stuck reports whether a Job without a deadline is older than the default one, and has no Pod that works.
func stuck(job *batchv1.Job, pods []corev1.Pod, now time.Time) bool {
	if job.Spec.ActiveDeadlineSeconds != nil || now.Sub(job.CreationTimestamp.Time) < api.DefaultJobDeadline {
		return false
	}
	return len(pods) == 0 || !slices.ContainsFunc(pods[0].Status.Conditions, func(c corev1.PodCondition) bool {
		return c.Type == corev1.PodReady && (c.Status == corev1.ConditionTrue || now.Sub(c.LastTransitionTime.Time) < unreadyGrace)
	})
}

// expireIfStuck gives a stuck Job the default deadline, so that Kubernetes fails it.
func (r *Runner) expireIfStuck(ctx context.Context, job *batchv1.Job, pods []corev1.Pod) error {
	if !stuck(job, pods, time.Now()) {
		return nil
	}
	return r.patch(ctx, job, func() { job.Spec.ActiveDeadlineSeconds = defaultDeadline() })
}
