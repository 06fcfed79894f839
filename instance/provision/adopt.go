package provision

import (
	"context"
	"fmt"
	"slices"

	"cnmsql.co/operator/instance/storage/volume"
	"cnmsql.co/operator/internal/clock"
	"cnmsql.co/operator/internal/protocol"
)

// Adoption is what the Cluster's status says about the volumes of earlier Clusters.
type Adoption struct {
	// From are the UIDs of the Clusters whose volumes it has adopted.
	From []string
	// Pending is set until the adopting Cluster has a primary.
	Pending bool
}

func (m *provisioner) adoption(ctx context.Context) Adoption {
	if m.p.Adoption == nil {
		return Adoption{}
	}
	return m.p.Adoption(ctx)
}

// formerState returns the volume's state if it has this instance's name but belongs to another Cluster. A state that
// cannot be read is left for inspect to report.
func (m *provisioner) formerState() *volume.State {
	s, _ := volume.ReadState(m.p.Layout.State)
	if s == nil || s.ClusterUID == m.p.ClusterUID || s.Instance != m.p.Instance {
		return nil
	}
	return s
}

// adoptable returns the volume's state if the Cluster has adopted the volume and the state does not show it yet.
func (m *provisioner) adoptable(ctx context.Context) *volume.State {
	if s := m.formerState(); s != nil && slices.Contains(m.adoption(ctx).From, s.ClusterUID) {
		return s
	}
	return nil
}

// adopt makes an adopted volume this Cluster's. It changes only the UID in the state file. The volume must be locked.
func (m *provisioner) adopt(ctx context.Context) error {
	s := m.adoptable(ctx)
	if s == nil {
		return nil
	}
	from := s.ClusterUID
	s.ClusterUID = m.p.ClusterUID
	if err := volume.WriteState(m.p.Layout.State, *s); err != nil {
		return err
	}
	m.p.Log.Info("adopted the volume of an earlier Cluster", "from", from)
	return nil
}

// awaitAdoption leaves a volume without complete data untouched until there is a primary to clone.
func (m *provisioner) awaitAdoption(ctx context.Context) error {
	for m.adoption(ctx).Pending {
		m.attempts, m.lastError = 0, ""
		m.report(protocol.StepAwaitingAdoption, 0)
		if !clock.Sleep(ctx, pollInterval) {
			return fmt.Errorf("waiting for the adopting Cluster to have a primary: %w", ctx.Err())
		}
	}
	return nil
}
