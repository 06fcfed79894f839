// Package snapshots creates, finds and deletes the VolumeSnapshots of Backups.
//
// Invariants:
//   - Nothing is cached or watched, so the operator runs without the snapshot CRDs and notices them without a restart.
//   - A VolumeSnapshot belongs to its Backup until that completes, so the garbage collector deletes it after a
//     cancellation. Afterwards only retention and reclaimPolicy delete it.
//   - What the user must fix is a protocol.Failure.
package snapshots
