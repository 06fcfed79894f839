// Package mariabackup copies and upgrades a data directory with the programs of flavor.DataTools: mariadb-backup, mbstream
// and mariadb-upgrade. [Donor] serves a copy on the control API, and [Joiner] fills a new instance from it.
//
// Invariants:
//
//   - A copy counts only if its trailer reports success and the SHA-256 of what was received.
//   - No password is in an argument, in the environment or on a disk.
//   - No program outlives the call that started it.
//   - An upgrade writes nothing to the binary log, and no client can connect while it runs.
package mariabackup
