package topology

import (
	"cmp"
	"context"
	"fmt"
	"time"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/objects"
	"cnmsql.co/operator/controllers/runtime/preflight"
	"cnmsql.co/operator/controllers/topology/plan"
)

// createPod creates an instance's Pod. One that must clone requires the Cluster's CPU architecture; others prefer it.
func (r *Reconciler) createPod(ctx context.Context, c *api.Cluster, a plan.Action) error {
	instance := a.Instance
	pod, claim := objects.Pod(c, instance, r.Objects), &corev1.PersistentVolumeClaim{}
	if err := r.Client.Get(ctx, client.ObjectKeyFromObject(pod), claim); client.IgnoreNotFound(err) != nil {
		return fmt.Errorf("reading PersistentVolumeClaim %s: %w", instance, err)
	}
	_, hasRun := c.Status.GTIDExecutedByInstance[instance]
	if hasData := hasRun && claim.Spec.VolumeName != ""; hasData || instance == c.Status.CurrentPrimary || c.Status.Adopting() {
		r.architecture(c).Prefer(&pod.Spec)
	} else {
		r.architecture(c).Require(&pod.Spec)
	}
	if a.Replaces != "" && claim.Spec.VolumeName == "" {
		r.keepZones(ctx, c, pod, a.Replaces)
	}
	if a.Reclones {
		server := &pod.Spec.Containers[0]
		server.Env = append(server.Env, corev1.EnvVar{Name: "CNMSQL_RECLONED_AT", Value: r.Now().UTC().Format(time.RFC3339Nano)})
	}
	return r.create(ctx, c, pod)
}

// architecture is that of the primary or, without its report, of another instance.
func (r *Reconciler) architecture(c *api.Cluster) preflight.Architecture {
	for _, name := range append([]string{c.Status.CurrentPrimary}, c.Status.InstanceNames...) {
		sight := r.Instances.Look(client.ObjectKeyFromObject(c), name)
		if n := preflight.ArchitectureToClone(c, cmp.Or(sight.Report, sight.Last)); n != "" {
			return n
		}
	}
	return ""
}
