// Package election chooses the next primary: the winner of a failover, or the target of a switchover. Package durability
// says what a winner may lose. Its functions return values and change nothing.
package election
