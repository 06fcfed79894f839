// Package quorum holds the safety rules of Group Replication: which view of the group to trust, which instances may
// join it, and which may bootstrap it.
//
// Invariants:
//   - Only a view that a majority of its members reports is mirrored into the status.
//   - An instance is admitted before it joins, so only admitted instances can hold a commit that the others lack.
//   - A group is bootstrapped only after every admitted instance has stopped Group Replication and reported its
//     transactions, or was excluded by the user. So two groups never both have a majority.
//   - A recovered group reuses the GTIDs that it lost. An excluded instance is therefore compared with the set that the
//     group started from, never with the live primary.
//   - The volumes record the recoveries too. After a lost status, the latest recovery on any volume counts.
//
// Observe runs before the rules. The rules apply in this order: StatusLost, NoPrimary, Bootstrapping, GroupDown,
// NoView.
package quorum
