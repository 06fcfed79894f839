// Package observer keeps one stream of reports open to every instance manager, so that the operator sees a change at
// once and never polls a healthy instance.
//
// Invariants:
//   - A report must come from the current Pod; one from an earlier Pod of the same name is dropped. Only a lease holder's
//     open stream outlives its Pod object, so that a force-deleted primary can still surrender the lease.
//   - An instance is unreachable if a connection attempt failed, or no report arrived for three heartbeats. Until the
//     first attempt has finished its state is unknown, which is not the same as unreachable.
//   - With fencing by acknowledgements, the primary is also queried while a replica reports its silence. If nothing
//     arrives for the failure timeout, it has failed: it is unreachable, and no request waits for it until its next
//     report. Time in which this process did not run is not counted.
//   - Ages are measured from the arrival of a report, on this process's monotonic clock.
//   - Growing GTID sets, heartbeats and lease renewals cause no reconcile.
//   - Each healthy instance has one goroutine and one connection. Idle connections are not pooled, because the next
//     request on a connection to a failed node would hang.
//
// The operator authenticates with the certificate in the Secret <cluster>-client-tls. It accepts only the named
// instance's certificate, issued by the Cluster's CA.
package observer
