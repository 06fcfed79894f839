// Package recovery turns a recovery plan into a data directory, and verifies an archive by doing so.
//
// It unpacks the base backup, starts an isolated server, and feeds the archived transactions to the server's
// applier as relay log files.
//
// Invariants:
//
//   - The result has exactly the planned transactions, heartbeat writes aside, or there is an error.
//   - Statements are applied under the source's settings, and none that the source accepted is refused for a setting.
//   - Rows are skipped only for a table that Server.Incomplete lists.
//   - The store is only read.
//   - A checkpoint describes only synced data, serves only its own plan, and is removed before a server starts.
//   - Memory and extra disk space do not depend on the size of the archive, except that a relay log file holds whole
//     transactions.
package recovery
