// Package flashback undoes archived transactions on a running primary, and keeps all later writes.
//
// Read copies their row changes from the archive to a file. An Undo stages the row images in tables, so that the server
// decodes the values and compares them with the live rows. It then applies the inverse changes, newest first, with BINLOG
// statements. Those fire no triggers: what a trigger did is in the transaction, and is undone with it.
//
// Invariants:
//
//   - Live tables change only in Undo.Apply, within the caller's transaction.
//   - A row is changed only while it is locked, and equal to what the transactions left.
//   - What cannot be exact is refused: DDL since, statement format, partial images, a table without a key, a cascade that
//     the log omits, and a result that would violate a unique or foreign key.
//   - The memory that it needs grows by two bits for each row.
package flashback
