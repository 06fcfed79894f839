package protocol

import (
	"errors"
	"slices"
	"strings"
	"time"
)

// PathPause takes PUT of a PauseRequest and answers with a PauseState. Only the operator may call it.
const PathPause = "/v1/pause"

// The causes of failures with volume snapshots.
const (
	// CauseSnapshotsUnavailable is a Kubernetes cluster without the snapshot CRDs, or an operator without their RBAC.
	CauseSnapshotsUnavailable Cause = "SnapshotsUnavailable"
	// CauseSnapshotUnsupported is a volume that no VolumeSnapshotClass can snapshot.
	CauseSnapshotUnsupported Cause = "SnapshotUnsupported"
	// CauseSnapshotFailed is an error of the CSI driver or the snapshot controller.
	CauseSnapshotFailed Cause = "SnapshotFailed"
	// CauseSnapshotInconsistent is a snapshot that was not cut while the instance was prepared for it.
	CauseSnapshotInconsistent Cause = "SnapshotInconsistent"
	// CauseSnapshotMissing is a base backup whose VolumeSnapshot is deleted, has failed or is elsewhere.
	CauseSnapshotMissing Cause = "SnapshotMissing"
	// CauseSnapshotNeeded asks the operator for a new volume from the VolumeSnapshot in Failure.Snapshot.
	CauseSnapshotNeeded Cause = "SnapshotNeeded"
)

// NeededSnapshot returns the VolumeSnapshot that an error with CauseSnapshotNeeded asks for, and "" for any other.
func NeededSnapshot(err error) string {
	if f, ok := errors.AsType[*Failure](err); ok && f != nil {
		return f.Snapshot
	}
	return ""
}

// PauseRequest prepares an instance's data volume for one VolumeSnapshot, or ends that. Both can be repeated.
type PauseRequest struct {
	// Snapshot is the name of the VolumeSnapshot. A name is prepared for only once.
	Snapshot string `json:"snapshot"`
	End      bool   `json:"end,omitempty"`
}

// PauseState answers a PauseRequest.
type PauseState struct {
	// Interrupted is why the pause did not begin, or ended before the operator asked for that.
	Interrupted string `json:"interrupted,omitempty"`
	// TimedOut is set if the pause began and then reached its time limit.
	TimedOut bool `json:"timedOut,omitempty"`
	// ConsistentAt is set once the operator has ended the pause. The snapshot has no later transaction.
	ConsistentAt time.Time `json:"consistentAt,omitzero"`
}

// SnapshotBackup is the VolumeSnapshot from which a backup Job's scratch volume was created.
type SnapshotBackup struct {
	Name         string    `json:"name"`
	ConsistentAt time.Time `json:"consistentAt"`
}

// SnapshotNames is a set of VolumeSnapshots. It is a string so that the structs that contain it stay comparable.
type SnapshotNames string

// SnapshotNamesOf returns the set of these names.
func SnapshotNamesOf(names ...string) SnapshotNames {
	return SnapshotNames(strings.Join(slices.Sorted(slices.Values(names)), ","))
}

// Has reports whether the set contains a name.
func (s SnapshotNames) Has(name string) bool {
	return name != "" && strings.Contains(","+string(s)+",", ","+name+",")
}

// RecoversFromDataVolume reports whether a snapshot of the data volume is consistent while transactions commit. Crash
// recovery needs the binary log on the same volume, and both logs flushed at each commit.
func (r *Report) RecoversFromDataVolume() bool {
	return r.MySQL != nil && !r.MySQL.SemiSync.CommitsUnsynced && len(r.Volumes) == 1
}
