package suite

import (
	"context"
	"slices"
	"sync"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/e2e/framework"
)

// watchTransitions records every version of a Cluster's primaryTransition from now until the test ends, also across an
// outage of the API server. The returned function lists them.
func watchTransitions(t *testing.T, e *framework.Environment, key client.ObjectKey) func() []*api.PrimaryTransition {
	t.Helper()
	var (
		mu      sync.Mutex
		seen    []*api.PrimaryTransition
		running sync.WaitGroup
	)
	list := &api.ClusterList{}
	must(t, e.Client.List(t.Context(), list, client.InNamespace(key.Namespace)))
	revision := list.ResourceVersion
	follow := func(ctx context.Context) (bool, string, error) {
		w, err := e.Client.Watch(ctx, &api.ClusterList{}, &client.ListOptions{Namespace: key.Namespace, Raw: &metav1.ListOptions{ResourceVersion: revision}})
		if err != nil {
			return false, "", err
		}
		defer w.Stop()
		for event := range w.ResultChan() {
			switch o := event.Object.(type) {
			case *api.Cluster:
				revision = o.ResourceVersion
				if o.Name == key.Name && o.Status.PrimaryTransition != nil {
					mu.Lock()
					seen = append(seen, o.Status.PrimaryTransition)
					mu.Unlock()
				}
			case *metav1.Status:
				if o.Reason == metav1.StatusReasonExpired || o.Reason == metav1.StatusReasonGone {
					t.Errorf("the watch of %s has missed changes: %s", key.Name, o.Message)
					return true, "", nil
				}
			}
		}
		return false, "", nil
	}
	// The wait ends with the test's context, which is cancelled before the cleanup.
	running.Go(func() { _ = framework.Await(t.Context(), "the end of the test", 24*time.Hour, follow) })
	t.Cleanup(running.Wait)
	return func() []*api.PrimaryTransition {
		mu.Lock()
		defer mu.Unlock()
		return slices.Clone(seen)
	}
}
