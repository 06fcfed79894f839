package v1alpha1

import metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

// MonitoringConfiguration configures the instances' metrics.
type MonitoringConfiguration struct {
	// EnablePodMonitor creates a PodMonitor for this Cluster. It needs the Prometheus operator. Default: false.
	// +optional
	EnablePodMonitor bool `json:"enablePodMonitor,omitempty"`

	// TLS configures the metrics port.
	// +optional
	TLS *MetricsTLS `json:"tls,omitempty"`

	// DisableDefaultQueries turns off the built-in MySQL metrics, except mysql_up. Default: false.
	// +optional
	DisableDefaultQueries bool `json:"disableDefaultQueries,omitempty"`

	// CustomQueriesConfigMap selects query files in ConfigMaps. Changes need no restart.
	// +kubebuilder:validation:MaxItems=16
	// +optional
	CustomQueriesConfigMap []ConfigMapKeySelector `json:"customQueriesConfigMap,omitempty"`

	// CustomQueriesSecret selects query files in Secrets.
	// +kubebuilder:validation:MaxItems=16
	// +optional
	CustomQueriesSecret []SecretKeySelector `json:"customQueriesSecret,omitempty"`

	// MetricsQueriesTTL is the time between two runs of the custom queries, at least 1s. Default: 30s.
	// +kubebuilder:validation:Type=string
	// +kubebuilder:validation:Pattern=`^([0-9]{1,6}(\.[0-9]{1,9})?(ms|s|m|h))+$`
	// +kubebuilder:validation:MaxLength=16
	// +optional
	MetricsQueriesTTL *metav1.Duration `json:"metricsQueriesTTL,omitempty"`
}

// MetricsTLS configures TLS on the metrics port.
type MetricsTLS struct {
	// Enabled serves metrics over TLS and requires the client certificate in the Secret <cluster>-metrics-tls. A change
	// needs no restart. Default: false.
	// +optional
	Enabled bool `json:"enabled,omitempty"`
}

// ConfigMapKeySelector selects a key of a ConfigMap in the same namespace.
type ConfigMapKeySelector struct {
	// Name of the ConfigMap.
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=253
	Name string `json:"name"`
	// Key in the ConfigMap's data.
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=253
	Key string `json:"key"`
}
