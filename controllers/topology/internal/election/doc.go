// Package election chooses the next primary: the winner of a failover, the target of a switchover, and the loss that a
// forced promotion would cause. Its functions return values and change nothing.
package election
