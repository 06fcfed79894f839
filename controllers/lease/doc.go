// Package lease creates the primary Lease and the identity with which each instance uses it, and reports the holder in
// the Cluster's status.
//
// Invariants:
//   - This package creates the Lease and never changes its holder. The instances acquire, renew and release it, and
//     package topology releases it for a holder whose container has exited.
//   - If the Lease is missing and the Cluster ever had a primary, it is recreated with that primary as the holder. Its
//     Pod may still believe that it holds the Lease, so the Lease has to expire first.
//   - Renewals cause no reconcile and no write; only a change of the holder does.
//   - An instance may watch its own Cluster, write its status and use its Lease. It may not read Secrets, or create or
//     delete the Lease.
//   - The identity of a removed instance is deleted once its Pod is gone. The Pod needs it to shut down cleanly.
//
// It owns status.primaryLease and the condition LeaseReady, which reports why an identity or the Lease is unavailable.
package lease
