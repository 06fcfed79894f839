package services

import (
	"context"
	"fmt"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/runtime/apply"
)

// spare is a pin that is no longer needed, and when that was first seen.
type spare struct {
	instance string
	since    time.Time
}

// releasePins makes pinned Services select by role again, once that changes no endpoint. It returns the names of those that
// were pinned, which this pass must not apply.
func (r *Reconciler) releasePins(ctx context.Context, c *api.Cluster) (pinned []string, err error) {
	key := client.ObjectKeyFromObject(c)
	before, _ := r.spares.Get(key)
	spares := map[string]spare{}
	for _, want := range apply.PinServices(c) {
		live, pod := &corev1.Service{}, &corev1.Pod{}
		if err := r.Client.Get(ctx, client.ObjectKeyFromObject(want), live); client.IgnoreNotFound(err) != nil {
			return nil, fmt.Errorf("reading Service %s: %w", want.Name, err)
		}
		instance := apply.PinnedInstance(live)
		if instance == "" || !metav1.IsControlledBy(live, c) {
			continue
		}
		pinned = append(pinned, want.Name)
		if err := r.Client.Get(ctx, client.ObjectKey{Namespace: c.Namespace, Name: instance}, pod); client.IgnoreNotFound(err) != nil {
			return nil, fmt.Errorf("reading Pod %s: %w", instance, err)
		}
		switch seen := before[want.Name]; {
		case apply.PinNeeded(&c.Status, instance, pod.Labels[api.LabelRole]):
		case seen.instance != instance:
			spares[want.Name] = spare{instance, time.Now()}
		case time.Since(seen.since) < apply.PinLinger:
			spares[want.Name] = seen
		default:
			if err := apply.SelectPinned(ctx, r.Client, Manager, live, want.Spec.Selector); err != nil {
				return nil, err
			}
		}
	}
	r.spares.Put(key, spares)
	return pinned, nil
}
