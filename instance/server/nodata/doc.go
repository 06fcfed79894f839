// Package nodata handles the transactions that a read-only server logs without changing data, such as FLUSH STATUS.
// The Finder identifies them in the server's own binary log. On MySQL, the primary's Reconciler then commits empty
// transactions under their GTIDs. On MariaDB, package relaylog removes them from the replica.
//
// Invariants:
//
//   - A transaction counts as having data unless all of its events were read and are known to change none.
//   - The primary reads a transaction from every reachable instance that has its GTID before it commits that GTID.
//   - The empty transaction has the commit time of the original, so the archive does not take the GTID for a reused one.
package nodata
