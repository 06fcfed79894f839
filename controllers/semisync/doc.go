// Package semisync keeps the number of acknowledgements that the primary waits for, and shows whether
// semi-synchronous replication really works: what is configured is compared with what the running servers say.
//
// What holds about status.semiSync.effective, by which a failover judges whether an acknowledged commit could
// be only on instances that do not answer:
//   - It is never above what the primary waits for. Lowering is written to the status before the primary is
//     told. Raising is announced in status.semiSync.raise, below which no primary goes; then the primary is told; and it is
//     written only when that many replicas hold what the primary had executed after that: everything acknowledged before is
//     then on as many of them (docs/adr/0016-a-raise-is-announced.md).
//   - A server whose state is not known changes nothing in it.
//
// Where dataDurability is preferred, the primary waits for no more acknowledgements than there are replicas to give
// them, and at least for one; where it is required, always for as many as are configured. Who can give them is who
// receives from the primary with semi-sync in effect, Ready or not. The number is raised for a replica once it is close
// behind: until it has received what was committed while it was away, it acknowledges nothing newer.
//
// Replicas that are lost without a word, since their machine is cut off or their server hangs, would be believed for seconds by
// their last report. So when the primary tells that no commit is acknowledged any more they are asked, and who does not answer
// at once is left out until it does; and so is one that is sent nothing while another is, since the way between the two servers alone
// may be cut. A replica that is merely slow is never left out.
//
// Where the primary went on without acknowledgements, status.semiSync.lapse keeps what it was last seen to have, until the
// replicas hold it: by that a failover knows what is lost.
//
// Where commits wait for acknowledgements that do not come, and keep the clone of a replica that would give them from its
// end, the primary is asked to step down and open again: nobody is told that these commits succeeded.
//
// The servers switch the sides of semi-sync on and off by themselves, with their role. This package only sets
// the number. It owns status.semiSync and the condition SemiSyncReady.
package semisync
