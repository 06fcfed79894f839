// Package search answers read-only questions about an archive: which backups it holds, what a recovery would do, and
// which transactions match a table or a text.
//
// Invariants:
//   - Nothing is written to the store.
//   - Find holds one chunk at a time, whatever the size of a transaction, and at most twice its limit of matches.
//   - Find never returns a disowned transaction, and no transaction twice.
//   - A chunk that cannot be read is an error, never an empty result.
//   - Text from the binary log is returned without control characters, so that it is safe to print.
package search
