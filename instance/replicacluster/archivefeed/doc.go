// Package archivefeed lets the primary of a replica cluster follow its source's binary log archive.
//
// A Reader polls the store and writes the next transactions to a relay log file. It runs in a child process, so that
// its memory and its faults stay out of the instance manager. The Feed, in the manager, has the server's applier run
// one such file after the other. The applier logs what it applies, so replicas and the Cluster's own archive get it too.
//
// # Invariants
//
//   - The server's executed set is the only position. Nothing else must survive a restart or a failover.
//   - The store is only read, and the server stays read-only.
//   - Transactions are applied in the archive's order, never beyond a gap, and never if the last poll shows them as
//     disowned or shows that the server has a dead branch.
//   - One relay log file exists at a time. Its size is bounded, except that it holds whole transactions.
package archivefeed
