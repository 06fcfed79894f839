// Package plan decides which statements bring a schema or an account to its declared state.
//
// The package is pure. [Server.Next] returns only the steps of the first phase that has any, because one GRANT or REVOKE
// can change what the next one means. The caller runs them, reads the account again, and repeats until none is left.
//
// Invariants:
//
//   - An account that matches its declaration needs no step.
//   - An account with another owner, or none, is not changed unless it is adopted or inherited.
//   - A new account is locked until it has its grants, because a session keeps the global privileges of its login.
//   - A removed account is locked only for its owner, and keeps its password and grants.
//   - A privilege that stays declared is not revoked meanwhile, except where the server offers no other way to remove a
//     role, Dialect.Bypass, or the grant option of a dynamic privilege.
//   - After an interruption at any statement, the next plan completes the change.
package plan
