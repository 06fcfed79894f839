package format

import (
	"slices"

	"cnmsql.co/operator/internal/protocol"
)

// MethodVolumeSnapshot is the Method of a base backup whose files are in a VolumeSnapshot. It has no Parts.
const MethodVolumeSnapshot = "volumeSnapshot"

func (m Manifest) inStore() bool { return m.Method != MethodVolumeSnapshot }

// WithSnapshots returns the catalog with a Fault on each snapshot backup whose VolumeSnapshot is not available.
func (c Catalog) WithSnapshots(available protocol.SnapshotNames) Catalog {
	c.Bases = slices.Clone(c.Bases)
	for i := range c.Bases {
		if m := &c.Bases[i]; m.Method == MethodVolumeSnapshot && m.Fault == nil && !available.Has(m.Snapshot) {
			m.Fault = protocol.FailureOf(protocol.Failf(protocol.CauseSnapshotMissing,
				"backup %s is in VolumeSnapshot %s, which is deleted, has failed or cannot be used here; use another backup, or recover in "+
					"namespace %s with a storage class of the snapshot's CSI driver, or import the snapshot with its name and labels",
				m.ID, m.Snapshot, c.Info.Namespace))
		}
	}
	return c
}
