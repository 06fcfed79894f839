// Package backup reconciles Backups: it chooses a donor, runs the Job, records the result and applies reclaimPolicy.
//
// Invariants:
//   - A Cluster has at most one running Backup, and none before its recovery has finished.
//   - The status names the Job and the store before the Job exists, so no stored data is unaccounted for.
//   - A finished Backup never changes phase, and reconciling it costs no request to the API server.
//   - The finalizer can always be released, by setting reclaimPolicy to Retain or by deleting the namespace.
//
// decide.go and donor.go are pure.
package backup
