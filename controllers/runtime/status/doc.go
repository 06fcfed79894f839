// Package status is how all reconcilers write a Cluster's status.
//
// There are two ways:
//   - Patch sends a merge patch of the difference between two copies of the Cluster. The API server rejects it if the
//     Cluster has changed since it was read. It suits topology, and a list that must be right whichever manager wrote
//     it last (fencing).
//   - Apply sends exactly the fields and conditions that a reconciler owns, under its own field manager, so that it
//     cannot overwrite another's. An owned field that a later Apply omits is removed, so always pass all of them.
//
// Neither writes if nothing has changed.
package status
