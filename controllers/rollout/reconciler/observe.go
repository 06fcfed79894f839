package reconciler

import (
	"context"
	"fmt"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/objects"
	"cnmsql.co/operator/controllers/rollout"
	"cnmsql.co/operator/controllers/topology/facts"
	"cnmsql.co/operator/internal/pod/podlayout"
)

// indexBackups finds the Backups of a Cluster. Those of a whole namespace can be too many to copy.
const indexBackups = "rollout.cluster"

func clusterOfBackup(o client.Object) []string {
	if b, ok := o.(*api.Backup); ok {
		return []string{b.Spec.Cluster.Name}
	}
	return nil
}

// observe reads only from caches.
func (r *reconciler) observe(ctx context.Context, c *api.Cluster) (rollout.Input, *facts.Facts, error) {
	in := rollout.Input{Now: r.now(), Cluster: c}
	ours := []client.ListOption{client.InNamespace(c.Namespace), client.MatchingLabels(c.Selector())}
	pods, claims := &corev1.PodList{}, &corev1.PersistentVolumeClaimList{}
	if err := r.client.List(ctx, pods, ours...); err != nil {
		return in, nil, fmt.Errorf("listing Pods: %w", err)
	}
	if err := r.client.List(ctx, claims, ours...); err != nil {
		return in, nil, fmt.Errorf("listing PVCs: %w", err)
	}
	f := facts.Of(c, pods.Items, claims.Items)
	f.Now, f.Objects, f.Sights = in.Now, r.objects, map[string]facts.Sight{}
	for name, pod := range f.Pods() {
		if report, age, ok := r.instances.Report(client.ObjectKeyFromObject(c), name); ok && report.PodUID == string(pod.UID) {
			f.Sights[name] = facts.Sight{Report: &report, Age: age, Asked: true}
		}
	}
	s := f.Snapshot()
	in.SpecProblem = s.SpecProblem
	for _, seen := range s.Instances {
		i := rollout.Instance{Instance: seen}
		if pod := f.Pods()[i.Name]; pod != nil {
			i.Revision, i.Image = pod.Annotations[api.AnnotationRevision], objects.RequestedImage(c, pod)
			i.CreatedAt, i.Restarts, i.Size = pod.CreationTimestamp.Time, restarts(pod), rollout.ReadPodSize(pod)
		}
		in.Instances = append(in.Instances, i)
	}
	if old := c.Status.Rollout; r.backups && old.Open() && old.State != api.RolloutHalted {
		backups := &api.BackupList{}
		if err := r.client.List(ctx, backups, client.InNamespace(c.Namespace), client.MatchingFields{indexBackups: c.Name}); err != nil {
			return in, nil, fmt.Errorf("listing Backups: %w", err)
		}
		in.Backups = backups.Items
	}
	return in, f, nil
}

func restarts(pod *corev1.Pod) int32 {
	for _, s := range pod.Status.ContainerStatuses {
		if s.Name == podlayout.ContainerMySQL {
			return s.RestartCount
		}
	}
	return 0
}

// checking reports whether the stored status allows a trial Pod. Only then is one created, so only then can one exist.
func checking(c *api.Cluster) bool {
	s := c.Status.Rollout
	return s != nil && !s.Checked && s.Version == "" && (s.State == api.RolloutChecking || s.State == api.RolloutBlocked)
}

// observeTrial sets in.Trial, and returns the Cluster's trial Pod if there is one. The Pod is not cached.
func (r *reconciler) observeTrial(ctx context.Context, in *rollout.Input) (*corev1.Pod, error) {
	c := in.Cluster
	statusLost := c.Status.Rollout == nil && c.Status.CurrentPrimary != "" && c.Spec.PrimaryUpdateStrategy != ""
	if !checking(c) && !statusLost {
		return nil, nil
	}
	pod := &corev1.Pod{}
	switch err := r.live.Get(ctx, client.ObjectKey{Namespace: c.Namespace, Name: objects.TrialPodName(c)}, pod); {
	case apierrors.IsNotFound(err):
		return nil, nil
	case err != nil:
		return nil, fmt.Errorf("reading the trial Pod: %w", err)
	case !metav1.IsControlledBy(pod, c):
		in.Trial = &rollout.Trial{Reason: api.ReasonForeignObject, Problem: "a Pod of that name does not belong to this Cluster: delete or rename it"}
		return nil, nil
	}
	in.Trial = rollout.ReadTrial(c, pod, in.Now)
	return pod, nil
}
