// Package mysql runs the manager's SQL on its own server: it reads the facts, and runs the steps of replication, role
// changes and account changes. Features with statements of their own, such as declared accounts and replica clusters,
// borrow its connections through Execute, Rows, NamedRows, WriteLogged, Session and OpenPool. Temporary servers, custom
// queries and external sources have their own connections; all are opened by internal/mysql/sqlconn.
//
// Invariants:
//
//   - A call is bounded by the caller's context, unless it must finish or undo what it began. Most reads are also
//     bounded by Options.Timeout.
//   - A Server's connections use the Unix socket and the account of Options. On MariaDB, writes that replicate use a
//     second account; see openWriter. Clone also connects to the donor, with TLS.
//   - Passwords are reread for each connection, and appear in no log line or error.
//   - No step creates a transaction on a replica. A test compares gtid_executed before and after every step.
//   - A fact that cannot be read is an error, never an empty value.
//   - Every step is idempotent. A caller is responsible for the statements that it supplies.
//   - The transactions of Stamp and FillStamps are in no GTID set that this package returns. Other writes happen on
//     demand: KeepEvents, InheritEvents, ChangeAccounts, RequestAck, CommitEmpty and WriteLogged.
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
// The package's own statements and error numbers come from internal/mysql/flavor.
package mysql
