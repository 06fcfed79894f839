// Package async is the asynchronous replication mode, with or without semi-sync. It turns the lease, the replication
// channel and the semi-sync state into the plan.Standing that the shared code reads.
package async
