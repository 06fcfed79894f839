// Package credentials keeps the Secrets with the passwords of a Cluster's accounts: root, the application's,
// the replication's and the instance manager's own.
//
// What holds:
//   - A user name or password that has a value is never overwritten, and a user-provided Secret is never written.
//   - A generated Secret also has host, port and a uri that follows its password.
//   - Passwords are generated only until the Cluster has had its first primary. Afterwards a new one would lock out
//     clients: a missing Secret is a condition that says what to create, and creating it is enough.
//   - The contents of Secrets are read when they are needed and kept nowhere.
//
// It owns the condition CredentialsReady and no other status. Package passwords applies changed values to the servers.
package credentials
