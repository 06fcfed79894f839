package volume

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"cnmsql.co/operator/instance/storage/file"
)

// Stage is how far the provisioning of a volume has got.
type Stage string

// The stages.
const (
	Initialising Stage = "initialising"
	Joining      Stage = "joining"
	Complete     Stage = "complete"
	// Importing is how the file has Initialising in a Cluster that waits for an import. A manager that would ignore the
	// import does not know this stage, and refuses the volume.
	Importing Stage = "importing"
)

// State is the content of the state file: the volume's owner and its provisioning stage.
type State struct {
	ClusterUID string    `json:"clusterUID"`
	Instance   string    `json:"instance"`
	Stage      Stage     `json:"state"`
	Since      time.Time `json:"since"`
	// ServerVersion is that of the server that last ran on the data. Older managers do not record it.
	ServerVersion string `json:"serverVersion,omitempty"`
}

// StateFile is in Layout.State.
const StateFile = "state.json"

// ReadState reads the state file in a directory. It returns nil if there is none.
func ReadState(dir string) (*State, error) {
	path := filepath.Join(dir, StateFile)
	b, err := os.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, fmt.Errorf("reading the state of the volume: %w", err)
	}
	var s State
	if err := json.Unmarshal(b, &s); err != nil {
		return nil, &Refusal{Reason: ReasonUnreadableState, Message: fmt.Sprintf("%s is damaged (%v): restore it, or re-clone the instance with kubectl cnmsql reinit", path, err)}
	}
	if s.Stage == Importing {
		s.Stage = Initialising
	}
	return &s, nil
}

// WriteState returns once the state is durable.
func WriteState(dir string, s State) error {
	b, err := json.Marshal(s)
	if err != nil {
		return fmt.Errorf("writing the state of the volume: %w", err)
	}
	if err := file.Replace(filepath.Join(dir, StateFile), append(b, '\n'), 0o640); err != nil {
		return fmt.Errorf("writing the state of the volume: %w", err)
	}
	return nil
}

// RecordServerVersion records in the state file which server has run on the data. It writes nothing if the version is
// unchanged or the data is not complete. The volume must be locked.
func RecordServerVersion(dir, version string) error {
	s, err := ReadState(dir)
	if err != nil || s == nil || s.Stage != Complete || s.ServerVersion == version {
		return err
	}
	s.ServerVersion = version
	return WriteState(dir, *s)
}
