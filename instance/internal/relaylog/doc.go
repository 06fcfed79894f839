// Package relaylog keeps the transactions that a MariaDB replica has received and not yet applied.
//
// In GTID mode the server discards its relay log when a replication thread starts while both are stopped, as after every
// restart. Guard reads the files instead, reports their transactions as received, and applies them outside GTID mode.
// See docs/adr/0019-mariadb-relay-log-and-recovery.md.
//
// # Invariants
//
//   - Guard runs no statement that discards a transaction that can still be applied.
//   - Only complete transactions with correct checksums count, and none after a gap in the sequence numbers.
//   - A possible loss is on the volume before its evidence is discarded. It is reported until the instance has the
//     transactions again or has caught up with a primary.
//   - Memory use does not depend on the size of the relay log, and unchanged files are read once.
package relaylog
