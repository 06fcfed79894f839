package group

// The code in sql*.go reads and changes Group Replication on one MySQL server. It decides nothing.
//
// Invariants:
//
//   - Read does not wait for a commit, for a majority, or for Group Replication to start or stop.
//   - group_replication_bootstrap_group is ON only during Bootstrap. Join clears it before it starts.
//   - After Leave has succeeded, no earlier Join or Bootstrap can still take effect, even one whose context ended.
//   - No statement writes a transaction, and nothing here makes the server writable: only the group does.
//   - Passwords appear in no error.
