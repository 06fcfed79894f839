// Package execute carries out a decision in the order that makes it safe:
//
//	confirm the Cluster → Decision.First → commit the status, or confirm the Cluster → Decision.Actions
//
// The reconciler and both simulators run this code, and differ only in the Requests that they pass. Every request
// returns its result through a callback, because a simulator cannot block. The reconciler calls back at once.
//
// No action relies on a cached Cluster alone. Before Decision.Actions, the API server has either accepted the status
// write or returned the very version that was read. Before Decision.First, it has returned a Cluster with the same
// requests and roles.
//
// The package is pure: it has no context, clock, client or goroutine.
package execute
