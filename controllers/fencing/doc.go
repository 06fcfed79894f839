// Package fencing turns the user's requests in the annotation mysql.cnmsql.co/fencing into status.fencedInstances.
//
// Invariants:
//   - The annotation on the Cluster is the user's intent, and the operator never removes a name from it. A fence
//     survives Pod deletion, operator restarts and a lost status.
//   - A request on a Pod is copied to the Cluster before it is removed from the Pod, so that it is never lost.
//   - A name that is not an instance of the Cluster fences nothing. It is reported in the condition FencingReady and in
//     an event.
//
// The effects of a fence are implemented elsewhere: routing, elections and Pods in controllers/topology/decide, and
// stopping the server in instance/role.
//
// It owns status.fencedInstances and the condition FencingReady.
package fencing
