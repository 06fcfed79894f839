package controllers_test

import (
	"context"
	"errors"
	"net/http"
	"os"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	. "github.com/onsi/gomega"
	coordinationv1 "k8s.io/api/coordination/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/rest"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/config"
	"sigs.k8s.io/controller-runtime/pkg/metrics"
	"sigs.k8s.io/controller-runtime/pkg/metrics/server"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers"
	"cnmsql.co/operator/controllers/runtime/scope"
	"cnmsql.co/operator/controllers/testing/apitest"
)

// runElected runs an operator with leader election. It counts its writes other than those of the election and events.
func runElected(t *testing.T, s *apitest.Server, lease types.NamespacedName) (writes *atomic.Int32, stop func()) {
	t.Helper()
	g := NewWithT(t)
	options := controllers.Options{OperatorImage: "operator", LeaderLease: lease}
	g.Eventually(func() (err error) {
		options.Rights, err = scope.RightsIn(t.Context(), s.Client, lease.Namespace)
		return errors.Join(err, options.Rights.NoBackups)
	}, time.Minute).Should(Succeed())
	cache, err := scope.CacheFor(options.Rights)
	g.Expect(err).NotTo(HaveOccurred())
	cfg, writes := rest.CopyConfig(s.Config), &atomic.Int32{}
	cfg.Wrap(func(next http.RoundTripper) http.RoundTripper {
		return roundTripper(func(r *http.Request) (*http.Response, error) {
			if r.Method != http.MethodGet && !strings.HasSuffix(r.URL.Path, lease.Name) && !strings.Contains(r.URL.Path, "/events") {
				writes.Add(1)
			}
			return next.RoundTrip(r)
		})
	})
	mgr, err := ctrl.NewManager(cfg, ctrl.Options{
		Scheme: s.Scheme, Cache: cache, Metrics: server.Options{BindAddress: "0"}, Controller: config.Controller{SkipNameValidation: new(true)},
	})
	g.Expect(err).NotTo(HaveOccurred())
	g.Expect(controllers.SetupWithManager(t.Context(), mgr, options)).To(Succeed())
	ctx, cancel := context.WithCancel(context.Background())
	done := make(chan struct{})
	go func() {
		defer close(done)
		if err := mgr.Start(ctx); err != nil {
			t.Errorf("the operator exited: %v", err)
		}
	}()
	stop = func() { cancel(); <-done }
	t.Cleanup(stop)
	return writes, stop
}

// sum adds up the gauges or counters of a metric that have a label with this value. It returns -1 if there are none.
func sum(g Gomega, name, label string) float64 {
	families, err := metrics.Registry.Gather()
	g.Expect(err).NotTo(HaveOccurred())
	total := -1.0
	for _, family := range families {
		for _, m := range family.GetMetric() {
			for _, l := range m.GetLabel() {
				if family.GetName() == name && l.GetValue() == label {
					total = max(total, 0) + m.GetGauge().GetValue() + m.GetCounter().GetValue()
				}
			}
		}
	}
	return total
}

// The test plays the other operator by writing the Lease.
func TestOperatorAlternatesBetweenStandbyAndLeader(t *testing.T) {
	if os.Getenv("CNMSQL_TEST_ALL") == "" {
		t.Skip("runs in make slice: CNMSQL_TEST_ALL is not set")
	}
	s, g := apitest.Start(t), NewWithT(t)
	g.SetDefaultEventuallyTimeout(time.Minute)
	g.SetDefaultEventuallyPollingInterval(50 * time.Millisecond)
	ns := s.Namespace(t)
	lease := &coordinationv1.Lease{
		ObjectMeta: metav1.ObjectMeta{Namespace: ns, Name: "operator.cnmsql.co"},
		Spec:       coordinationv1.LeaseSpec{HolderIdentity: new("other"), LeaseDurationSeconds: new(int32(3600))},
	}
	hold := func(holder string) {
		patch := `{"spec":{"holderIdentity":"` + holder + `","leaseDurationSeconds":3600}}`
		g.Expect(s.Client.Patch(t.Context(), lease, client.RawPatch(types.MergePatchType, []byte(patch)))).To(Succeed())
	}
	c := &api.Cluster{ObjectMeta: metav1.ObjectMeta{Namespace: ns, Name: "shop"}}
	c.Spec.Instances, c.Spec.ImageName, c.Spec.Storage.Size = 1, "mysql:8.4", resource.MustParse("1Gi")
	s.Create(t, lease, c)
	leads := func() float64 { return sum(g, "leader_election_master_status", lease.Name) }
	gauge := func() float64 { return sum(g, "cnmsql_cluster_instances", ns) }
	passes := func() float64 { return sum(g, "controller_runtime_reconcile_total", "services") }
	service := &corev1.Service{ObjectMeta: metav1.ObjectMeta{Namespace: ns, Name: "shop-rw"}}
	serviceExists := func() error { return s.Client.Get(t.Context(), client.ObjectKeyFromObject(service), service) }

	before := max(passes(), 0)
	writes, stop := runElected(t, s, client.ObjectKeyFromObject(lease))
	g.Eventually(passes).Should(BeNumerically(">", before))
	g.Eventually(leads).Should(BeZero())
	g.Expect(writes.Load()).To(BeZero())
	g.Expect(gauge()).To(BeNumerically("<", 0))

	hold("")
	g.Eventually(serviceExists).Should(Succeed())
	g.Eventually(gauge).Should(BeNumerically(">", 0))
	g.Expect(leads()).To(Equal(1.0))

	hold("other")
	g.Eventually(leads).Should(BeZero())
	g.Eventually(gauge).Should(BeNumerically("<", 0), "the standby still exports a Cluster's gauges")
	before = passes()
	g.Expect(s.Client.Delete(t.Context(), service)).To(Succeed())
	g.Eventually(passes).Should(BeNumerically(">", before))
	g.Expect(serviceExists()).NotTo(Succeed())

	hold("")
	g.Eventually(serviceExists).Should(Succeed())
	g.Eventually(gauge).Should(BeNumerically(">", 0))
	stop()
	g.Expect(s.Client.Get(t.Context(), client.ObjectKeyFromObject(lease), lease)).To(Succeed())
	g.Expect(lease.Spec.HolderIdentity).To(HaveValue(BeEmpty()))
	g.Expect(lease.Spec.LeaseDurationSeconds).To(HaveValue(BeEquivalentTo(5)))
}
