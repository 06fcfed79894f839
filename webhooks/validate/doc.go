// Package validate checks a Cluster, a Backup or a ScheduledBackup. Each check is a small function in a list, and every
// message has the field and the remedy.
// It also translates and checks declared accounts, and lists what a spec passes to its Pods.
//
// Admission and the plugin use it. So do the reconcilers, because a Cluster may have been stored while the webhook was
// unavailable. For the same reason, it repeats the CRD's own rules.
//
// The package is pure and total: it takes a Cluster with or without defaults, changes nothing and never panics. It
// imports no controller.
package validate
