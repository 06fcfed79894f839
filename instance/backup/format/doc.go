// Package format holds the formats of the backup store and every decision about its content: what is covered, what a
// failover disowned, how a recovery reaches its target, and what retention may delete. It is pure; package repository
// reads and writes the objects.
// It also tells two transactions with one GTID apart: by their branch on MariaDB, and by their origin.
//
// Invariants:
//
//   - Positions are GTID sets without the heartbeat, never file names.
//   - Recovery follows one linear history. A span extends a set only if the set is a prefix of the span's own history,
//     so two branches are never mixed, even before an archiver has recorded the fork.
//   - A GTID is no identity. An archive has several histories if its server was reset, and a disowned transaction
//     stays dead when its GTID is used again.
//   - A plan ends exactly at the target or is refused. It never contains a disowned transaction.
//   - Retention keeps every point of the recovery window, and always the last usable base backup.
//   - A long-term backup keeps its full backup, and no binary log.
package format
