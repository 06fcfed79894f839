// Package sqlscript splits an SQL script into statements the way the mysql client does: it knows quotes, comments,
// DELIMITER, USE without a delimiter, \g and \G. It does not parse SQL.
//
// The Raw texts of all statements add up to the input, byte for byte. The package imports only the standard library.
package sqlscript
