// Package leaseholder acquires, renews and releases the primary lease, and self-fences the server when it cannot. It runs
// the requests and timers; package lease decides what is due.
//
// Invariants:
//
//   - Deadlines depend only on the Holder's own clock and requests. A hung API server, mysqld or role loop delays
//     neither the demotion nor the kill.
//   - Deadlines count from the start of the last successful renewal, on a clock that advances while the node is
//     suspended. Wall clocks are never compared.
//   - A Lease is never replaced by an older one.
//   - A Holder that has surrendered the lease to the operator never acquires it again.
package leaseholder
