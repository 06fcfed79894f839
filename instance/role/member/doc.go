// Package member decides what an instance does about its replication group.
//
// The caller reads Facts, calls Decide, publishes the Decision and starts its steps in the background. It reports the
// end of each step with Memory.Finish, and decides again after that, after a change of the Cluster or the server, and at
// the latest after Decision.Again. It never waits for a step: START GROUP_REPLICATION can take a minute. Facts must be
// read after the last call of Finish.
//
// The group elects its primary and makes it writable. Whatever the facts, this package keeps the following true:
//
//   - An attempt to bootstrap runs at most once, after the API server has confirmed it and it is recorded on the volume.
//   - An instance that knows of a pending bootstrap does not join, and answers "stopped" only while Group Replication is
//     stopped and nothing can start it.
//   - An instance joins only the incarnation of the group that the Cluster names, and only if it is admitted and holds
//     nothing that the group lacks.
//   - The volume records the group's recoveries before the instance joins or starts the group. An instance that has
//     missed a recovery joins only if it holds nothing beyond that recovery's starting set.
//   - Only the primary of a majority is made writable again, and only without a backlog or a switchover.
//   - Clients are admitted only while the server is ONLINE with a majority. The primary also needs Intent.MinMembers.
//
// The package knows no clock, no client and no SQL. The instance manager and the simulator both run it.
package member
