// Package snapshot marks a data volume for a volume snapshot, and turns a volume that was created from one into a plain
// data directory.
// It also pauses a running instance for such a snapshot.
//
// Invariants:
//
//   - The mark is on the volume only while a snapshot of it would be consistent. A snapshot therefore carries its own
//     proof, whatever the CSI driver reported and when.
//   - The mark is removed before a server changes the data, so a volume is opened at most once.
//   - An opened data directory has nothing of the donor's identity: no server UUID, keys, logs or replication channel.
package snapshot
