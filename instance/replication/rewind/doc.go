// Package rewind removes unacknowledged transactions from the binary log of a crashed MySQL primary.
//
// A commit that waits for its semi-sync acknowledgement is in the binary log, and only prepared in InnoDB. Crash recovery
// commits it if it finds it in the log, and otherwise rolls it back. role.DecideRecovery decides whether to remove it;
// this package checks that crash recovery can undo it, and changes the files. No server may run meanwhile.
//
// # Files
//
// The directory "rewind" is next to that of the binary logs, on the same volume. The server, clones, backups and the
// archiver do not read it.
//
//	binlog.000007.from-1234  the transactions that were removed from binlog.000007, where they began at offset 1234. It is
//	                         a binary log with the first two events of the original. The newest five files are kept.
//	saving                   such a file while it is written
//	pending.json             a rewind that must be finished before a server starts: the fields of protocol.Rewind, and
//	                         "log", "offset" and "size", which are the file to truncate and its new and old size
//	last.json                pending.json of the last rewind that was finished
//
// The manager's state directory has acks.json, which is a role.AckRecord. It exists only while the primary's commits wait
// for acknowledgements, and is removed before every start of a server. Without it nothing is cut.
//
// A rewind writes saving and then pending.json, which commits it. It then gives the saved file its name, deletes
// auto.cnf, truncates the log, and renames pending.json. Each step is durable before the next. Those after the commit
// can be repeated and need no disk space.
//
// # Invariants
//
//   - A Refusal changes nothing.
//   - Nothing is removed before it is saved, except an incomplete last transaction, which the server would drop too.
//   - The server gets a new server_uuid before anything is removed. A slow replica or another reader of the binary log
//     may have the removed GTIDs, so they must never be assigned again.
//   - The data of a removed commit never stays without its GTID. If InnoDB's redo log has the commit, its GTID returns
//     from the undo log, and the instance is found diverged. If the commit had not reached the redo log, it is rolled back
//     even though its client saw it succeed: only the rules prevent that.
//   - A log is never cut once a server has been started on it since the crash, however briefly. Crash recovery may have
//     committed the tail, and then only the binary log has its GTIDs.
//   - Heartbeat writes never cause or prevent a cut. Those before it stay (see ADR 9), and those after it are removed.
//   - Memory use depends on neither the size of the log nor that of a transaction.
package rewind
