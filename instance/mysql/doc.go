// Package mysql runs SQL on the server: it reads the facts and runs one step at a time. It is the only package that
// holds an *sql.DB.
//
// Invariants:
//
//   - Every call is bounded by the caller's context. A read is also bounded by Options.Timeout.
//   - Connections use the Unix socket and the control account. Passwords are reread for each connection, and appear
//     in no log line or error.
//   - No statement creates a transaction on a replica. A test compares gtid_executed before and after every step.
//   - A value that cannot be read is an error, never an empty value.
//   - Every step is idempotent.
//   - Only Stamp and FillStamps write periodically, and their transactions are in no GTID set that this package
//     returns. KeepEvents writes after a promotion, and after a scheduled event was enabled or disabled.
//
// The heartbeat is one write a second, which identifiers call a stamp. A partitioned primary may therefore have
// heartbeat transactions that no other server has. Under the server's own UUID they would make every such primary
// diverged, although they record only the time. So they use a dedicated source UUID (gtid_next), and each primary
// continues from the highest number that it has. This has three consequences:
//
//   - A former primary may have heartbeat GTIDs that its successor lacks, and it would not acknowledge a GTID that it
//     already has. The successor therefore skips ahead (minSkippedStamps) and then fills the gap (FillStamps). After that
//     all servers have the same heartbeat GTIDs, and no replica requests one that was purged from the binary logs.
//   - A server's row may differ between replicas until that server writes it again. The write is logged as a
//     statement that succeeds whatever the row holds, and if it is missing.
//   - A heartbeat write waits for acknowledgements like any commit. If it waits, commits are stalled. If it fails, no
//     client can write.
//
// Statements, column names and error numbers come from the tables of instance/flavor.
package mysql
