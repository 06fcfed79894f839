// Package role decides how an instance takes, keeps and gives up the primary role.
// It also has the rules that protect a MariaDB primary's commits from KILL.
//
// Decide is a pure function from this instance's facts and the Cluster's intent to one Step. The role loop runs the
// step, rereads the facts and calls Decide again, until the result is Rest or Wait. Any step may be repeated, because
// progress is read from the facts and never remembered. SourceMemory keeps what a read-only primary cannot reread.
//
// Invariants, for any facts:
//   - Only the Cluster's currentPrimary enables writes. It must hold the primary lease, and must first reread the
//     Cluster and the Lease from the API server.
//   - With required semi-sync, a primary admits clients only once enough ackers hold its transactions.
//   - The lease is released only when the server is provably not writable.
//   - A relay log with unapplied transactions is never discarded while its source is gone or the primary is changing,
//     unless a writable primary has just been seen to have all of them in its binary log.
//   - A replica confirms a revocation only with its receiver stopped, and does not start it while that is pending.
//   - An instance with transactions that the primary lacks is neither promoted nor attached.
//   - A replica cluster enables no writes. Only its primary runs the source channel or holds the handover lock, and it
//     gives up both before the lease.
//   - Unless it is forced, a promotion completes only on a read of the source that began after the lock was dropped.
//
// The package imports the API types, flavor, gtid, protocol and pace. It uses no clock, client or SQL.
package role
