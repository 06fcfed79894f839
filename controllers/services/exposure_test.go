package services_test

import (
	"testing"

	. "github.com/onsi/gomega"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	api "cnmsql.co/operator/api/v1alpha1"
)

func (b *bench) stored(t *testing.T) *api.Cluster {
	t.Helper()
	c := &api.Cluster{}
	NewWithT(t).Expect(b.Server.Live.Get(t.Context(), key, c)).To(Succeed())
	return c
}

// expose asks for load balancers, as a write that skipped the defaulting webhook does.
func (b *bench) expose(t *testing.T) {
	t.Helper()
	c := b.stored(t)
	c.Spec.MySQL.Parameters = nil
	c.Spec.Managed = &api.ManagedConfiguration{Services: &api.ManagedServices{Template: &api.ServiceTemplate{
		Spec: api.ServiceTemplateSpec{Type: corev1.ServiceTypeLoadBalancer, LoadBalancerSourceRanges: []string{"10.0.0.0/8"}},
	}}}
	NewWithT(t).Expect(b.Server.Update(t.Context(), c)).To(Succeed())
}

func TestANewClusterRequiresTLSEvenIfAdmissionSkippedIt(t *testing.T) {
	b, g := newBench(t), NewWithT(t)
	for range 2 { // The second time, its load balancers exist.
		b.expose(t)
		b.reconcile(t)
		g.Expect(b.stored(t).Spec.MySQL.Parameters).To(Equal(map[string]string{api.ParameterSecureTransport: "ON"}))
		g.Expect(b.service(t, "c1-rw").Spec.Type).To(Equal(corev1.ServiceTypeLoadBalancer))
	}
	g.Expect(b.events.Events).To(BeEmpty())
}

func TestAnUpgradeKeepsClearTextOnceAndStartsNoRollout(t *testing.T) {
	b, g := newBench(t), NewWithT(t)
	b.reconcile(t)
	rw := b.service(t, "c1-rw")
	rw.Annotations, rw.Spec.Type = nil, corev1.ServiceTypeLoadBalancer
	g.Expect(b.Server.Update(t.Context(), rw)).To(Succeed())
	b.expose(t)
	revision := b.stored(t).Revision()
	for range 3 {
		b.reconcile(t)
		g.Expect(b.stored(t).Spec.MySQL.Parameters).To(Equal(map[string]string{api.ParameterSecureTransport: "OFF"}))
		g.Expect(b.service(t, "c1-rw").Spec.Type).To(Equal(corev1.ServiceTypeLoadBalancer))
	}
	g.Expect(b.stored(t).Revision()).To(Equal(revision))
	g.Expect(b.events.Events).To(HaveLen(1))
	g.Expect(<-b.events.Events).To(ContainSubstring(api.EventTLSNotRequired))
	g.Expect(b.service(t, "c1-rw").Annotations).To(HaveKey(api.AnnotationProtocol))
}

func TestAServiceLeavesKubernetesOnlyOnceEveryServerRequiresTLS(t *testing.T) {
	b, g := newBench(t), NewWithT(t)
	c := b.stored(t)
	c.Status.InstanceNames = []string{"c1-1"}
	g.Expect(b.Server.Status().Update(t.Context(), c)).To(Succeed())
	pod := &corev1.Pod{ObjectMeta: metav1.ObjectMeta{
		Namespace: "shop", Name: "c1-1", Labels: c.Selector(), Annotations: map[string]string{api.AnnotationRevision: c.Revision()},
	}}
	g.Expect(b.Server.Create(t.Context(), pod)).To(Succeed())
	b.reconcile(t)
	b.expose(t)
	g.Expect(b.reconcile(t).RequeueAfter).To(BeNumerically(">", 0))
	g.Expect(b.service(t, "c1-rw").Spec).To(And(HaveField("Type", corev1.ServiceTypeClusterIP), HaveField("LoadBalancerSourceRanges", BeEmpty())))
	g.Expect(b.condition(t).Reason).To(Equal(api.ReasonTLSPending))

	pod.Annotations[api.AnnotationRevision] = b.stored(t).Revision()
	g.Expect(b.Server.Update(t.Context(), pod)).To(Succeed())
	b.reconcile(t)
	g.Expect(b.service(t, "c1-rw").Spec.Type).To(Equal(corev1.ServiceTypeLoadBalancer))
	g.Expect(b.condition(t).Status).To(Equal(metav1.ConditionTrue))
}
