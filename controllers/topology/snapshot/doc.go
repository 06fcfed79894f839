// Package snapshot defines the input of a topology decision: the Cluster, its instances and the primary lease as the
// operator observed them at one moment. A Snapshot can be dumped and parsed again, so a decision can be replayed.
package snapshot
