// Package grantsql is each flavor's table for declared schemas and accounts: its privileges, the queries that read an
// account, and the statements that change one.
// It also checks a password against a stored hash.
//
// The package is pure. Every name and text in a statement is quoted. Privilege names are not, so they must come from
// [Dialect.Privilege] or from the server.
package grantsql
