// Package topology creates and maintains a Cluster's instances and decides which of them is the primary. The rules are
// in package decide. This package observes, commits the decision and acts.
//
// One pass:
//
//	observe → decide.Run → (query every instance → observe → decide.Run) → early actions
//	  → commit the status → act → events
//
// Package internal/execute defines the order after the decision, and the simulators run it too.
//
// Invariants:
//   - Everything is read before anything is decided. An unreachable instance is an input. A failed read from the API
//     server ends the pass.
//   - The status is written with the resourceVersion that was read. After a conflict, at most the early actions have
//     run. They rely only on the stored status, which a live read has confirmed.
//   - No action relies on a cached Cluster alone. Either the status was just written, or a live read returns the version
//     that was read. For the early actions, which clients wait for, the status fields of other reconcilers may differ.
//   - A PVC that has had a volume is deleted only if the stored status lists its UID, at the user's request.
//   - An action identifies its Pod by UID. The primary label is added only while the API server shows no other Pod
//     with it.
//   - In-memory state (when a Lease was seen to change, the last reports) may be lost at any time. A new process only
//     waits longer.
//
// The reconciler owns Pods, PVCs, role labels, and every status field that no other reconciler owns.
package topology
