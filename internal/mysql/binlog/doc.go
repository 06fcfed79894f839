// Package binlog frames the events of MySQL and MariaDB binary logs and relay logs. No other package decodes an event
// header, verifies a checksum or opens a compressed transaction. It has three readers:
//
//   - Scanner splits a binary log into transactions, and copies them.
//   - Walker visits the events inside such a transaction, also if it is compressed.
//   - Reader reads a relay log event by event, and distinguishes an interrupted write from damage.
//
// TableMap and Rows find the rows and values in row events, without interpreting them. RowsStatement writes such events.
//
// A Scanner decodes only GTID events. Their transaction_length gives the end of the transaction, so compressed
// transactions and XA pass unopened. The two halves of an XA transaction have a GTID each and are two transactions here.
// MariaDB logs no length, so there the type of each event decides whether it is the last (MariaDBGTID.EndsWith).
//
// # Invariants
//
//   - Memory use does not depend on the size of an event or a transaction.
//   - Malformed input gives an error, never a panic. That of a Scanner has protocol.CauseBinlogUnreadable.
//   - A file that ends inside an event, or for a Scanner inside a transaction, gives ErrTruncated. That is normal at the
//     end of the file that the server is writing, and after a crash.
//   - A transaction that Scanner.WriteTo copied without an error is complete, and its checksums are correct.
//
// The package opens no files and has no clock.
package binlog
