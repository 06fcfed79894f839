// Package flavor holds what differs between server products and their versions, as tables. A [Dialect] is the table of
// one product: statements, column names, error numbers, options, programs and capabilities. A [Server] is a product in
// one version.
//
// Code that needs another statement, name or number reads it from a table. Code that needs another procedure, or has
// SQL of its own, asks for the flavor by name: [Dialect.IsMariaDB]. Only code that goes on to use a capability checks
// for it. So giving MySQL [DataTools] would change how physical copies are made, and nothing else.
//
// # Invariants
//
//   - A Server comes from [For], [Detect] or [ForImage] and is supported: MySQL and Percona Server from 8.0.26 on, the
//     first version that uses the names source and replica throughout, and MariaDB 10.11 from 10.11.9, 11.4 from
//     11.4.3, and 11.8 or later. Other versions are refused with an error, never treated as the nearest match.
//   - Statements are built from literals that [Quote] returns. They are safe in a session whose sql_mode lacks
//     NO_BACKSLASH_ESCAPES, so the manager's sessions set their own sql_mode.
//   - No statement here writes a transaction of its own on a replica.
//
// To add a flavor, add its table to dialects, and review the code that names MariaDB. The files mysql*.go and
// mariadb*.go have the tables. Statements that are package constants or functions are MySQL's; the instance manager
// reads them through its Dialect.
//
// Imports: the standard library, internal/mysql/gtid and internal/mysql/errno. Pure: no clock, no environment, no I/O.
package flavor
