package apply

import (
	"context"
	"errors"
	"fmt"
	"slices"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/objects"
)

// This file deletes the objects of removed instances, and those that are no longer in the Cluster's spec.
//
// Invariants:
//   - An instance counts as removed if objects.Removed is true and the API server, not a cache, has no Pod for it. A
//     terminating Pod still needs its DNS name, its certificate and its ServiceAccount.
//   - Only objects that this Cluster controls (by UID) are deleted, each with its own UID as a precondition. Such an
//     object has the label of a removed instance, or is no longer wanted.
//   - No request reaches the API server while there is nothing to delete.

// SweepRemoved deletes the objects of removed instances. kinds are empty lists of the kinds to delete. c lists and deletes
// the objects, and live checks whether an instance has a Pod. It continues after an error and joins all errors. An
// object that is already gone is not an error.
func SweepRemoved(ctx context.Context, c client.Client, live client.Reader, cluster *api.Cluster, kinds ...client.ObjectList) error {
	s := &sweeper{client: c, live: live, cluster: cluster, pods: map[string]bool{}}
	var failed error
	for _, list := range kinds {
		failed = errors.Join(failed, s.kind(ctx, list))
	}
	return failed
}

// SweepUnwanted deletes the Cluster's objects of one kind that belong to no instance and are not in wanted. list is an empty
// list of that kind. It continues after an error.
func SweepUnwanted(ctx context.Context, c client.Client, cluster *api.Cluster, list client.ObjectList, wanted []string) error {
	return each(ctx, c, cluster, list, func(o client.Object) error {
		if o.GetLabels()[api.LabelInstance] != "" || slices.Contains(wanted, o.GetName()) {
			return nil
		}
		return discard(ctx, c, o, "it is no longer in the spec")
	})
}

// SweepNeedless deletes the objects of one kind that are not in needed, including those of current instances. It does
// nothing if the status lists no instances, because the status may have been lost.
func SweepNeedless(ctx context.Context, c client.Client, cluster *api.Cluster, list client.ObjectList, needed []string) error {
	if len(cluster.Status.InstanceNames) == 0 {
		return nil
	}
	return each(ctx, c, cluster, list, func(o client.Object) error {
		instance := o.GetLabels()[api.LabelInstance]
		if slices.Contains(needed, o.GetName()) || instance != "" && !slices.Contains(cluster.Status.InstanceNames, instance) {
			return nil // Removed handles the objects of unlisted instances
		}
		return discard(ctx, c, o, "it is no longer in the spec")
	})
}

// each calls do for the objects of one kind that this Cluster controls and that are not being deleted. It joins all
// errors.
func each(ctx context.Context, c client.Client, cluster *api.Cluster, list client.ObjectList, do func(client.Object) error) error {
	ours := []client.ListOption{client.InNamespace(cluster.Namespace), client.MatchingLabels{api.LabelCluster: cluster.Name}}
	if err := c.List(ctx, list, ours...); err != nil {
		return fmt.Errorf("listing %T: %w", list, err)
	}
	var failed error
	err := meta.EachListItem(list, func(item runtime.Object) error {
		if o, ok := item.(client.Object); ok && o.GetDeletionTimestamp() == nil && metav1.IsControlledBy(o, cluster) {
			failed = errors.Join(failed, do(o))
		}
		return nil
	})
	return errors.Join(failed, err)
}

// discard deletes o, provided that its UID is unchanged. An object that is already gone is not an error.
func discard(ctx context.Context, c client.Client, o client.Object, why string) error {
	uid := o.GetUID()
	err := c.Delete(ctx, o, client.Preconditions{UID: &uid})
	if apierrors.IsNotFound(err) {
		return nil
	}
	if err != nil {
		return fmt.Errorf("deleting %T %s (%s): %w", o, o.GetName(), why, err)
	}
	ctrl.LoggerFrom(ctx).Info("deleted", "kind", fmt.Sprintf("%T", o), "name", o.GetName(), "why", why)
	return nil
}

// sweeper is one pass over one Cluster.
type sweeper struct {
	client  client.Client
	live    client.Reader
	cluster *api.Cluster
	// pods caches whether each instance has a Pod.
	pods map[string]bool
}

func (s *sweeper) kind(ctx context.Context, list client.ObjectList) error {
	return each(ctx, s.client, s.cluster, list, func(o client.Object) error { return s.object(ctx, o) })
}

// object deletes o if its instance was removed and has no Pod.
func (s *sweeper) object(ctx context.Context, o client.Object) error {
	instance := o.GetLabels()[api.LabelInstance]
	if !objects.Removed(s.cluster, instance) {
		return nil
	}
	if has, err := s.hasPod(ctx, instance); has || err != nil {
		return err
	}
	return discard(ctx, s.client, o, "its instance "+instance+" was removed")
}

func (s *sweeper) hasPod(ctx context.Context, instance string) (bool, error) {
	if has, known := s.pods[instance]; known {
		return has, nil
	}
	err := s.live.Get(ctx, client.ObjectKey{Namespace: s.cluster.Namespace, Name: instance}, &corev1.Pod{})
	if client.IgnoreNotFound(err) != nil {
		return false, fmt.Errorf("reading Pod %s: %w", instance, err)
	}
	s.pods[instance] = err == nil
	return err == nil, nil
}
