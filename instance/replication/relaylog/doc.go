// Package relaylog keeps the transactions that a replica has received and not yet applied, and reports when it may not
// have.
// It also makes a crashed MariaDB server's prepared XA transactions agree with its binary log.
//
// With relayLogFlush: background, the server acknowledges before it flushes. Guard flushes for it, notices when the page
// cache was lost, and repairs the torn files. See docs/internals/adr/0005-relay-log.md.
//
// In GTID mode MariaDB discards its relay log when a replication thread starts while both are stopped, as after every
// restart. Guard reads the files instead, reports their transactions as received, and applies them outside GTID mode.
// See docs/internals/adr/0019-mariadb-relay-log-and-recovery.md.
//
// Guard.BeforeStart delays the start of a crashed primary of either flavor until it is known whether it was replaced.
//
// # Invariants
//
//   - The volume is marked before the server can acknowledge without a flush. The mark is removed only after a flush.
//   - Guard runs no statement that discards a transaction that can still be applied.
//   - Only complete transactions with correct checksums count, and none after a gap.
//   - A possible loss is on the volume before its evidence is discarded. It is reported until the instance has the
//     transactions again or has caught up with a primary.
//   - Memory use does not depend on the size of the relay log, and unchanged files are read once.
package relaylog
