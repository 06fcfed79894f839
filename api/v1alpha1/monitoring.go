package v1alpha1

import "time"

// ConditionMonitoringReady is True if a requested PodMonitor exists and every custom query runs; absent without
// spec.monitoring.
const ConditionMonitoringReady = "MonitoringReady"

// Reasons of MonitoringReady when it is False.
const (
	// ReasonPodMonitorUnavailable: the PodMonitor cannot be created, for example because its CRD is not installed.
	ReasonPodMonitorUnavailable = "PodMonitorUnavailable"
	// ReasonQueryInvalid: a file of custom queries is missing or malformed, or defines an invalid query. The other
	// queries run.
	ReasonQueryInvalid = "QueryInvalid"
	// ReasonQueryFailed: a custom query fails on an instance, exceeds a limit or returns unusable rows. The other
	// queries run.
	ReasonQueryFailed = "QueryFailed"
)

// ReasonSidecarNotReady means that another container keeps a Pod from being Ready, so Services do not route to
// it.
const ReasonSidecarNotReady = "SidecarNotReady"

// LabelOwnScrape is "true" on Pods that the shared PodMonitor skips: those with their Cluster's own PodMonitor, and
// those that serve metrics over TLS.
const LabelOwnScrape = "mysql.cnmsql.co/own-scrape"

// AccountMonitor is the MySQL account that runs custom queries.
const AccountMonitor = "cnmsql_monitor"

// SubjectMetrics is the common name of the client certificate for the metrics port.
const SubjectMetrics = "cnmsql-metrics"

// DefaultMetricsQueriesTTL is the default of spec.monitoring.metricsQueriesTTL.
const DefaultMetricsQueriesTTL = 30 * time.Second

// MetricsTLSSecretName is the Secret with the client certificate for the metrics port.
func (c *Cluster) MetricsTLSSecretName() string { return c.Name + "-metrics-tls" }

// MetricsTLSEnabled reports whether the metrics port requires TLS.
func (c *Cluster) MetricsTLSEnabled() bool {
	m := c.Spec.Monitoring
	return m != nil && m.TLS != nil && m.TLS.Enabled
}

// MetricsQueriesTTL is the time between two runs of the custom queries.
func (c *Cluster) MetricsQueriesTTL() time.Duration {
	if m := c.Spec.Monitoring; m != nil && m.MetricsQueriesTTL != nil {
		return max(m.MetricsQueriesTTL.Duration, time.Second)
	}
	return DefaultMetricsQueriesTTL
}
