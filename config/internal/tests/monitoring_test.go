package tests

import (
	"regexp"
	"slices"
	"strings"
	"testing"

	cmapi "github.com/cert-manager/cert-manager/pkg/apis/certmanager/v1"
	"github.com/google/go-cmp/cmp"
	monitoring "github.com/prometheus-operator/prometheus-operator/pkg/apis/monitoring/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	"sigs.k8s.io/kustomize/api/krusty"
	"sigs.k8s.io/kustomize/kyaml/filesys"
	"sigs.k8s.io/yaml"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/objects"
)

// monitored is config/monitoring as kubectl apply -k sends it.
type monitored struct {
	pods      monitoring.PodMonitor
	operator  monitoring.ServiceMonitor
	alerts    monitoring.PrometheusRule
	dashboard corev1.ConfigMap
	// crds are the Prometheus operator resources in it.
	crds []string
}

func loadMonitoring(t *testing.T) monitored {
	t.Helper()
	built, err := krusty.MakeKustomizer(krusty.MakeDefaultOptions()).Run(filesys.MakeFsOnDisk(), configDir+"/monitoring")
	if err != nil {
		t.Fatal(err)
	}
	var m monitored
	into := map[string]any{"PodMonitor": &m.pods, "ServiceMonitor": &m.operator, "PrometheusRule": &m.alerts, "ConfigMap": &m.dashboard}
	for _, r := range built.Resources() {
		raw, err := r.AsYAML()
		if err != nil {
			t.Fatal(err)
		}
		target, once := into[r.GetKind()]
		if !once {
			t.Fatalf("another %s", r.GetKind())
		}
		delete(into, r.GetKind())
		if err := yaml.UnmarshalStrict(raw, target); err != nil {
			t.Errorf("%s: %v", r.GetKind(), err)
		}
		if group := r.GetGvk().Group; group != "" {
			m.crds = append(m.crds, strings.ToLower(r.GetKind())+"s."+group)
		}
		if r.GetNamespace() != "cnmsql-system" || !strings.HasPrefix(r.GetName(), "cnmsql-") {
			t.Errorf("%s %s/%s", r.GetKind(), r.GetNamespace(), r.GetName())
		}
	}
	if len(into) > 0 {
		t.Fatalf("missing: %v", into)
	}
	return m
}

func TestTheDocumentNamesTheCRDsThatMonitoringNeeds(t *testing.T) {
	got := loadMonitoring(t).crds
	slices.Sort(got)
	if diff := cmp.Diff([]string{"podmonitors.monitoring.coreos.com", "prometheusrules.monitoring.coreos.com", "servicemonitors.monitoring.coreos.com"}, got); diff != "" {
		t.Error(diff)
	}
	for _, crd := range got {
		if plural, _, _ := strings.Cut(crd, "."); !strings.Contains(string(read(t, "../docs/topics/monitoring.md")), "`"+plural+"`") {
			t.Errorf("docs/topics/monitoring.md does not say that %s is needed", crd)
		}
	}
}

// notALabel is what Prometheus replaces in the name of a Pod's label.
var notALabel = regexp.MustCompile(`[^a-zA-Z0-9_]`)

func TestPodMonitorSelectsInstances(t *testing.T) {
	m := loadMonitoring(t).pods
	c := &api.Cluster{}
	c.Name, c.Namespace = "c1", "shop"
	c.Default()
	pod := objects.Pod(c, "c1-2", objects.Options{OperatorImage: "operator"})
	selector, err := metav1.LabelSelectorAsSelector(&m.Spec.Selector)
	if err != nil || !selector.Matches(labels.Set(pod.Labels)) || selector.Empty() {
		t.Errorf("it does not select %v: %v", pod.Labels, err)
	}
	if !m.Spec.NamespaceSelector.Any || len(m.Spec.PodMetricsEndpoints) != 1 {
		t.Fatalf("%+v", m.Spec)
	}
	endpoint := m.Spec.PodMetricsEndpoints[0]
	if !slices.ContainsFunc(pod.Spec.Containers[0].Ports, func(p corev1.ContainerPort) bool {
		return endpoint.Port != nil && p.Name == *endpoint.Port && p.ContainerPort == api.PortMetrics
	}) {
		t.Errorf("an instance has no port of this name for its metrics: %v", pod.Spec.Containers[0].Ports)
	}
	got := map[string]string{}
	for _, r := range endpoint.RelabelConfigs {
		for _, source := range r.SourceLabels {
			got[r.TargetLabel] = string(source)
		}
	}
	meta := func(label string) string {
		return "__meta_kubernetes_pod_label_" + notALabel.ReplaceAllString(label, "_")
	}
	if diff := cmp.Diff(map[string]string{"cluster": meta(api.LabelCluster), "instance": meta(api.LabelInstance)}, got); diff != "" {
		t.Errorf("the labels of targets (-want +got):\n%s", diff)
	}
}

// The names are defined in other overlays, so it is easy to change only one side.
func TestTheServiceMonitorFindsAndTrustsTheOperator(t *testing.T) {
	m := loadMonitoring(t).operator
	o := build(t, "operator")
	certificate, service := named[*cmapi.Certificate](t, o, "operator-metrics"), named[*corev1.Service](t, o, "operator-metrics")
	selector, err := metav1.LabelSelectorAsSelector(&m.Spec.Selector)
	if err != nil || !selector.Matches(labels.Set(service.Labels)) || selector.Empty() {
		t.Errorf("it does not select the Service: %v, %v", service.Labels, err)
	}
	if len(m.Spec.Endpoints) != 1 {
		t.Fatalf("%+v", m.Spec.Endpoints)
	}
	endpoint := m.Spec.Endpoints[0]
	if endpoint.Port != service.Spec.Ports[0].Name {
		t.Errorf("port %q", endpoint.Port)
	}
	if !endpoint.HonorLabels {
		t.Error("namespace and instance would become those of the operator's Pod")
	}
	tls := endpoint.TLSConfig
	if tls == nil || tls.ServerName == nil || !slices.Contains(certificate.Spec.DNSNames, *tls.ServerName) {
		t.Fatalf("the certificate is for %v", certificate.Spec.DNSNames)
	}
	if ca := tls.CA.Secret; ca == nil || ca.Name != certificate.Spec.SecretName || ca.Key != "ca.crt" {
		t.Errorf("the CA is in %+v, the certificate in %s", ca, certificate.Spec.SecretName)
	}
}
