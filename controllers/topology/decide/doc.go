// Package decide makes the operator's decisions about a Cluster's topology: which instance is the primary, which Pods
// and volumes exist, and where Services route.
//
// Run is a pure function of a Snapshot. Its Decision holds the new status and the actions. The status is committed
// first, with the resourceVersion that was read. The actions run only if the commit succeeded. A conflict means that
// the snapshot was stale and that nothing was done.
//
// Invariants:
//
//  1. One writer. Two instances never accept client writes at the same time.
//  2. Durability. With semi-synchronous replication on, every later primary
//     holds each commit that was acknowledged to a client.
//  3. The generation increases by exactly one with each promotion, and never
//     otherwise. Only the promoted instance writes it.
//  4. No errant transactions. An instance that holds a transaction which the
//     current primary lacks is not promoted, attached or routed to.
//  5. Routing follows observed state. A Pod has the primary label only while it
//     is the current primary and reports itself writable in this generation.
//  6. No data is discarded. A volume is deleted only if the user asked to
//     re-clone its instance, and only while there is a writable primary to
//     clone from. No empty primary is created for a Cluster that ever had a
//     primary. A PVC that was never bound holds no data and may be recreated.
//  7. Progress. Every wait has an event or a deadline that ends it, and the
//     status reports what it waits for.
//  8. No in-memory state. Everything that safety needs is in the snapshot, so
//     the operator may be killed at any point.
//
// This package runs the steps in order. They are in the packages beside it, except for those that all replication modes
// share at the end: the role labels, and the phase and conditions. None of them uses a clock, a client or a logger.
package decide
