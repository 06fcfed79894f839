// Package primary holds the rules that decide which instance is the primary under asynchronous replication:
// bootstrap, switchover, failover, failback and recovery of a lost status. The first of Rules that applies decides.
package primary
