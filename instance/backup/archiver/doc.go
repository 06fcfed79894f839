// Package archiver copies the primary's binary log to the backup store, and purges binary logs that are archived.
// The archiver is a process of its own; the files supervisor*.go are the manager's side of it.
//
// The Archiver runs in a child process of the primary's instance manager, which it reaches through Client. Export and
// Log.Purgeable run in the manager of every instance.
//
// The work is driven by GTID sets, not by file positions: whatever the primary has executed and the archive does not
// cover is taken from the primary's files, else from another instance's, and else recorded as missing. Heartbeat writes
// are in no set and in no chunk.
//
// # Invariants
//
//   - A transaction counts as covered only after its chunk and all earlier ones of the term are stored.
//   - Only transactions in the primary's gtid_executed are archived, so never one that waits for an acknowledgement.
//   - An archiver reads the catalog, then confirms that it is the current primary, then reads gtid_executed. Only with
//     these three, in this order, does it take over the archive or disown anything.
//   - An archiver adds to a history only while the server's binary log has its last mark. Otherwise it starts a new one.
//   - What it reports as recoverable is planned as a recovery would, from objects that it has found in the store.
//   - An archiver writes only under its own term. A chunk's header states which earlier ones may still be absent.
//   - A file with an uncovered transaction is purged only from a full volume, and is then reported.
//   - Memory use depends neither on the backlog nor on the size of a transaction.
package archiver
