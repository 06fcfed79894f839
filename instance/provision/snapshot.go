package provision

import (
	"context"
	"path/filepath"
	"time"

	"cnmsql.co/operator/instance/backup/snapshot"
	"cnmsql.co/operator/instance/storage/volume"
	"cnmsql.co/operator/internal/clock"
	"cnmsql.co/operator/internal/protocol"
)

const (
	// replanEvery is how often a recovery that waits for a volume checks that it still needs it.
	replanEvery = 10 * time.Second
	// snapshotRetry is how long a failed recovery from a snapshot is reported. The next attempt replaces the Pod.
	snapshotRetry = 5 * time.Minute
)

// spentVolume records a recovery that failed after it had changed a volume from a snapshot.
type spentVolume struct {
	request protocol.Recovery
	at      time.Time
}

func snapshotVolume(l volume.Layout) snapshot.Volume { return snapshot.Volume(filepath.Dir(l.State)) }

// foreignSnapshot reports whether the volume has another Cluster's data, and is the copy of a snapshot that the
// operator created for this recovery.
func (m *provisioner) foreignSnapshot(ctx context.Context) (bool, error) {
	name := snapshotVolume(m.p.Layout).Mark().Snapshot
	s, _ := volume.ReadState(m.p.Layout.State) // inspect reports an error.
	if name == "" || s == nil || s.ClusterUID == m.p.ClusterUID || m.p.Recovery == nil || m.p.Recovery.Snapshot == nil {
		return false, nil
	}
	wanted, err := m.p.Recovery.Snapshot(ctx)
	return wanted == name, err
}

// claimSnapshot makes such a volume this instance's, with incomplete data. The volume must be locked.
func (m *provisioner) claimSnapshot(ctx context.Context) error {
	if claimable, err := m.foreignSnapshot(ctx); !claimable {
		return err
	}
	if err := snapshotVolume(m.p.Layout).ForgetDonor(volume.StateFile, lockFile); err != nil {
		return err
	}
	m.p.Log.Info("the volume is a copy of a snapshot", "snapshot", snapshotVolume(m.p.Layout).Mark().Snapshot)
	return m.setStage(volume.Initialising)
}

// prepareVolume readies the volume for a base backup. snapshotName is empty unless that is a snapshot.
func (m *provisioner) prepareVolume(ctx context.Context, request protocol.Recovery, snapshotName string) error {
	if snapshotName == "" {
		return wipeData(m.p.Layout)
	}
	if snapshotVolume(m.p.Layout).Require(snapshotName) == nil {
		m.spent = &spentVolume{request: request}
		return nil
	}
	if s := m.spent; s != nil && s.at.IsZero() {
		s.at = time.Now()
	}
	if s := m.spent; s == nil || !sameData(s.request, request) || time.Since(s.at) >= snapshotRetry {
		m.forgetFailure()
		m.progress(protocol.Provision{Step: protocol.StepPlanning, Snapshot: snapshotName})
	}
	clock.Sleep(ctx, replanEvery)
	return errReplan
}
