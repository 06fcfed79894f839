// Package credentials maintains the Secrets with the passwords of a Cluster's accounts: root, application, replication
// and control (the instance manager's).
//
// Invariants:
//   - A user name or password that has a value is never overwritten, and a user-provided Secret is never written.
//   - A generated Secret also has host, port and a uri that follows its password. One that the user creates by hand in its
//     place becomes a generated Secret.
//   - A Secret that another Cluster has generated is used only if the spec names it.
//   - The passwords of root and the application are generated only until the Cluster has its first primary, because a
//     new one would then lock out clients. The condition names a missing Secret, and the user only needs to create it.
//   - A deleted Secret of an internal account is recreated: with the recorded password, or else with a new one.
//   - The contents of Secrets are read when needed and never cached.
//
// It owns the condition CredentialsReady and no other status. Package passwords applies changed values to the servers.
package credentials
