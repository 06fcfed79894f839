// Package services maintains the Services of a Cluster: one for each role (rw, ro, r) and one for each instance,
// headless unless the spec says ClusterIP.
//
// Invariants:
//   - Nothing is written in the steady state.
//   - Fields that others set on a Service stay: node ports, load balancer fields, annotations.
//   - A Service of the same name that is not the Cluster's is never adopted.
//   - The Pods' labels, not this package, decide where a Service routes. It only releases the pin with which the topology
//     reconciler routes to a new primary before the labels move.
//   - A read Service skips status.staleReplicas only while that leaves it an endpoint. This package owns the label for that.
//   - The Service of a removed instance is deleted once its Pod is gone. A disabled or removed role Service is deleted
//     at once.
//
// It owns the condition ServicesReady and no other status.
package services
