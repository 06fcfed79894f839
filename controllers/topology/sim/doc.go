// Package sim checks the rules that decide which instance may accept writes, in a modelled world.
//
// The world has 2 to 5 instances, an API server, an operator and clients. The decisions come from shipped code:
// decide.Run and rollout.Decide for the operator, role.Decide for the instances. The operator's commit-before-act step
// is shipped code too. Everything else is modelled:
//   - processes that can be killed or paused at any step
//   - clocks with different rates and offsets
//   - links that fail in one direction, requests and responses that are late or lost, and watches that stall
//   - servers with a binary log, a relay log and semi-synchronous acknowledgements
//   - the source of a replica cluster: an external server, or a second such world
//
// The invariants in invariants.go are checked after every event, and the contracts in contracts.go for every decision.
// A Plan is a configuration, a list of faults and a seed. The same Plan always runs the same way, so the Plan alone is
// enough to replay a violation and print its story, the trace of the run.
//
// The package is test support. It uses no clock, file or goroutine, and all randomness comes from the seed.
//
// # Checks
//
// A Violation has one of these codes:
//
//   - I1 to I6: The invariants of the same numbers in docs/reference/guarantees.md. I4 ignores a replica's own writes
//     from 3 s before the election on. I6 compares each deleted volume with the commits that clients saw succeed, and
//     requires that its successor has data and can use the backup store.
//   - I7: Writes resume, and replicas stop reporting a lost relay log, within 150 s of the last repair, unless no safe
//     candidate exists. A spec that accepts a loss may add its ten-minute wait, and recreate its waits for a lost node. A replica
//     cluster catches up, and completes its promotion or demotion, unless it has diverged from its source. With
//     autoReinit, diverged and damaged replicas are re-cloned.
//   - A1: No holder of a disowned transaction is elected.
//   - B1, B2: Of the primary's transactions that the status shows, a failover loses no more than maxTransactionsBehind
//     and maxReplicationLag allow.
//   - F1, F2: A fenced instance is not promoted, and its Pod is not deleted.
//   - L1: Writes resume within the same time while a lasting fault continues.
//   - L2: A planned switchover without faults waits for a slow transaction and for a long write. A client's commits are
//     at most 10 s apart, including up to 3 s in which it is idle.
//   - L3: No instance is marked as diverged for its own transactions without data.
//   - L4: A replica that has long been dead or diverged delays no failover, except on an unreachable MariaDB node.
//   - L5, L6: After one restart of the primary, commits are at most 14 s apart, whatever the backlog. It takes the role
//     back after only one crash.
//   - M1: A move finishes within 15 minutes of the last repair, unless a fault lasts, a node is lost or must be added,
//     an instance needs a re-clone, or a rollout has halted.
//   - M2: An accepted loss costs no successful commit outside the accepted set, unless only unreachable instances hold
//     it and the status does not show it.
//   - N1, N2: An instance in neverPromote is never the target of a transition, and stops acknowledging before the
//     status says so.
//   - N3: It is Excluded only when enough other replicas hold every acknowledged commit. After that, I2 lets preferred
//     lose a commit that it holds only if the election counts the commit and names the replica, or cannot read it.
//   - N4: With required, no election discards a commit that a client saw succeed and that a reachable listed replica
//     holds, unless it timed out just after the timeout was removed.
//   - P1: With the profile or the default semi-sync, the server that was last made writable has every commit that a client saw succeed. This
//     check has no excuse, and reads no status.
//   - R1: A rollout takes down no serving instance until the previous one is back, or is listed as down on a lost node.
//     recreate is exempt.
//   - R2: An instance runs a revision before it is stable only if it was listed for it. A crashing revision never
//     becomes stable.
//   - R3: An undisturbed rollout causes no failover and at most one switchover; none if the change is live or crashes.
//   - R4: A rollout completes or halts within 15 minutes of the last repair, unless a node is lost or too few replicas
//     are usable.
//   - S1, S2: A Cluster and its source never both accept writes, unless a promotion was forced. A replica cluster
//     accepts none.
//   - S3: A writable primary has all that the source confirmed before an unforced promotion, and all that its Cluster
//     had then.
//   - S4: Faults of the source, promotions and demotions cause no change of primary.
//   - S5: No instance is marked as diverged while the source has its transactions. That leaves out the Cluster's own
//     writes that a failover lost before its demotion.
//   - S6: A writable server applies nothing from the source.
//   - T1: The model has not run out of transactions, so clients write until the end.
//   - V1: Stale reads stay within their limits.
//   - W1: No rewind removes a commit that a client saw succeed.
//   - W2: A semi-sync primary that one kill or partition has replaced without loss rejoins without a re-clone.
//   - X1: Execs of good binaries alone start no change of primary. The primary stays writable and routed.
//   - C1 to C7: Contracts on single decisions, which expose a broken guard that a second guard would hide.
//
// liveness.go decides from the model, not from the rules, whether writes must resume while one of lastingFaults
// continues.
//
// # Not modelled
//
// These have table tests of their rules instead: busy servers, most provisioning, image changes, resizes, supervised
// and manual rollouts, applier errors, volumes that move between nodes, Service endpoints, a watchdog that hangs with
// its manager, a lost status, heartbeat writes and the work queue; in a replica cluster also seeding, an archive as the
// source, minApplyDelay, rollouts and the wait for a standby before a demotion. controllers/topology/mortal_test.go kills the real reconciler at every write of a
// promotion.
//
// The model also lacks torn relay log events, failed flushes, the upload and order of manager upgrades, the standby
// operator, and a receiver that hangs while its server answers. Moves lack smaller volumes, binary log volumes,
// maintenance windows and the wait for the archive. The model has five instance names, so a move replaces at most two
// instances of three.
package sim
