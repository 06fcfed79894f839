// Package rotation is the instance manager's side of changing the built-in accounts: it keeps the passwords that the
// operator has sent, brings the server to them, and chooses the ones that this instance logs in with.
//
// Invariants:
//
//   - A password is changed only while the operator says that it is being changed.
//   - Only the writable primary of the request's generation writes to the binary log. Where the flavor lets replicas
//     change their accounts, each instance changes root and the internal ones itself, unlogged.
//   - Every step follows from the request and the server's state, so a new primary or a restarted manager continues.
//   - Passwords are kept in memory only.
package rotation
