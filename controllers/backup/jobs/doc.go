// Package jobs runs "instance job" as a Kubernetes Job: to take, verify, prune or delete backups, or to restore
// tables from one.
//
// Invariants:
//   - A Job runs at most one Pod. It has no API token, and everything it needs is in a Secret that the Job owns.
//   - Its Pod and scratch claim never carry api.LabelCluster, so that nothing takes them for an instance. They are
//     therefore not in the manager's cache.
//   - An object of the same name that belongs to something else is never adopted, changed or deleted. The
//     ServiceAccount that is restored for the Backups of a deleted Cluster is replaced by a successor's.
//   - A result stays readable until its Job is deleted, also after Release.
package jobs
