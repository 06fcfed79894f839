// Package group is the Group Replication mode. The group elects its primary, so these rules never promote: they route
// clients, request switchovers, and say when a member can be spared. Package quorum mirrors the group's primary into
// the status and decides who may start a group.
//
// What holds:
//   - A Pod gets the primary label only while a majority agrees that it is the primary.
//   - A label is removed on evidence from the instance or from a majority, never because the operator cannot see.
//   - An ONLINE member is stopped only while all other members are ONLINE.
package group
