package snapshot

// The code in pause*.go prepares a running instance for a snapshot of its data volume, on the operator's request. A comparison
// of the instances borrows its guards; see Borrow.
//
// Invariants:
//
//   - A pause always ends: on request, at its deadline, before any step of the role loop, when the Cluster or the
//     instance changes its state, and with the manager's session.
//   - Client writes are blocked only in a Cluster of one instance.
//   - The volume has the snapshot's mark only while the pause lasts. See package snapshot.
//
// rules.go is pure.
