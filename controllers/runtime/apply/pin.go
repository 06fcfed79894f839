package apply

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/objects"
)

// This file points a Cluster's rw PinServices at one instance by name, for the moment in which the role labels move.
//
// Moving the labels takes two writes, and changes -ro and -r too. kube-proxy applies the first of those changes at once,
// and the others only after its sync period. A new selector replaces the endpoint in a single change (ADR 12).
//
// The topology reconciler sets the pin, and the PinServices reconciler releases it. A change of primary does not depend on
// either write: without a pin, the PinServices follow the labels.

// PinLinger is how long a pin stays after it is last needed. The EndpointSlice controller watches Pods and PinServices
// separately, and must have seen the new labels before it selects by them again.
const PinLinger = 2 * time.Second

// PinServices returns the desired PinServices that route to the primary, -rw first.
func PinServices(c *api.Cluster) []*corev1.Service {
	return slices.DeleteFunc(objects.RoleServices(c), func(s *corev1.Service) bool { return s.Spec.Selector[api.LabelRole] != api.RolePrimary })
}

// PinnedInstance returns the instance that a role Service is pinned to, or "".
func PinnedInstance(s *corev1.Service) string { return s.Spec.Selector[api.LabelInstance] }

// PinNeeded reports whether the labels do not yet route to a pinned instance, although it is the primary.
func PinNeeded(s *api.ClusterStatus, instance, roleLabel string) bool {
	return instance == s.CurrentPrimary && roleLabel != api.RolePrimary
}

// SetPin pins the rw PinServices to an instance. They still require its Pod to be routable and Ready.
func SetPin(ctx context.Context, cl client.Client, manager string, c *api.Cluster, instance string) error {
	for _, want := range PinServices(c) {
		live := &corev1.Service{}
		if err := cl.Get(ctx, client.ObjectKeyFromObject(want), live); client.IgnoreNotFound(err) != nil {
			return fmt.Errorf("reading Service %s: %w", want.Name, err)
		}
		if !metav1.IsControlledBy(live, c) {
			continue
		}
		delete(want.Spec.Selector, api.LabelRole)
		want.Spec.Selector[api.LabelInstance] = instance
		if err := SelectPinned(ctx, cl, manager, live, want.Spec.Selector); err != nil {
			return err
		}
	}
	return nil
}

// SelectPinned writes only the selector, so that an invalid template in the spec cannot prevent it. It fails if the Service has
// changed since it was read, so that a late request replaces no newer pin.
func SelectPinned(ctx context.Context, cl client.Client, manager string, live *corev1.Service, selector map[string]string) error {
	if maps.Equal(live.Spec.Selector, selector) {
		return nil
	}
	next := live.DeepCopy()
	next.Spec.Selector = selector
	patch := client.MergeFromWithOptions(live, client.MergeFromWithOptimisticLock{})
	if err := cl.Patch(ctx, next, patch, client.FieldOwner(manager)); err != nil {
		return fmt.Errorf("writing the selector of Service %s: %w", live.Name, err)
	}
	return nil
}
