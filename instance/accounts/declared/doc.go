// Package declared applies declared schemas and accounts to the primary, changes passwords with a grace period, and
// discards old passwords when theirs ends.
// It also keeps the login cache of caching_sha2_password filled.
//
// Invariants:
//
//   - What already matches causes no write.
//   - Only the writable primary writes, in a session that read-only binds and a step-down kills.
//   - Statements about root and the internal accounts are marked, so that a MySQL replica cluster skips them.
//   - An account's owner and its old password's deadline are stored in the server and replicate. The package keeps
//     nothing in memory that a failover or a restart would need.
//   - Each instance ends the sessions of a removed or dropped account once that change has replicated to it.
//   - Passwords are verified against the server's own hashes. They appear in no error, result or log line.
//
// An account statement keeps the grant tables locked while it waits for its semi-sync acknowledgement. On MySQL that
// blocks the manager's queries and every login, including that of the replica that would acknowledge. So a probe commit
// must be acknowledged first. If the replica is lost in between and the manager stays locked out, the server is killed.
package declared
