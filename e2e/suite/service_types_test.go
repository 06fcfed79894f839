package suite

import (
	"fmt"
	"regexp"
	"strings"
	"testing"

	. "github.com/onsi/gomega"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/e2e/framework"
)

// edge is a Service that a user adds and changes, and that a cloud controller also writes to.
type edge struct {
	*WithT
	t   *testing.T
	e   *framework.Environment
	key client.ObjectKey // of the Cluster
}

// user sets the Service's spec, given as in the manifest.
func (s edge) user(spec string) {
	s.t.Helper()
	must(s.t, s.ask(spec))
}

// ask is user, but returns the refusal.
func (s edge) ask(spec string) error {
	s.t.Helper()
	return tryPatch(s.t, s.e, s.key, `{"spec":{"managed":{"services":{"additional":[{"name":"edge","selectorType":"ro","serviceTemplate":{"spec":`+spec+`}}]}}}}`)
}

func (s edge) now() *corev1.Service {
	s.t.Helper()
	out := &corev1.Service{}
	must(s.t, s.e.Client.Get(s.t.Context(), named(s.key, s.key.Name+"-edge"), out))
	return out
}

// becomes waits until the Service is as the user wants it.
func (s edge) becomes(what string, as func(*corev1.Service) bool) *corev1.Service {
	s.t.Helper()
	out := &corev1.Service{}
	s.Eventually(func() bool {
		return s.e.Client.Get(s.t.Context(), named(s.key, s.key.Name+"-edge"), out) == nil && as(out)
	}, "1m", "50ms").Should(BeTrue(), what) // A node port waits until every server requires TLS.
	return out
}

func isA(kind corev1.ServiceType) func(*corev1.Service) bool {
	return func(s *corev1.Service) bool { return s.Spec.Type == kind }
}

// cloud writes what a cloud controller writes: alternately its own annotation and an address. It returns the updated
// Service.
func (s edge) cloud(call int) *corev1.Service {
	s.t.Helper()
	now := s.now()
	before := now.DeepCopy()
	if call%2 == 1 {
		now.Annotations["cloud.example.com/checked"] = fmt.Sprint(call)
		must(s.t, s.e.Client.Patch(s.t.Context(), now, client.MergeFrom(before), client.FieldOwner("cloud")))
		return now
	}
	now.Status.LoadBalancer.Ingress = []corev1.LoadBalancerIngress{{IP: fmt.Sprintf("192.0.2.%d", call)}}
	must(s.t, s.e.Client.Status().Patch(s.t.Context(), now, client.MergeFrom(before), client.FieldOwner("cloud")))
	return now
}

// clouded reports whether a Service has everything that ten calls of cloud wrote.
func clouded(s *corev1.Service) bool {
	return s.Annotations["cloud.example.com/checked"] == "9" && len(s.Status.LoadBalancer.Ingress) == 1 && s.Status.LoadBalancer.Ingress[0].IP == "192.0.2.10"
}

// reconciled counts the Service reconciles of all Clusters.
var reconciled = regexp.MustCompile(`^controller_runtime_reconcile_total\{controller="services",.*\} (\S+)$`)

func reconciles(t *testing.T, e *framework.Environment) func() (float64, error) {
	return func() (float64, error) {
		text, err := operatorMetrics(t, e)
		total := 0.0
		for _, n := range count(text, reconciled) {
			total += n
		}
		return total, err
	}
}

// This needs a real API server, which adds and removes the fields that belong to a type. A Service goes through all
// types and back. Other writers' fields stay, and their writes trigger no write by the operator. The count covers all
// Clusters, so this test must run alone.
func TestAServiceGoesThroughAllTypesAndKeepsWhatOthersWrote(t *testing.T) {
	extended(featureCluster).require(t)
	e, key := shared(t)
	s := edge{NewWithT(t), t, e, key}
	defer patch(`{"spec":{"managed":null}}`)(t, e, key)

	s.user(`{}`)
	first := s.becomes("it exists", isA(corev1.ServiceTypeClusterIP))
	ip := first.Spec.ClusterIP

	s.user(`{"type":"NodePort","externalTrafficPolicy":"Local","sessionAffinity":"ClientIP"}`)
	node := s.becomes("a node port", func(now *corev1.Service) bool {
		return isA(corev1.ServiceTypeNodePort)(now) && now.Spec.Ports[0].NodePort > 0
	})
	if node.Spec.ClusterIP != ip || node.Spec.ExternalTrafficPolicy != corev1.ServiceExternalTrafficPolicyLocal || node.Spec.SessionAffinity != corev1.ServiceAffinityClientIP {
		t.Errorf("with a node port: %+v", node.Spec)
	}

	const balancer = `"type":"LoadBalancer","externalTrafficPolicy":"Local","loadBalancerClass":"example.com/lab","loadBalancerSourceRanges":`
	s.user(`{` + balancer + `["10.0.0.0/8"]}`)
	lb := s.becomes("a balancer", isA(corev1.ServiceTypeLoadBalancer))
	if lb.Spec.ClusterIP != ip || lb.Spec.Ports[0].NodePort != node.Spec.Ports[0].NodePort || lb.Spec.HealthCheckNodePort == 0 || lb.Spec.SessionAffinity != corev1.ServiceAffinityNone {
		t.Errorf("with a balancer: %+v", lb.Spec)
	}
	s.cloudWritesTenTimes()

	s.user(`{` + balancer + `["10.1.0.0/16"]}`)
	changed := s.becomes("the user's ranges", func(now *corev1.Service) bool {
		return fmt.Sprint(now.Spec.LoadBalancerSourceRanges) == "[10.1.0.0/16]"
	})
	if changed.Spec.HealthCheckNodePort != lb.Spec.HealthCheckNodePort || changed.Spec.Ports[0].NodePort != lb.Spec.Ports[0].NodePort || !clouded(changed) {
		t.Errorf("with other ranges: %+v, %v, %+v", changed.Spec, changed.Annotations, changed.Status)
	}

	// A change of an immutable field is reported with the field's name until it is reverted. If the spec itself shows
	// the old value, the change is refused.
	another := 32_767
	if int(lb.Spec.HealthCheckNodePort) == another {
		another--
	}
	trouble := func() string { return conditionMessage(status(t, e, key), api.ConditionServicesReady) }
	s.user(fmt.Sprintf(`{"healthCheckNodePort":%d,`, another) + balancer + `["10.1.0.0/16"]}`)
	s.Eventually(trouble, "10s", "50ms").Should(And(HavePrefix(api.ReasonApplyFailed), ContainSubstring("spec.healthCheckNodePort"), ContainSubstring("revert the named field")))
	s.user(`{` + balancer + `["10.1.0.0/16"]}`)
	s.Eventually(trouble, "10s", "50ms").Should(BeEmpty(), "it is reverted")
	s.Expect(s.ask(`{` + strings.Replace(balancer, "example.com/lab", "example.com/other", 1) + `["10.1.0.0/16"]}`)).To(MatchError(ContainSubstring("serviceTemplate.spec.loadBalancerClass: Forbidden")))

	s.user(`{}`)
	last := s.becomes("nothing of a balancer is left", isA(corev1.ServiceTypeClusterIP))
	if spec := last.Spec; spec.ClusterIP != ip || spec.Ports[0].NodePort != 0 || spec.HealthCheckNodePort != 0 || spec.LoadBalancerClass != nil || len(spec.LoadBalancerSourceRanges) > 0 || spec.ExternalTrafficPolicy != "" {
		t.Errorf("without a balancer: %+v", spec)
	}
	if len(last.Status.LoadBalancer.Ingress) > 0 || last.Annotations["cloud.example.com/checked"] != "9" {
		t.Errorf("without a balancer: %+v, %v", last.Status, last.Annotations)
	}

	s.user(`{"type":"ExternalName","externalName":"db.example.com"}`)
	s.becomes("a name", func(now *corev1.Service) bool {
		return isA(corev1.ServiceTypeExternalName)(now) && now.Spec.ExternalName == "db.example.com" && now.Spec.ClusterIP == ""
	})
	s.user(`{}`)
	s.becomes("an address again", func(now *corev1.Service) bool {
		return isA(corev1.ServiceTypeClusterIP)(now) && now.Spec.ClusterIP != "" && now.Spec.ExternalName == ""
	})
	s.Eventually(func() []string { return endpoints(t, e, named(key, key.Name+"-edge")) }, "20s", "200ms").Should(Equal(endpoints(t, e, named(key, key.Name+"-ro"))))

	patch(`{"spec":{"managed":null}}`)(t, e, key)
	s.Eventually(func() bool {
		return apierrors.IsNotFound(e.Client.Get(t.Context(), named(key, key.Name+"-edge"), &corev1.Service{}))
	}, "10s", "100ms").Should(BeTrue(), "the Service that was removed from the spec")
}

// applied counts the server-side applies to Services. Only the operator makes them; this suite and a cloud controller
// do not.
var applied = regexp.MustCompile(`^apiserver_request_total\{.*resource="services".*verb="APPLY".*\} (\S+)$`)

// cloudWritesTenTimes lets the operator reconcile after each write of the cloud controller, and checks that it writes
// nothing in response.
func (s edge) cloudWritesTenTimes() {
	s.t.Helper()
	before := count(metrics(s.t, s.e), applied)
	looked := reconciles(s.t, s.e)
	var written *corev1.Service
	for call := range 10 {
		seen, err := looked()
		must(s.t, err)
		written = s.cloud(call + 1)
		s.Eventually(looked, "10s", "50ms").Should(BeNumerically(">", seen), "the operator reconciles it")
	}
	if now := s.now(); now.ResourceVersion != written.ResourceVersion {
		s.t.Errorf("another write followed the cloud controller's last: %+v", now.ManagedFields)
	}
	if n, what := grown(before, count(metrics(s.t, s.e), applied)); n > 0 {
		s.t.Errorf("the operator wrote in response to the cloud controller:\n%s", what)
	}
}
