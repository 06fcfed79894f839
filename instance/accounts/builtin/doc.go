// Package builtin defines the internal MySQL accounts, and repairs them when a user's statements or a loaded dump
// have changed them.
//
// A writable primary repairs itself while it runs: first without the binary log and then, unless semi-sync is on, again
// with it, which repairs the replicas. Any other server is repaired by one run of mysqld with an init file, before it
// serves or when it keeps denying its manager, or the members of the replication group that it must join.
//
// Invariants:
//
//   - Only a writable primary writes a repair to the binary log. No other instance gains a GTID.
//   - A server that clients can reach is never made writable for a repair.
//   - Nothing is repaired from a Secret that is missing or unusable.
//   - While a password is being rotated, its hash is left to package rotation, unless it keeps a server out of its group.
//   - A server is restarted at most once for the same credentials, until its accounts are intact again.
package builtin
