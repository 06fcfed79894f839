// Package dump moves the definitions, rows and accounts of a MySQL or MariaDB server over SQL. It has four uses:
//
//   - Copy copies a live server into an empty one. It needs only privileges that hosted services grant, and never writes
//     to the source. CopyOnce does so without a position, for an import.
//   - Export writes the SQL scripts of a logical backup, and Import loads them, also into another series or flavor.
//     Stored backups depend on the format of the scripts and of Contents.
//   - Select and Writer copy chosen tables and programs into a server that has clients and replicas, for a Restore.
//   - A Snapshot reads a live server at one position, and computes table checksums.
//
// This package has the drivers, which order the steps. The steps are in the packages below it: rows and accounts import
// schema, and all three import session.
//
// # Files
//
//	Snapshot   snapshot.go, synchronize*.go (one position), readers.go, catalog.go
//	Copy       copy*.go, target.go, definers.go, added.go, write_watch.go
//	Export     export.go, export_rows.go, script.go, contents.go
//	Import     import.go, import_rows.go, translate.go
//	Restore    extract*.go, writer*.go
//	Rehearsal  outline.go, rehearse_*.go, findings.go (what another series would break)
package dump
