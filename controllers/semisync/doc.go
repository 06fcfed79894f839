// Package semisync manages the number of acknowledgements that the primary waits for. It also reports whether
// semi-synchronous replication works, by comparing the spec with what the running servers report.
//
// A failover uses status.semiSync.effective to judge whether an acknowledged commit could exist only on unreachable
// instances. Its invariants:
//   - It never exceeds the primary's wait count. A lower count is written to the status before it is sent to the
//     primary. A higher count is first announced in status.semiSync.raise, which no primary goes below, and then sent
//     to the primary. It becomes effective only when that many replicas hold what the primary had executed after that.
//     Every earlier acknowledged commit is then on as many replicas (docs/internals/adr/0016-a-raise-is-announced.md).
//   - A server whose state is unknown does not change it.
//
// With dataDurability preferred, the primary waits for no more acknowledgements than there are ackers, and for at least
// one. With required, it waits for at least the configured count. An acker is a replica that receives from the primary
// with semi-sync active, Ready or not. The count is raised for a replica once it has nearly caught up: it acknowledges
// nothing new until it has received what it missed.
//
// If the spec does not ask for semi-sync, the count falls to 0 while no replica can acknowledge; see alone.go.
//
// The count exceeds the configured one while that lets a failover do without replicas that are down; see outnumbering.
//
// A replica that is partitioned or hangs would still count for seconds, because of its last report. So when the primary
// reports stalled acknowledgements, the replicas are queried. One that does not respond at once is excluded until it
// does. So is one that receives nothing while another does, since only its path to the primary may be broken. A replica
// that is merely slow is never excluded.
//
// If the primary committed without acknowledgements, status.semiSync.lapse keeps its last observed GTID set until the
// replicas hold it. A failover uses that set to determine the loss.
//
// Commits that wait for an acknowledgement can deadlock with the clone of the replica that would give it. The primary
// is then asked to step down and become writable again. No client is told that these commits succeeded.
//
// A replica cluster commits nothing, so its effective count is 0 and it has no lapse. The count for its promotion is
// announced in advance.
//
// The instances switch the source and replica sides of semi-sync themselves, according to their role. This package only
// sets the count. It owns status.semiSync and the condition SemiSyncReady.
package semisync
