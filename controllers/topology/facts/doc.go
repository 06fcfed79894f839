// Package facts builds a snapshot.Snapshot from what was read: the Cluster, its Pods, PVCs and Secrets, the observed
// changes of the Lease, and the instance managers' reports. The operator decides on such a snapshot, and the kubectl
// plugin explains one. They read the data in different ways, and this package interprets it for both.
//
// Invariants:
//   - A Pod of an earlier Cluster of the same name is ignored. A PVC with an instance's name holds data, regardless of
//     its owner.
//   - A value that could not be read is absent, and never counts as healthy.
//   - A problem is reported only once it has persisted. Its message stays the same while nothing changes.
//
// The package is pure.
package facts
