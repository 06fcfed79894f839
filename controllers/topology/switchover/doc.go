// Package switchover holds the rules that move the role away from a working primary: on request, before a restart or a
// drain, and back to a preferred instance.
//
// A switchover loses nothing, because its target applies the old primary's whole handoff first. If the old primary fails
// before the target has that, package failover takes over. primary.Rules gives the order of the rules.
package switchover
