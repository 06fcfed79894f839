package declared

import (
	"context"
	"testing"
	"time"

	. "github.com/onsi/gomega"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/util/workqueue"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"
	"sigs.k8s.io/controller-runtime/pkg/source"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/runtime/scope"
	"cnmsql.co/operator/controllers/testing/apitest"
	"cnmsql.co/operator/internal/testing/tier"
)

// This runs with the operator's permissions and caches, and only watches start a pass.
func TestChangesOfObjectsSecretsAndTheClusterReachThePrimary(t *testing.T) {
	tier.Slow(t)
	s, g, ctx := apitest.Start(t), NewWithT(t), t.Context()
	g.SetDefaultEventuallyTimeout(time.Minute)
	g.SetDefaultEventuallyPollingInterval(50 * time.Millisecond)
	ns, primary := s.Namespace(t), newServer()
	primary.report = primaryReport(0)
	s.Run(t, func(mgr ctrl.Manager) error {
		secrets, err := scope.Secrets(mgr, ns)
		if err != nil {
			return err
		}
		never := source.Func(func(context.Context, workqueue.TypedRateLimitingInterface[reconcile.Request]) error { return nil })
		return SetupWithManager(ctx, mgr, Options{Instances: primary, Changes: never, Secrets: secrets})
	}, ns)
	named := func(name string) metav1.ObjectMeta { return metav1.ObjectMeta{Namespace: ns, Name: name} }
	reload := func(o client.Object) error { return s.Client.Get(ctx, client.ObjectKeyFromObject(o), o) }

	u, d := &api.DatabaseUser{ObjectMeta: named("ann")}, &api.Database{ObjectMeta: named("shop")}
	u.Spec.Cluster.Name, u.Spec.PasswordSecret, u.Spec.ReclaimPolicy = "c1", passwordIn("pw"), api.DropPolicyDelete
	d.Spec.Cluster.Name, d.Spec.ReclaimPolicy = "c1", api.DropPolicyDelete
	d.Spec.Users = []api.DatabaseAccount{{Name: "bob", PasswordSecret: passwordIn("pw")}}
	secret := &corev1.Secret{ObjectMeta: named("pw"), StringData: map[string]string{"password": "one"}}
	s.Create(t, secret, u, d)
	g.Eventually(func() (string, error) { err := reload(u); return u.Status.Message, err }).Should(ContainSubstring("Cluster c1 does not exist"))

	c := &api.Cluster{ObjectMeta: named("c1")}
	c.Spec.Instances, c.Spec.Storage.Size = 1, resource.MustParse("1Gi")
	c.Spec.Managed = &api.ManagedConfiguration{Roles: &[]api.ManagedRole{{Name: "reports"}}}
	s.Create(t, c)
	g.Eventually(primary.password).WithArguments("ann").Should(Equal("one"))
	g.Eventually(func(g Gomega) {
		g.Expect(reload(c)).To(Succeed())
		g.Expect(c.Status.ManagedRolesStatus).To(HaveValue(HaveField("ByStatus", HaveKeyWithValue(api.RolesReconciled, []string{"reports"}))))
		g.Expect(reload(d)).To(Succeed())
		g.Expect(d.Status.PasswordStatus).To(HaveKeyWithValue("bob@%", secret.ResourceVersion))
	}).Should(Succeed())

	for name, accounts := range map[string][]string{"pw": {"ann", "bob"}, "c1-reports": {"reports"}} {
		change := client.RawPatch(client.Merge.Type(), []byte(`{"stringData":{"password":"two"}}`))
		g.Expect(s.Client.Patch(ctx, &corev1.Secret{ObjectMeta: named(name)}, change)).To(Succeed())
		for _, account := range accounts {
			g.Eventually(primary.password).WithArguments(account).Should(Equal("two"))
		}
	}

	g.Expect(s.Client.Delete(ctx, u)).To(Succeed())
	g.Eventually(reload).WithArguments(u).Should(MatchError(apierrors.IsNotFound, "not found"))
	g.Expect(primary.password("ann")).To(BeEmpty())
	g.Expect(s.Client.Delete(ctx, c)).To(Succeed())
	g.Eventually(func() ([]string, error) {
		d = &api.Database{ObjectMeta: named("shop")}
		err := reload(d)
		return d.Finalizers, err
	}).Should(BeEmpty())
	g.Expect(primary.password("bob")).To(Equal("two"))
}
