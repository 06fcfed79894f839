package suite

import (
	"context"
	"slices"
	"strings"
	"testing"
	"time"

	. "github.com/onsi/gomega"
	corev1 "k8s.io/api/core/v1"
	discoveryv1 "k8s.io/api/discovery/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"cnmsql.co/operator/e2e/framework"
)

// The last release's instance managers keep running under the checkout's operator.
func TestRWChangesOnceAfterAnUpgrade(t *testing.T) {
	extended(featureOperator).require(t)
	e, g := environment(t), NewWithT(t)
	removeAllClusters(t, e)
	installLastRelease(t, e)
	key := createReady(t, e, newCluster("routing", 3))
	explainFailure(t, e, key)
	rw := client.ObjectKey{Namespace: key.Namespace, Name: key.Name + "-rw"}
	selector := func() (map[string]string, error) {
		s := &corev1.Service{}
		err := e.Client.Get(t.Context(), rw, s)
		return s.Spec.Selector, err
	}
	byRole, err := selector()
	must(t, err)
	routes := watchEndpoints(t, e, rw)

	stop := keepConnecting(t, e, key)
	must(t, installCheckout(t.Context(), e))
	patch(`{"spec":{"inheritedMetadata":{"labels":{"upgraded":"yes"}}}}`)(t, e, key)
	g.Eventually(func() (string, error) {
		return e.Kubectl(t.Context(), "-n", key.Namespace, "get", "services", "-l", "upgraded", "-o", "name")
	}, "1m", "1s").Should(ContainSubstring(rw.Name), "the new operator has written the Service")
	g.Expect(stop()).To(Succeed())

	whileWritingWithoutDivergence(t, e, key, func() { makePrimary(t, e, key, "routing-2") })
	g.Eventually(selector, "30s").Should(Equal(byRole))
	g.Expect(routes()).To(Equal([]string{"routing-1", "routing-2"}))
}

// watchEndpoints records each set of Pods that a Service lists, until the returned function is called.
func watchEndpoints(t *testing.T, e *framework.Environment, service client.ObjectKey) func() []string {
	t.Helper()
	w, err := e.Client.Watch(t.Context(), &discoveryv1.EndpointSliceList{},
		client.InNamespace(service.Namespace), client.MatchingLabels{discoveryv1.LabelServiceName: service.Name})
	must(t, err)
	seen := make(chan []string, 1)
	go func() {
		var sets []string
		for event := range w.ResultChan() {
			if slice, ok := event.Object.(*discoveryv1.EndpointSlice); ok {
				pods := make([]string, 0, len(slice.Endpoints))
				for _, endpoint := range slice.Endpoints {
					pods = append(pods, endpoint.TargetRef.Name)
				}
				sets = append(sets, strings.Join(pods, " "))
			}
		}
		seen <- slices.Compact(sets)
	}()
	return func() []string { w.Stop(); return <-seen }
}

// keepConnecting opens a new connection through -rw every 50 ms. stop returns the first failure.
func keepConnecting(t *testing.T, e *framework.Environment, key client.ObjectKey) (stop func() error) {
	t.Helper()
	database, err := e.Database(t.Context(), key)
	must(t, err)
	db, err := database.Open(key.Name + "-rw")
	must(t, err)
	t.Cleanup(func() { _ = db.Close() })
	db.SetMaxIdleConns(0)
	NewWithT(t).Eventually(db.PingContext, "30s").WithContext(t.Context()).Should(Succeed())
	running, cancel := context.WithCancel(t.Context())
	failure := make(chan error, 1)
	go func() {
		for range time.Tick(50 * time.Millisecond) {
			if err := db.PingContext(t.Context()); err != nil || running.Err() != nil {
				failure <- err
				return
			}
		}
	}()
	return func() error { cancel(); return <-failure }
}
