// Package sweep deletes the objects of removed instances, and those that are no longer in the Cluster's spec.
//
// Invariants:
//   - An instance counts as removed if objects.Removed is true and the API server, not a cache, has no Pod for it. A
//     terminating Pod still needs its DNS name, its certificate and its ServiceAccount.
//   - Only objects that this Cluster controls (by UID) are deleted, each with its own UID as a precondition. Such an
//     object has the label of a removed instance, or is no longer wanted.
//   - No request reaches the API server while there is nothing to delete.
package sweep
