package relaylog

// The code in xa*.go makes the prepared XA transactions of a crashed MariaDB server agree with its binary log.
//
// MariaDB logs XA PREPARE, XA COMMIT and XA ROLLBACK before InnoDB runs them, and waits for the semi-sync acknowledgement
// in between. Its crash recovery does not finish them (MDEV-21469). The replicas follow the log, so a transaction
// manager would then end a transaction a second time, or leave one prepared on the replicas. MySQL needs no help.
//
// The log counts, because the server's GTID position comes from it:
//
//	last in the log            InnoDB      repair
//	XA COMMIT or XA ROLLBACK   prepared    run that statement
//	XA PREPARE                 unknown     apply the logged changes, and prepare them
//
// A transaction whose first write is to a table of another engine is prepared before it is logged. That is not repaired:
// it looks like an old transaction whose file was purged.
//
// Invariants:
//
//   - Nothing is logged, so the repair is right for a primary and for a replica.
//   - Nothing is remembered. A repair that a crash interrupts is found again, because no transaction is logged before it ends.
//   - Memory use depends on the number of prepared transactions and on the largest event, not on the size of the log.
