// Package schema reads the definitions of databases, tables, views and stored programs, and creates them on another
// server. The files exact*.go correct what SHOW CREATE gets wrong.
//
// Definition and Lookups are stored in a Restore's ledger and in logical backups: fields may be added, but not changed.
package schema
