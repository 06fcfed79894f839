// Package tablerestore is the Job of a Restore. It recovers a backup in scratch space, and loads chosen tables from there
// into a running Cluster, through its primary.
//
// One attempt is one session on one primary. It loads the tables into staging databases, compares their checksums,
// stores a plan in the ledger, and publishes them. After a failover the next attempt reads the ledger of the new primary.
//
// An undo has the same account, ledger and attempts. It commits its changes together with its result; see package flashback.
//
// Invariants:
//
//   - No live table changes before the RENAME TABLE that publishes all tables. That statement also renames a marker
//     table, so the ledger of any server shows exactly whether it has been applied there.
//   - Only tables that this session has loaded and verified are published.
//   - A table has its defaults, triggers, constraints and counter when it is published. Only names change afterwards.
//   - Every step after publishing can be repeated, and needs only the ledger. A restore that is published is never
//     loaded again.
//   - An exact restore publishes its undo script with the tables, so it drops no definition without a copy.
//   - No statement waits longer than a second for a lock.
package tablerestore
