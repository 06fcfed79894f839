// Package replicacluster connects the primary of a replica cluster to its source.
// It also holds the credentials for the source, compares the data with it, and notices a second writer.
//
// Package role makes the decisions. A Follower supplies their facts and runs their steps: it polls the source, holds the
// handover lock and controls a Feed. The poll runs beside the role loop, so a source that hangs delays no decision.
//
// # Invariants
//
//   - The lock is taken and a feed is started only while the lease is valid. Withdraw undoes both.
//   - At most one feed has a channel. That of another feed is removed first.
//   - A transaction is skipped only after it has failed, all its events were read, and the skip is on the Lease.
//   - No error, problem or log line contains the source's password.
package replicacluster
