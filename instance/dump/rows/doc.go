// Package rows reads the rows of a table, writes them as statements or LOAD DATA input, and computes their checksums.
// Call Prepare on a table first: it finds the session settings that reproduce the generated values, or why none do.
//
// Logical backups store Sample, Checksum and the output of ScriptSyntax, so their formats must not change.
package rows
