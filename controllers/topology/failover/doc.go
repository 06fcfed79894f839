// Package failover holds the rules that replace a primary which cannot hand over: it has failed, hangs, is partitioned or
// is not routed. They decide when to elect; package election decides whom, and package transition writes the order.
//
// Invariants:
//   - A winner is named only on a fresh snapshot, read after the old primary can no longer commit: its lease is free and
//     no peer confirms it, or its ackers have confirmed a revocation. Any earlier election is a trial.
//   - failoverDelay and the cooldown only postpone. Safety never rests on them, or on the deletion of a Pod.
//
// Start with PrimaryFailed. primary.Rules gives the order of the rules.
package failover
