package volume

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"cnmsql.co/operator/instance/storage/file"
)

// recloneFile, in Layout.State, identifies the last re-clone for which the volume was checked.
const recloneFile = "reclone"

// recloneValid limits how long after a re-clone data is discarded. The Pod may live for months, in which a user could
// replace the volume's files.
const recloneValid = time.Hour

// Reclone says that an instance's PVCs were deleted, so that its volumes should be empty.
type Reclone struct {
	ClusterUID, Instance string
	// At is when the operator created the new PVCs; zero for no re-clone.
	At time.Time
}

// DiscardReused deletes the instance's former data if the new PVCs have it again. minikube names a volume's directory after
// its PVC, and does not always empty it. It acts once for each re-clone, and leaves the data of any other instance alone.
// After an error, no data may be created: the next call would delete it.
func (r Reclone) DiscardReused(l Layout, now time.Time) error {
	if r.At.IsZero() {
		return nil
	}
	path, id := filepath.Join(l.State, recloneFile), r.At.UTC().Format(time.RFC3339Nano)
	checked, err := os.ReadFile(path)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("reading the last re-clone: %w", err)
	}
	if string(checked) == id {
		return nil
	}
	s, _ := ReadState(l.State) // Provisioning reports a state that cannot be read.
	if s != nil && s.ClusterUID == r.ClusterUID && s.Instance == r.Instance && now.Sub(r.At) < recloneValid {
		// The state goes last, so that an interrupted call is repeated.
		for _, dir := range []string{l.Data, l.Binlog, l.State} {
			if err := os.RemoveAll(dir); err != nil {
				return fmt.Errorf("discarding the data from before the re-clone: %w", err)
			}
		}
	}
	if err := errors.Join(os.MkdirAll(l.State, 0o750), file.Replace(path, []byte(id), 0o640)); err != nil {
		return fmt.Errorf("recording the re-clone: %w", err)
	}
	return nil
}
