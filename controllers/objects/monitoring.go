package objects

import (
	cmv1 "github.com/cert-manager/cert-manager/pkg/apis/certmanager/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	api "cnmsql.co/operator/api/v1alpha1"
)

// metricsCertificate is the client certificate for scraping the instances. Its usage is not "client auth", so mysqld
// and the control API reject it although they trust its CA. The metrics port requires its usage.
func metricsCertificate(c *api.Cluster) *cmv1.Certificate {
	cert := certificateOf(c, meta(c, c.MetricsTLSSecretName()), api.SubjectMetrics)
	cert.Spec.Usages = []cmv1.KeyUsage{cmv1.UsageDigitalSignature, cmv1.UsageIPsecUser}
	return cert
}

// PodMonitor scrapes one Cluster as config/monitoring/instances_podmonitor.yaml scrapes all.
func PodMonitor(c *api.Cluster) *unstructured.Unstructured {
	type object = map[string]any
	endpoint := object{
		"port": "metrics", "path": "/metrics", "interval": "30s", "scrapeTimeout": "10s",
		"relabelings": []any{
			object{"targetLabel": "job", "replacement": "cnmsql-instance"},
			object{"sourceLabels": []any{"__meta_kubernetes_pod_label_mysql_cnmsql_co_cluster"}, "targetLabel": "cluster"},
			object{"sourceLabels": []any{"__meta_kubernetes_pod_label_mysql_cnmsql_co_instance"}, "targetLabel": "instance"},
		},
	}
	if c.MetricsTLSEnabled() {
		key := func(name string) object { return object{"name": c.MetricsTLSSecretName(), "key": name} }
		endpoint["scheme"] = "https"
		endpoint["tlsConfig"] = object{
			"ca": object{"secret": key(api.SecretKeyCA)}, "cert": object{"secret": key(corev1.TLSCertKey)}, "keySecret": key(corev1.TLSPrivateKeyKey),
			"serverName": c.ServiceName("rw"), // every instance's certificate has this name
		}
	}
	u := &unstructured.Unstructured{Object: object{
		"apiVersion": "monitoring.coreos.com/v1", "kind": "PodMonitor",
		"spec": object{
			"selector": object{
				"matchLabels":      object{api.LabelCluster: c.Name},
				"matchExpressions": []any{object{"key": api.LabelInstance, "operator": "Exists"}},
			},
			"podMetricsEndpoints": []any{endpoint},
		},
	}}
	u.SetNamespace(c.Namespace)
	u.SetName(c.Name)
	u.SetLabels(Labels(c, ""))
	u.SetAnnotations(Annotations(c))
	u.SetOwnerReferences([]metav1.OwnerReference{Owner(c)})
	return u
}
