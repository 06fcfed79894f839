package tests

import (
	"testing"

	"github.com/google/go-cmp/cmp"
	monitoring "github.com/prometheus-operator/prometheus-operator/pkg/apis/monitoring/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/runtime"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/objects"
)

// One Cluster that cannot be decoded would stop the operator's informer for all.
func TestTheCRDAloneRefusesSidecarsThatCannotBeDecoded(t *testing.T) {
	c := loadCRD(t)
	for spec, good := range map[string]bool{
		`sidecars: [{name: s, livenessProbe: {httpGet: {port: 80}}, startupProbe: {tcpSocket: {port: web}}}]`: true,
		`sidecars: [{name: s, command: run}]`:                                   false,
		`sidecars: [{name: s, livenessProbe: {httpGet: {port: 9999999999}}}]`:   false,
		`sidecars: [{name: s, lifecycle: {preStop: {tcpSocket: {port: -1}}}}]`:  false,
		`sidecars: [{name: s, ports: [{containerPort: 9999999999}]}]`:           false,
		`sidecars: [{name: s, resources: {limits: {memory: much}}}]`:            false,
		`volumes: [{name: v, emptyDir: {sizeLimit: much}}]`:                     false,
		`volumes: [{name: v, secret: {secretName: s, defaultMode: read-only}}]`: false,
	} {
		if errs := c.update(t.Context(), nil, manifest(t, "{spec: {"+spec+"}}")); (len(errs) == 0) != good {
			t.Errorf("%s: %v", spec, errs)
		}
	}
}

func TestAClustersPodMonitorReplacesTheSharedOne(t *testing.T) {
	c := &api.Cluster{ObjectMeta: metav1.ObjectMeta{Namespace: "shop", Name: "c1"}}
	c.Default()
	decoded := func() (m monitoring.PodMonitor) {
		if err := runtime.DefaultUnstructuredConverter.FromUnstructuredWithValidation(objects.PodMonitor(c).Object, &m, true); err != nil {
			t.Fatal(err)
		}
		return m
	}
	shared, own := loadMonitoring(t).pods, decoded()
	if diff := cmp.Diff(shared.Spec.PodMetricsEndpoints, own.Spec.PodMetricsEndpoints); diff != "" {
		t.Errorf("the endpoints differ (-shared +own):\n%s", diff)
	}
	pod := labels.Merge(objects.Labels(c, "c1-1"), labels.Set{api.LabelOwnScrape: "true"})
	for want, m := range map[bool]monitoring.PodMonitor{false: shared, true: own} {
		if selector, err := metav1.LabelSelectorAsSelector(&m.Spec.Selector); err != nil || selector.Matches(pod) != want {
			t.Errorf("PodMonitor %s: %v, %v", m.Name, selector, err)
		}
	}
	c.Spec.Monitoring = &api.MonitoringConfiguration{TLS: &api.MetricsTLS{Enabled: true}}
	if config := decoded().Spec.PodMetricsEndpoints[0].TLSConfig; config == nil || config.Validate() != nil {
		t.Errorf("TLS configuration %+v", config)
	}
}
