package cmd

import (
	"context"
	"io"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	api "cnmsql.co/operator/api/v1alpha1"
)

// settleTimeout limits the wait for the status after an operation. The operator delays some fields for a few seconds
// after a primary change, and the former primary has to become a Ready replica.
const settleTimeout = 20 * time.Second

// complete waits for an operation that stops, starts or promotes instances, and then for the status to show its result.
// The second wait cannot fail the command, because the operation has succeeded.
func (r *request) complete(ctx context.Context, w waiting, undo string, see look) error {
	began := time.Now()
	if err := w.until(ctx, r.o.Out, undo, see); err != nil {
		return err
	}
	rest, pending := waiting{timeout: min(settleTimeout, max(w.timeout-time.Since(began), 0))}, ""
	err := rest.until(ctx, io.Discard, undo, func(ctx context.Context) (bool, string, error) {
		in, err := statusInput(ctx, r.o, r.c, r.cluster.Namespace, r.cluster.Name)
		if err != nil {
			pending = "it could not be read"
			return false, "", err
		}
		// Conditions have times in whole seconds, and the request was made just before the wait.
		pending = settling{in.Cluster.Resolved(), in.Pods, in.PodsProblem == "", began.Add(-2 * time.Second)}.pending()
		return pending == "", "", nil
	})
	if err != nil && ctx.Err() == nil {
		r.warn("the operation is complete, but the status has not settled: %s; see kubectl cnmsql status %s", pending, r.cluster.Name)
	}
	return nil
}

// settling is a Cluster just after an operation.
type settling struct {
	cluster   *api.Cluster
	pods      []corev1.Pod
	podsKnown bool
	// began separates the operation's effects from earlier faults, which are not awaited. A wrong clock only makes the
	// wait end early or last for settleTimeout.
	began time.Time
}

// pending returns what the status has yet to show, or "".
func (s settling) pending() string {
	st := &s.cluster.Status
	serving := slices.DeleteFunc(slices.Clone(st.InstanceNames), s.staysOut)
	if s.cluster.Hibernated() || !slices.Contains(serving, st.CurrentPrimary) {
		return ""
	}
	if l := st.PrimaryLease; l != nil && api.HolderInstance(l.Holder) != st.CurrentPrimary {
		return st.CurrentPrimary + " is not recorded as the lease holder"
	}
	for _, name := range serving {
		if s.podsKnown && s.readiness(name).Status != corev1.ConditionTrue {
			return name + " is not Ready"
		}
	}
	if s.phaseTrails(len(serving)) {
		return "the phase is " + string(st.Phase)
	}
	return s.pendingAckers(serving)
}

// staysOut reports whether an instance has a fault that waiting will not fix.
func (s settling) staysOut(name string) bool {
	st := &s.cluster.Status
	if slices.Contains(slices.Concat(st.FencedInstances, st.DivergedInstances, st.ReplicationBrokenInstances, st.FailedInstances), name) {
		return true
	}
	ready := s.readiness(name)
	return s.podsKnown && ready.Status != corev1.ConditionTrue && ready.LastTransitionTime.Time.Before(s.began)
}

// readiness is the Ready condition of an instance's Pod; zero if there is none.
func (s settling) readiness(name string) corev1.PodCondition {
	for n := range s.pods {
		for _, c := range s.pods[n].Status.Conditions {
			if s.pods[n].Name == name && c.Type == corev1.PodReady {
				return c
			}
		}
	}
	return corev1.PodCondition{}
}

// phaseTrails reports whether the phase still describes the operation, given how many instances should serve.
func (s settling) phaseTrails(serving int) bool {
	st := &s.cluster.Status
	if st.Phase != api.PhaseDegraded {
		return st.Phase == api.PhaseSwitchover || st.Phase == api.PhaseFailingOver || st.Phase == api.PhaseUpgrading && !st.Rollout.Underway()
	}
	degraded := meta.FindStatusCondition(st.Conditions, api.ConditionDegraded)
	recent := degraded != nil && degraded.LastTransitionTime.After(s.began)
	return int(st.ReadyInstances) < serving || recent && serving >= int(s.cluster.Spec.Instances)
}

func (s settling) pendingAckers(serving []string) string {
	c, st := s.cluster, &s.cluster.Status
	if !c.SemiSyncEnabled() || st.SemiSync == nil || st.ReadOnly() {
		return ""
	}
	for _, name := range st.InstanceNames {
		listed := slices.Contains(st.SemiSync.Ackers, name)
		cannot := name == st.CurrentPrimary || slices.Contains(st.FencedInstances, name)
		switch {
		case listed && cannot:
			return name + " is still recorded as an acknowledging replica"
		case !listed && !cannot && slices.Contains(serving, name) && !c.Spec.NeverPromotes(name):
			return name + " does not acknowledge commits"
		}
	}
	if len(st.SemiSync.Ackers) >= int(c.SyncReplicas()) && !st.SemiSync.Active ||
		meta.IsStatusConditionPresentAndEqual(st.Conditions, api.ConditionSemiSyncReady, metav1.ConditionUnknown) {
		return "semi-sync is not recorded as active"
	}
	return ""
}
