// Package mariabackup copies a data directory with mariadb-backup and mbstream.
// [Donor] serves a copy on the control API, and [Joiner] fills a new instance from it.
//
// Invariants:
//
//   - A copy counts only if its trailer reports success and the SHA-256 of what was received.
//   - No password is in an argument, in the environment or on a disk.
//   - No program outlives the call that started it.
package mariabackup
