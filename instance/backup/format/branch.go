package format

// The code in branch*.go gives every archived MariaDB transaction a name that no other transaction has.
//
// A MariaDB GTID is not such a name. After a failover the new primary reuses the numbers of a dead branch, and once the
// former primary is promoted again it can reuse its own. So each entry of the timeline is a branch, and each branch and
// domain has a source UUID of its own. Named sets are ordinary GTID sets, on which the archive does the same arithmetic
// as for MySQL. Every function leaves a MySQL set unchanged.
//
// # Invariants
//
//   - A name depends only on its own entry. It does not change when the timeline grows, so it can be stored.
//   - Names are part of the store's format: "mari", the domain, the server ID and a CRC-32 of the entry, 4 bytes each.
//   - Transactions of a server that the timeline does not know belong to no branch of it.
