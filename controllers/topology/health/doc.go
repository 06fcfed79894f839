// Package health judges the primary and the replicas by their reports. Its functions return values and change nothing.
package health
