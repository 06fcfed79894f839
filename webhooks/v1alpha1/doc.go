// Package v1alpha1 is what the API server asks before it stores a Cluster: it fills in defaults and refuses what cannot
// be carried out.
//
// It only adapts: the defaults are those of the API package, the checks those of webhooks/validate. A Cluster that was
// stored while nobody could be asked meets the same checks in the reconcilers, and the same defaults, which they fill in
// again.
//
// Who is asked, and when, is in config/webhook: for a new Cluster and for one whose specification changes, nothing else.
// Backups and ScheduledBackups are validated on the same occasions.
package v1alpha1
