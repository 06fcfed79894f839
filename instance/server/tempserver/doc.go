// Package tempserver runs a mysqld for one task, without a supervisor: to initialize a data directory, to repair
// accounts, to upgrade system tables, or as the scratch server of a backup.
//
// The caller chooses the server's options, also those that keep clients out, and how to log in. Package scratch does
// both for data that may be lost in a crash, and can create an empty server.
//
// Invariants:
//
//   - Options.InitSQL may hold passwords, so it is never in an argument, in the environment or on a disk.
//   - Every wait ends when the server exits, with an [ExitError].
package tempserver
