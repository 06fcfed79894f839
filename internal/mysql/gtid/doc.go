// Package gtid implements arithmetic on global transaction identifiers: which transactions a server holds, which of
// them another server lacks, and how many those are. All checks for lost or errant transactions use it.
//
// # MySQL sets and MariaDB positions
//
// A MySQL set lists transactions as intervals per server UUID and tag. A MariaDB position names the last transaction of
// each replication domain, and stands for that transaction and all earlier ones in the domain. A [Set] has a part for
// each, and the parts are disjoint. Comparing a MySQL server with a MariaDB server by mistake therefore gives "not
// contained", the whole left side as the difference, and an empty intersection. The union holds both, and prints text
// that no server accepts.
//
// A position cannot show a fork or count a difference. A [Timeline] resolves it into intervals that can. Resolved and
// unresolved positions are disjoint too; [Set.Position] converts back.
//
// # Invariants
//
//   - A Set is immutable. No method changes its receiver or its argument; results may share memory with both.
//   - A Set is normalized on creation: sequences are sorted by UUID and tag, and intervals are ascending, disjoint,
//     not adjacent and not empty. Equal sets therefore print the same text, and comparing needs no allocation.
//   - The zero value is the empty set. No Set means "not read"; callers must record that separately.
//   - a.Contains(b), b.Minus(a).IsEmpty() and a.Union(b).Equal(a) always agree.
//   - Parsing is total and strict: malformed text is an error, never a smaller set.
//
// [ParseMariaDB] and [MariaDBBackup] read the positions of MariaDB servers and backups.
//
// Imports: the standard library only.
package gtid
