// Package record writes observations to the status: broken, failed and excluded instances, executed GTID sets and
// replication lag. It emits an event for each new problem.
package record
