// Package group is the Group Replication mode. The group elects its primary, so these rules never promote. They route
// clients, request switchovers, and decide when a member may be stopped. Package quorum mirrors the group's primary
// into the status and decides which instance may start a group.
//
// Invariants:
//   - A Pod gets the primary label only while a majority agrees that it is the primary.
//   - A label is removed on evidence from the instance or from a majority, never merely because the operator cannot
//     reach the instance.
//   - An ONLINE member is stopped only while all other members are ONLINE.
package group
