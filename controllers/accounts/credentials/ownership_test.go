package credentials

import (
	"testing"

	. "github.com/onsi/gomega"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
)

func TestASecretOfAnotherClusterIsRefused(t *testing.T) {
	for _, tc := range []struct{ secret, user, named, want string }{
		{"db-eu-root", "eu_root", "", api.ReasonForeignObject},
		{"db-eu-app", "EU_app", "", api.ReasonForeignObject},
		{"db-eu-replication", "eu-replication", "", api.ReasonForeignObject},
		{"db-eu-control", "eu_control", "", api.ReasonForeignObject},
		{"db-eu-root", "eu_root", "db-eu-root", api.ReasonReconciled},
		{"db-eu-app", "app", "", api.ReasonReconciled}, // the user's copy of db-app
	} {
		g, c, s := NewWithT(t), aCluster(), stored(tc.secret, map[string]string{"username": tc.user, "password": "theirs"})
		c.Name, s.Labels = "db-eu", map[string]string{api.LabelCluster: "db"}
		c.Spec.RootPasswordSecret = &corev1.LocalObjectReference{Name: tc.named}
		b, key := newBench(t, c, s), client.ObjectKeyFromObject(c)
		g.Expect(b.Reconcile(t.Context(), ctrl.Request{NamespacedName: key})).To(BeZero())
		g.Expect(b.Server.Live.Get(t.Context(), key, c)).To(Succeed())
		g.Expect(c.Status.Conditions).To(ConsistOf(HaveField("Reason", tc.want)), "%+v", tc)
		g.Expect(Logins(t.Context(), b.Server.Live, c)).
			To(ContainElement(And(HaveField("Secret", tc.secret), HaveField("Usable", tc.want == api.ReasonReconciled))))
		g.Expect(b.data(t, tc.secret)).To(HaveLen(2))
	}
}

func TestOnlyAReplacementByHandBecomesAGeneratedSecret(t *testing.T) {
	established, later := metav1.Unix(2000, 0), metav1.Unix(3000, 0)
	for name, tc := range map[string]struct {
		meta    metav1.ObjectMeta
		adopted bool
	}{
		"kubectl create":       {metav1.ObjectMeta{CreationTimestamp: later}, true},
		"kubectl apply":        {metav1.ObjectMeta{CreationTimestamp: later, Annotations: map[string]string{corev1.LastAppliedConfigAnnotation: "{}"}}, true},
		"provided beforehand":  {metav1.ObjectMeta{CreationTimestamp: metav1.Unix(1000, 0)}, false},
		"Helm":                 {metav1.ObjectMeta{CreationTimestamp: later, Labels: map[string]string{"app.kubernetes.io/managed-by": "Helm"}}, false},
		"Argo CD":              {metav1.ObjectMeta{CreationTimestamp: later, Annotations: map[string]string{"argocd.argoproj.io/tracking-id": "a"}}, false},
		"another controller's": {metav1.ObjectMeta{CreationTimestamp: later, OwnerReferences: []metav1.OwnerReference{{UID: "other"}}}, false},
	} {
		t.Run(name, func(t *testing.T) {
			g, c, s := NewWithT(t), aCluster(), stored("", map[string]string{"username": "app", "password": "p"})
			c.Status.EstablishedAt, s.ObjectMeta = &established, tc.meta
			s.Namespace, s.Name = "shop", "c1-app"
			b := newBench(t, c, s)
			b.reconcile(t)
			if tc.adopted {
				g.Expect(b.data(t, s.Name)).To(And(HaveLen(7), HaveKeyWithValue("uri", "mysql://app:p@c1-rw.shop.svc:3306/app")))
				g.Expect(b.Get(t.Context(), client.ObjectKeyFromObject(s), s)).To(Succeed())
				g.Expect(metav1.IsControlledBy(s, c)).To(BeTrue(), "the plugin rotates only such a Secret")
				b.Taken()
				b.reconcile(t)
			}
			g.Expect(b.Taken()).NotTo(ContainElement(ContainSubstring(s.Name)))
		})
	}
}
