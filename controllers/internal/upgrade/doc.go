// Package upgrade decides whether a Cluster may move to another server image, and what cannot be undone afterwards.
// It is pure.
//
// Invariants:
//
//   - An image that skips a series or downgrades the primary's data is never allowed.
//   - A change of series starts only after every instance has reported that nothing blocks it.
//   - Once the primary has upgraded data, only a server that cannot start is blocked: old replicas must follow it.
package upgrade
