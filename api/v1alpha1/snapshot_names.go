package v1alpha1

// Annotations of the VolumeSnapshots that Backups create. They also have the label LabelBackupCluster.
const (
	// AnnotationSnapshotArchive is the URL of the archive that has the snapshot's manifest.
	AnnotationSnapshotArchive = "mysql.cnmsql.co/archive"
	// AnnotationSnapshotConsistentAt is the Backup's status.consistentAt. It is set when the Backup completes.
	AnnotationSnapshotConsistentAt = "mysql.cnmsql.co/consistent-at"
	// AnnotationSnapshotDriver is the CSI driver that can create volumes from the snapshot.
	AnnotationSnapshotDriver = "mysql.cnmsql.co/csi-driver"
)

// Reasons of the condition Completed of a Backup with method volumeSnapshot.
const (
	// ReasonSnapshotCutting: the VolumeSnapshot is being taken, and a replica's applier is paused meanwhile.
	ReasonSnapshotCutting = "SnapshotCutting"
	// ReasonSnapshotPending: the VolumeSnapshot is taken, but not ready to use yet.
	ReasonSnapshotPending = "SnapshotPending"
	// ReasonSnapshotNeedsReplica: a snapshot of the primary would stop client writes, and no replica is the donor.
	ReasonSnapshotNeedsReplica = "SnapshotNeedsReplica"
)

// ConditionEncrypted is False on a Backup whose data the store's encryptionKey does not cover. Other Backups do not have it.
const ConditionEncrypted = "Encrypted"

// Reasons of the condition Encrypted.
const (
	// ReasonSnapshotNotEncrypted: the store has an encryptionKey, but it does not encrypt a VolumeSnapshot.
	ReasonSnapshotNotEncrypted = "SnapshotNotEncrypted"
)

// Reasons of events about VolumeSnapshots.
const (
	// EventSnapshotDeleted: retention or reclaimPolicy deleted a VolumeSnapshot.
	EventSnapshotDeleted = "SnapshotDeleted"
	// EventVolumeFromSnapshot: a recovery replaces the first instance's empty PVC by one from a VolumeSnapshot.
	EventVolumeFromSnapshot = "VolumeFromSnapshot"
)
