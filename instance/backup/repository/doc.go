// Package repository reads and writes one archive in a store. Package format defines the formats and makes the
// decisions.
// It also writes archived transactions into files that an applier or mysqlbinlog can read.
//
// Invariants:
//
//   - A manifest is written after its parts and deleted before them. An index lists only chunks that are stored.
//   - Every byte that is returned was checked against a SHA-256. Damage is an error, never data.
//   - In an authenticated archive, that SHA-256 comes from a document with a valid MAC.
//   - A read error is never taken for an absent object, and an object of an unknown format is never deleted.
//   - Resolve and everything that a recovery calls only read.
package repository
