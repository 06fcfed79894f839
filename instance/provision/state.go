package provision

import "cnmsql.co/operator/instance/internal/volume"

type (
	// Layout has the directories on the volumes.
	Layout = volume.Layout
	// State is the content of the state file: the volume's owner and its provisioning stage.
	State = volume.State
	// Stage is how far the provisioning of a volume has got.
	Stage = volume.Stage
	// Refusal is a problem with the volume that the user has to fix. The volume was not changed.
	Refusal = volume.Refusal
)

// The stages.
const (
	Initialising = volume.Initialising
	Joining      = volume.Joining
	Complete     = volume.Complete
)

// The reasons of a refusal.
const (
	ReasonForeignData     = volume.ReasonForeignData
	ReasonForeignVolume   = volume.ReasonForeignVolume
	ReasonUnreadableState = volume.ReasonUnreadableState
)

// ReadState reads the state file in a directory. It returns nil if there is none.
func ReadState(dir string) (*State, error) { return volume.ReadState(dir) }

// RecordServerVersion records in the state file which server has run on the data. It writes nothing if the version is
// unchanged or the data is not complete. The volume must be locked.
func RecordServerVersion(dir, version string) error { return volume.RecordServerVersion(dir, version) }
