// Package v1alpha1 serves the admission webhooks: it defaults and validates Clusters, and validates Backups,
// ScheduledBackups, Restores, Databases and DatabaseUsers. markers.go defines when the API server calls them.
// pod.go injects the proxy sidecar, and deletion.go delays the deletion of a primary's Pod.
// It also keeps an author from borrowing the operator's permissions, and bounds the size of requests.
//
// It is only an adapter: the defaults are in the API package, and the checks in webhooks/validate. The reconcilers apply
// the same defaults and checks to Clusters that were stored while the webhooks were unavailable.
package v1alpha1
