// Package liveness finds out whether the primary is alive and can commit: the replicas' probes of it, the watch for a
// hung server, and the requests for missing acknowledgements.
package liveness
