package services_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
)

// cloud writes what a cloud's load balancer controller and the API server add to a Service. The values that change over
// time differ with each call.
func (b *bench) cloud(t *testing.T, name string, call int) {
	t.Helper()
	s := b.service(t, name)
	if s.Annotations == nil {
		s.Annotations = map[string]string{}
	}
	s.Annotations["cloud.example.com/id"] = "lb-7"
	s.Annotations["cloud.example.com/checked"] = fmt.Sprint(call)
	s.Finalizers = []string{"service.kubernetes.io/load-balancer-cleanup"}
	s.Spec.ClusterIP, s.Spec.ClusterIPs = "10.0.0.7", []string{"10.0.0.7"}
	s.Spec.IPFamilies = []corev1.IPFamily{corev1.IPv4Protocol}
	s.Spec.Ports[0].NodePort = 31306
	s.Spec.HealthCheckNodePort = 31307
	s.Spec.LoadBalancerClass = new("cloud")
	s.Spec.AllocateLoadBalancerNodePorts = new(true)
	if err := b.Update(t.Context(), s, client.FieldOwner("cloud")); err != nil {
		t.Fatal(err)
	}
	s.Status.LoadBalancer.Ingress = []corev1.LoadBalancerIngress{{IP: fmt.Sprintf("192.0.2.%d", call)}}
	if err := b.Status().Update(t.Context(), s, client.FieldOwner("cloud")); err != nil {
		t.Fatal(err)
	}
	b.Taken()
}

// kept reports whether s still has everything that cloud wrote in that call.
func kept(s *corev1.Service, call int) bool {
	return s.Annotations["cloud.example.com/id"] == "lb-7" && s.Annotations["cloud.example.com/checked"] == fmt.Sprint(call) &&
		len(s.Finalizers) == 1 && s.Spec.ClusterIP == "10.0.0.7" && slices.Equal(s.Spec.ClusterIPs, []string{"10.0.0.7"}) && len(s.Spec.IPFamilies) == 1 &&
		s.Spec.Ports[0].NodePort == 31306 && s.Spec.HealthCheckNodePort == 31307 && s.Spec.LoadBalancerClass != nil && *s.Spec.LoadBalancerClass == "cloud" &&
		s.Spec.AllocateLoadBalancerNodePorts != nil && len(s.Status.LoadBalancer.Ingress) == 1 && s.Status.LoadBalancer.Ingress[0].IP == fmt.Sprintf("192.0.2.%d", call)
}

// A cloud controller and the operator write the same Services. Neither may undo the other's fields or answer a write
// with a write, and the user's changes must still apply.
func TestOperatorAndCloudControllerDoNotFight(t *testing.T) {
	b := newBench(t)
	template := func(spec api.ServiceTemplateSpec) {
		b.patch(t, func(c *api.Cluster) {
			c.Spec.Managed = &api.ManagedConfiguration{Services: &api.ManagedServices{Template: &api.ServiceTemplate{
				Metadata: api.EmbeddedMetadata{Annotations: map[string]string{"cloud.example.com/scheme": "internal"}}, Spec: spec,
			}}}
		})
	}
	quiet := func(when string, from int) {
		t.Helper()
		for n := range 10 {
			b.cloud(t, "c1-rw", from+n)
			b.reconcile(t)
			if writes := b.Taken(); len(writes) > 0 {
				t.Fatalf("%s, the cloud's write %d caused writes: %v", when, n, writes)
			}
			if s := b.service(t, "c1-rw"); !kept(s, from+n) {
				t.Fatalf("%s, the cloud's write %d is undone: %+v", when, n, s)
			}
		}
	}
	template(api.ServiceTemplateSpec{Type: corev1.ServiceTypeLoadBalancer, LoadBalancerSourceRanges: []string{"10.0.0.0/8"}})
	b.reconcile(t)
	waiting := b.condition(t).Message
	b.cloud(t, "c1-rw", 9)
	b.reconcile(t)
	if then := b.condition(t).Message; !strings.Contains(waiting, "c1-rw") || strings.Contains(then, "c1-rw") {
		t.Errorf("without an address: %q; with one: %q", waiting, then)
	}
	b.Taken()
	quiet("at first", 10)

	template(api.ServiceTemplateSpec{Type: corev1.ServiceTypeLoadBalancer, LoadBalancerSourceRanges: []string{"10.1.0.0/16"}})
	b.reconcile(t)
	s := b.service(t, "c1-rw")
	if !slices.Equal(s.Spec.LoadBalancerSourceRanges, []string{"10.1.0.0/16"}) || !kept(s, 19) {
		t.Errorf("the user's ranges: %+v", s)
	}
	b.Taken()
	quiet("with the user's ranges", 30)

	template(api.ServiceTemplateSpec{})
	b.reconcile(t)
	s = b.service(t, "c1-rw")
	if s.Spec.Type != corev1.ServiceTypeClusterIP || len(s.Spec.LoadBalancerSourceRanges) > 0 || s.Annotations["cloud.example.com/scheme"] != "internal" || s.Annotations["cloud.example.com/id"] != "lb-7" {
		t.Errorf("without a balancer: %+v", s)
	}
	b.Taken()
	for range 10 {
		b.reconcile(t)
	}
	if writes := b.Taken(); len(writes) > 0 {
		t.Errorf("writes in steady state: %v", writes)
	}
}
