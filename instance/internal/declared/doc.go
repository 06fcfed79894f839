// Package declared applies declared schemas and accounts to the primary, changes passwords with a grace period, and
// discards old passwords when theirs ends.
//
// Invariants:
//
//   - What already matches causes no write.
//   - Only the writable primary writes, in a session that read-only binds and a step-down kills.
//   - An account's owner and its old password's deadline are stored in the server and replicate. The package keeps
//     nothing in memory that a failover or a restart would need.
//   - Passwords are verified against the server's own hashes. They appear in no error, result or log line.
//
// On MySQL, an account statement blocks all logins while it waits for a semi-sync acknowledgement, including that of the
// replica that would send it. So a probe commit must be acknowledged first. If the replica is lost in between and
// logins stay blocked, the server is killed. The statement is in the binary log, and survives.
package declared
