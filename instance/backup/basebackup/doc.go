// Package basebackup takes a base backup in a Job: it clones the donor, starts the copy, and uploads it. On MariaDB
// the copy is the donor's mariadb-backup stream, which the Job extracts and prepares.
//
// Invariants:
//
//   - Only a copy that a server has started and shut down cleanly is uploaded. Its GTID set is stored in that data.
//   - The manifest is written last, and nothing is written for a backup that has one.
//   - The donor never waits for the store.
package basebackup
