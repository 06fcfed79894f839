// Package dump moves the definitions, rows and accounts of a MySQL or MariaDB server over SQL. It has four uses:
//
//   - Copy copies a live server into an empty one. It needs only privileges that hosted services grant, and never writes
//     to the source.
//   - Export writes the SQL scripts of a logical backup, and Import loads them, also into another series or flavor.
//     Stored backups depend on the format of the scripts and of Contents.
//   - Select and Writer copy chosen tables and programs into a server that has clients and replicas, for a Restore.
//   - A Snapshot reads a live server at one position, and computes table checksums.
//
// # Files
//
//	Sessions      session.go, dialect.go
//	Definitions   catalog.go, table.go, objects.go, definers.go, owned.go (the operator's), create.go (for all loads)
//	Exactness     exact.go and exact_*.go (what SHOW CREATE gets wrong), expressions.go, settings.go and index_entries.go
//	              (generated values, and the session that reproduces them), sample.go (generated values in another version),
//	              mysql57.go
//	Accounts      accounts.go, grants.go
//	Reading rows  snapshot.go and synchronize.go (one position), scan.go (parts of a table), fields.go (what is read of
//	              each column), checksum.go, meter.go (progress)
//	Writing rows  batch.go, insert.go (rows as INSERT statements), literal.go (values), json.go (typed JSON documents)
//	Copy          copy.go, target.go, load.go
//	Export        export.go, export_rows.go, script.go, contents.go
//	Import        import.go, import_rows.go, translate.go
//	Restore       extract.go, extract_table.go, extract_programs.go, writer.go, writer_create.go, writer_load.go
package dump
