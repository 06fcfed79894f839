package controllers_test

import (
	"context"
	"errors"
	"net/http"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/go-logr/logr/funcr"
	. "github.com/onsi/gomega"
	coordinationv1 "k8s.io/api/coordination/v1"
	corev1 "k8s.io/api/core/v1"
	eventsv1 "k8s.io/api/events/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/rest"
	"k8s.io/klog/v2"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/config"
	"sigs.k8s.io/controller-runtime/pkg/metrics/server"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers"
	"cnmsql.co/operator/controllers/runtime/scope"
	"cnmsql.co/operator/controllers/testing/apitest"
	"cnmsql.co/operator/internal/testing/tier"
)

// transcript collects the operator's log, and a line for each create that the API server refuses.
type transcript struct {
	mu    sync.Mutex
	lines []string
}

func (l *transcript) add(line string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.lines = append(l.lines, line)
}

func (l *transcript) with(parts ...string) (lines []string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, line := range l.lines {
		if !slices.ContainsFunc(parts, func(part string) bool { return !strings.Contains(line, part) }) {
			lines = append(lines, line)
		}
	}
	return lines
}

type roundTripper func(*http.Request) (*http.Response, error)

func (f roundTripper) RoundTrip(r *http.Request) (*http.Response, error) { return f(r) }

// runOperator runs all controllers for one namespace until the test ends.
func runOperator(t *testing.T, s *apitest.Server, ns string) *transcript {
	t.Helper()
	g, seen := NewWithT(t), &transcript{}
	log := funcr.NewJSON(seen.add, funcr.Options{Verbosity: 1})
	cfg := rest.CopyConfig(s.Operator)
	cfg.Wrap(func(next http.RoundTripper) http.RoundTripper {
		return roundTripper(func(r *http.Request) (*http.Response, error) {
			response, err := next.RoundTrip(r)
			if err == nil && r.Method == http.MethodPost && response.StatusCode == http.StatusForbidden {
				seen.add("refused POST " + r.URL.Path)
			}
			return response, err
		})
	})
	live, err := client.New(cfg, client.Options{Scheme: s.Scheme})
	g.Expect(err).NotTo(HaveOccurred())
	options := controllers.Options{OperatorImage: "operator"}
	g.Eventually(func() (err error) {
		options.Rights, err = scope.RightsIn(t.Context(), live, ns)
		return errors.Join(err, options.Rights.NoBackups)
	}, time.Minute).Should(Succeed())
	cache, err := scope.CacheFor(options.Rights)
	g.Expect(err).NotTo(HaveOccurred())
	mgr, err := ctrl.NewManager(cfg, ctrl.Options{
		Scheme: s.Scheme, Cache: cache, Logger: log, Metrics: server.Options{BindAddress: "0"},
		Controller:  config.Controller{SkipNameValidation: new(true)},
		BaseContext: func() context.Context { return klog.NewContext(context.Background(), log) },
	})
	g.Expect(err).NotTo(HaveOccurred())
	g.Expect(controllers.SetupWithManager(t.Context(), mgr, options)).To(Succeed())
	ctx, stop := context.WithCancel(context.Background())
	done := make(chan error, 1)
	go func() { done <- mgr.Start(ctx) }()
	t.Cleanup(func() { stop(); <-done })
	return seen
}

// There is no namespace controller here, so the namespace stays terminating. To the operator, a Cluster whose objects
// were never created is one whose objects have all been deleted.
func TestADeletedNamespaceGetsNoObjectsAndNoErrors(t *testing.T) {
	tier.Slow(t)
	s, g := apitest.Start(t), NewWithT(t)
	g.SetDefaultEventuallyTimeout(time.Minute)
	g.SetDefaultEventuallyPollingInterval(50 * time.Millisecond)
	ns := s.Namespace(t)
	named := func(name string) metav1.ObjectMeta { return metav1.ObjectMeta{Namespace: ns, Name: name} }

	fresh := &api.Cluster{ObjectMeta: named("fresh")}
	fresh.Spec.Instances, fresh.Spec.ImageName, fresh.Spec.Storage.Size = 1, "mysql:8.4", resource.MustParse("1Gi")
	fresh.Spec.Backup = &api.BackupConfiguration{Store: api.Store{VolumeStore: &api.VolumeStore{ClaimName: "nfs"}}}
	established := &api.Cluster{ObjectMeta: named("established"), Spec: *fresh.Spec.DeepCopy()}
	schedule := &api.ScheduledBackup{ObjectMeta: named("often")}
	schedule.Spec.Cluster.Name, schedule.Spec.Schedule = established.Name, "* * * * * *"
	backup := &api.Backup{ObjectMeta: named("b1")}
	backup.Spec.Cluster.Name = established.Name
	// Without its claim the archive reconciler would stop before it tries to create anything.
	claim := &corev1.PersistentVolumeClaim{ObjectMeta: named("nfs")}
	claim.Spec.AccessModes = []corev1.PersistentVolumeAccessMode{corev1.ReadWriteMany}
	claim.Spec.Resources.Requests = corev1.ResourceList{corev1.ResourceStorage: resource.MustParse("1Gi")}
	s.Create(t, claim, fresh, established, schedule, backup)
	established.Status = api.ClusterStatus{
		CurrentPrimary: "established-1", CurrentPrimaryGeneration: 1, EstablishedAt: new(metav1.Now()),
		InstanceNames: []string{"established-1"}, LatestGeneratedNode: 1,
	}
	g.Expect(s.Client.Status().Update(t.Context(), established)).To(Succeed())
	g.Expect(s.Client.Delete(t.Context(), &corev1.Namespace{ObjectMeta: metav1.ObjectMeta{Name: ns}})).To(Succeed())
	g.Eventually(func() bool { return scope.NamespaceTerminating(t.Context(), s.Client, ns) }).Should(BeTrue())

	seen := runOperator(t, s, ns)
	for _, name := range []string{"topology", "services", "lease", "credentials", "archive", "scheduledbackup"} {
		g.Eventually(seen.with).WithArguments("the namespace is being deleted", `"controller":"`+name+`"`).ShouldNot(BeEmpty(), name)
	}
	g.Eventually(seen.with).WithArguments("refused POST", "/events").ShouldNot(BeEmpty())
	g.Eventually(func(g Gomega) {
		g.Expect(s.Client.Get(t.Context(), client.ObjectKeyFromObject(backup), backup)).To(Succeed())
		g.Expect(backup.Status.Conditions).NotTo(BeEmpty())
	}).Should(Succeed())
	g.Consistently(seen.with, 500*time.Millisecond).WithArguments(`"error":`).Should(BeEmpty())

	for _, list := range []client.ObjectList{&corev1.ServiceList{}, &corev1.SecretList{}, &coordinationv1.LeaseList{}, &eventsv1.EventList{}} {
		g.Expect(s.Client.List(t.Context(), list, client.InNamespace(ns))).To(Succeed())
		g.Expect(meta.LenList(list)).To(BeZero(), "%T", list)
	}
	g.Expect(s.Client.Get(t.Context(), client.ObjectKeyFromObject(fresh), fresh)).To(Succeed())
	g.Expect(meta.FindStatusCondition(fresh.Status.Conditions, api.ConditionServicesReady).Message).To(ContainSubstring("the namespace is being deleted"))
}
