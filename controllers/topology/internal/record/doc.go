// Package record writes observations to the status: diverged, broken and failed instances, executed GTID sets and
// replication lag. It emits an event for each new problem.
package record
