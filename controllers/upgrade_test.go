package controllers_test

import (
	"context"
	"slices"
	"testing"
	"time"

	. "github.com/onsi/gomega"
	corev1 "k8s.io/api/core/v1"
	eventsv1 "k8s.io/api/events/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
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

// Helm does not upgrade CRDs, and a namespaced installation may get its ClusterRole from an administrator later.
func TestClustersAreManagedWithoutNewerCRDsOrPermissions(t *testing.T) {
	tier.Slow(t)
	s, g := apitest.Start(t), NewWithT(t)
	g.SetDefaultEventuallyTimeout(time.Minute)
	g.SetDefaultEventuallyPollingInterval(50 * time.Millisecond)
	g.Expect(apiextensionsv1.AddToScheme(s.Scheme)).To(Succeed())
	ns := s.Namespace(t)
	var rights scope.Rights
	missing := func(g Gomega) error {
		live, err := client.New(s.Operator, client.Options{Scheme: s.Scheme})
		g.Expect(err).NotTo(HaveOccurred())
		rights, err = scope.RightsIn(t.Context(), live, ns)
		g.Expect(err).NotTo(HaveOccurred())
		return rights.NoBackups
	}
	g.Eventually(missing).Should(Succeed())

	for _, plural := range []string{"backups", "databases", "imagecatalogs", "clusterimagecatalogs"} {
		g.Expect(s.Client.Delete(t.Context(), &apiextensionsv1.CustomResourceDefinition{ObjectMeta: metav1.ObjectMeta{Name: plural + ".mysql.cnmsql.co"}})).To(Succeed())
	}
	role := &rbacv1.ClusterRole{}
	g.Expect(s.Client.Get(t.Context(), client.ObjectKey{Name: "operator"}, role)).To(Succeed())
	role.Rules = slices.DeleteFunc(role.Rules, func(r rbacv1.PolicyRule) bool { return r.APIGroups[0] == "batch" || r.APIGroups[0] == "apps" })
	g.Expect(s.Client.Update(t.Context(), role)).To(Succeed())
	explains := And(ContainSubstring("CRD backups.mysql.cnmsql.co"), ContainSubstring("may not list jobs.batch"))
	g.Eventually(func(g Gomega) {
		g.Expect(missing(g)).To(MatchError(explains))
		g.Expect([]error{rights.NoAccounts, rights.NoCatalogs, rights.NoClusterCatalogs}).To(HaveEach(MatchError(ContainSubstring("is not installed"))))
	}).Should(Succeed())

	cache, err := scope.CacheFor(rights)
	g.Expect(err).NotTo(HaveOccurred())
	mgr, err := ctrl.NewManager(s.Operator, ctrl.Options{
		Scheme: s.Scheme, Cache: cache, Metrics: server.Options{BindAddress: "0"}, Controller: config.Controller{SkipNameValidation: new(true)},
	})
	g.Expect(err).NotTo(HaveOccurred())
	g.Expect(controllers.SetupWithManager(t.Context(), mgr, controllers.Options{Rights: rights, OperatorImage: "operator"})).To(Succeed())
	ctx, stop := context.WithCancel(t.Context())
	done := make(chan error, 1)
	go func() { done <- mgr.Start(ctx) }()
	defer func() { stop(); <-done }()

	c := &api.Cluster{ObjectMeta: metav1.ObjectMeta{Namespace: ns, Name: "c1"}}
	c.Spec.Instances, c.Spec.ImageName, c.Spec.Storage.Size = 1, "mysql:8.4", resource.MustParse("1Gi")
	c.Spec.Backup = &api.BackupConfiguration{Store: api.Store{VolumeStore: &api.VolumeStore{ClaimName: "nfs"}}}
	c.Spec.Managed = &api.ManagedConfiguration{Roles: &[]api.ManagedRole{{Name: "reports"}}}
	s.Create(t, c)
	g.Eventually(func(g Gomega) {
		g.Expect(s.Client.Get(t.Context(), client.ObjectKeyFromObject(c), c)).To(Succeed())
		g.Expect(c.Status.Phase).NotTo(BeEmpty(), "the controller that performs failovers runs")
		g.Expect(s.Client.Get(t.Context(), client.ObjectKey{Namespace: ns, Name: "c1-rw"}, &corev1.Service{})).To(Succeed())
		g.Expect(c.Status.ManagedRolesStatus).NotTo(BeNil(), "managed roles need no CRD of their own")
		var events eventsv1.EventList
		g.Expect(s.Client.List(t.Context(), &events, client.InNamespace(ns))).To(Succeed())
		g.Expect(events.Items).To(ContainElement(And(HaveField("Reason", api.EventBackupsUnavailable), HaveField("Note", explains))))
	}).Should(Succeed())
}
