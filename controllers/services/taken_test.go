package services_test

import (
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	api "cnmsql.co/operator/api/v1alpha1"
)

// An additional Service must not overwrite a foreign Service of its name, nor delete it when it leaves the spec.
func TestAdditionalServiceDoesNotReplaceAForeignOne(t *testing.T) {
	foreign := &corev1.Service{
		ObjectMeta: metav1.ObjectMeta{Namespace: "shop", Name: "c1-a", Labels: map[string]string{api.LabelCluster: "c1"}},
		Spec:       corev1.ServiceSpec{Selector: map[string]string{"app": "else"}},
	}
	b := newBench(t, foreign)
	before := b.service(t, "c1-a").ResourceVersion
	b.patch(t, func(c *api.Cluster) {
		c.Spec.Managed = &api.ManagedConfiguration{Services: &api.ManagedServices{Additional: []api.ManagedService{
			{Name: "a", SelectorType: api.ServiceRW}, {Name: "b", SelectorType: api.ServiceRO},
		}}}
	})
	b.reconcile(t)
	b.service(t, "c1-b")
	if c := b.condition(t); c.Status != metav1.ConditionFalse || c.Reason != api.ReasonForeignObject || !strings.Contains(c.Message, "Service c1-a") {
		t.Errorf("condition %+v", c)
	}
	if len(b.events.Events) != 1 {
		t.Fatalf("%d events", len(b.events.Events))
	}
	if e := <-b.events.Events; !strings.Contains(e, "c1-a") {
		t.Errorf("event %q", e)
	}
	b.patch(t, func(c *api.Cluster) { c.Spec.Managed = nil })
	b.reconcile(t)
	if b.service(t, "c1-a").ResourceVersion != before {
		t.Error("the foreign Service was changed")
	}
	if c := b.condition(t); c.Status != metav1.ConditionTrue {
		t.Errorf("condition %+v", c)
	}
}
