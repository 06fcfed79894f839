// Package declared applies Databases, DatabaseUsers and managed roles. It sends each one's desired state to the
// primary's instance manager, which runs only the difference.
//
// One pass handles all of a Cluster's declarations, because they compete for names. It reads from caches, and remembers
// what the primary last answered for each. A declaration is sent again when it or its Secret changes, to a new primary,
// for drift detection, and after a failure. A restarted operator sends each once.
//
// Invariants:
//   - Only the oldest declaration of a name is sent. Deleting another one drops nothing.
//   - An account passes to another declaration only once its owner no longer declares it.
//   - An account is listed in status.accounts before it is first sent. Once nothing declares it, it is locked, and only then
//     unlisted. So a removal needs no finalizer and outlasts any outage, and what was never listed is never locked.
//   - A declaration that is applied keeps its status while there is no primary, so a failover causes no writes here.
//   - Passwords exist only between reading a Secret and sending the request. User-provided Secrets are never written.
package declared
