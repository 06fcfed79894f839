// Package monitoring follows spec.monitoring. It owns the Cluster's PodMonitor, the Pod label by which the shared
// PodMonitor skips the Cluster, the instances' custom queries and the condition MonitoringReady.
// It also emits an event for each crash of an instance's server or container.
//
// PodMonitors, ConfigMaps and Secrets are polled, not watched. So a missing CRD or permission is a condition instead of
// an informer that never syncs, and the operator does not cache every ConfigMap. A Cluster without spec.monitoring
// causes no requests.
package monitoring
