// Package passwords makes the built-in accounts follow their Secrets, and root's network access follow
// spec.enableSuperuserAccess.
//
// A record, kept in a Secret of its own, has the password that each account was last given and the phase of a change.
// The reconciler commits the record, sends it to every instance manager, and advances it when their reports allow:
//
//	add      the servers get the new password beside the previous one
//	use      managers and replicas switch to the new one, and the grace period runs
//	discard  the servers drop the previous one
//
// Invariants:
//
//   - The first usable value of a Secret is only recorded, unless the Cluster has adopted volumes or the Secret was
//     regenerated. A missing or unusable value changes nothing.
//   - Root and the owner become Applied only after the primary has compared them with their passwords.
//   - The previous password of an internal account is discarded only after every instance has stopped using it.
//   - A change stays open until every instance has confirmed it, so a new primary repeats what a failover has lost.
//   - One replica reconnects at a time, and never while the primary has account statements of this package to run: such
//     a statement blocks logins until a replica has acknowledged it.
//
// It owns status.passwords and the condition PasswordsApplied.
package passwords
