// Package binlog splits MySQL and MariaDB binary logs into transactions without interpreting them.
//
// Only GTID events are decoded. Their transaction_length gives the end of the transaction, so compressed transactions
// and XA pass unopened. The two halves of an XA transaction have a GTID each and are two transactions here.
// MariaDB logs no length, so there the type of each event decides whether it is the last (MariaDBGTID.EndsWith).
//
// # Invariants
//
//   - Memory use does not depend on the size of an event or a transaction.
//   - Malformed input gives an error with protocol.CauseBinlogUnreadable, never a panic. Input that ends inside an
//     event or a transaction gives ErrTruncated: that is normal at the end of the file that the server is writing.
//   - A transaction that Scanner.WriteTo copied without an error is complete, and its checksums are correct.
//
// The package opens no files and has no clock.
package binlog
