package rollout

// The code in upgrade*.go decides whether a Cluster may move to another server image, and what cannot be undone afterwards.
// It is pure.
//
// Invariants:
//
//   - An image that skips a series or downgrades the primary's data is never allowed.
//   - A change of series starts only after the primary has reported that nothing blocks it.
//   - Once an instance has upgraded data, only an image that cannot run is blocked: a mix of series must not last.
