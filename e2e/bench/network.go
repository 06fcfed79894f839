package main

import (
	"context"
	"fmt"
	"math/rand/v2"
	"time"

	corev1 "k8s.io/api/core/v1"
	discoveryv1 "k8s.io/api/discovery/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"cnmsql.co/operator/e2e/framework"
)

// prepareNetwork waits until kube-proxy would apply a change at once. With -busy, it instead changes an unrelated Service
// every second until stop is called.
func (b *bench) prepareNetwork(ctx context.Context) (stop func() error, err error) {
	if !b.busy {
		return func() error { return nil }, b.awaitQuietNetwork(ctx)
	}
	s := &corev1.Service{
		ObjectMeta: metav1.ObjectMeta{Namespace: namespace, GenerateName: "unrelated-"},
		Spec:       corev1.ServiceSpec{Ports: []corev1.ServicePort{{Port: 1}}},
	}
	if err := b.e.Client.Create(ctx, s); err != nil {
		return nil, fmt.Errorf("creating the unrelated Service: %w", err)
	}
	stopped, failure := make(chan struct{}), make(chan error, 1)
	go func() { failure <- b.keepChanging(ctx, s, stopped) }()
	// The fault must come at any point of the period.
	time.Sleep(rand.N(b.proxySync)) // #nosec G404 -- not a secret
	return func() error { close(stopped); return <-failure }, nil
}

func (b *bench) keepChanging(ctx context.Context, s *corev1.Service, stopped <-chan struct{}) error {
	for every := time.Tick(time.Second); ; {
		select {
		case <-stopped:
			return b.e.Client.Delete(ctx, s)
		case <-every:
		}
		patch := client.MergeFrom(s.DeepCopy())
		s.Spec.Ports[0].Port++
		if err := b.e.Client.Patch(ctx, s, patch); err != nil {
			return fmt.Errorf("changing the unrelated Service: %w", err)
		}
	}
}

// awaitQuietNetwork waits for two periods without a change: the last one may wait for a period, and then starts another.
func (b *bench) awaitQuietNetwork(ctx context.Context) error {
	versions, changed := map[string]string{}, time.Now()
	return framework.Await(ctx, "no change of any EndpointSlice", calmWithin, func(ctx context.Context) (bool, string, error) {
		all := &discoveryv1.EndpointSliceList{}
		err := b.e.Client.List(ctx, all)
		for _, s := range all.Items {
			if versions[s.Name] != s.ResourceVersion {
				versions[s.Name], changed = s.ResourceVersion, time.Now()
			}
		}
		return time.Since(changed) > 2*b.proxySync, "one has changed lately", err
	})
}
