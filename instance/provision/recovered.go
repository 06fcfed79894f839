package provision

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"cnmsql.co/operator/instance/backup/recovery"
	"cnmsql.co/operator/instance/storage/file"
	"cnmsql.co/operator/instance/storage/volume"
	"cnmsql.co/operator/internal/protocol"
)

const recoveredFile = "recovered.json"

// ReadRecovered reads the outcome of the recovery that created this volume's data. Of a dump it has only the warning.
// It is nil if the data came from elsewhere or is not complete yet.
func ReadRecovered(stateDir string) (*protocol.Recovered, error) {
	if s, err := volume.ReadState(stateDir); err != nil || s == nil || s.Stage != volume.Complete {
		return nil, err
	}
	b, err := os.ReadFile(filepath.Join(stateDir, recoveredFile))
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	var r protocol.Recovered
	if err == nil {
		err = json.Unmarshal(b, &r)
	}
	if err != nil {
		return nil, fmt.Errorf("reading the outcome of the recovery: %w", err)
	}
	return &r, nil
}

func writeRecovered(stateDir string, r protocol.Recovered) error {
	b, err := json.Marshal(r)
	if err == nil {
		err = file.Replace(filepath.Join(stateDir, recoveredFile), append(b, '\n'), 0o640)
	}
	if err != nil {
		return fmt.Errorf("writing the outcome of the recovery: %w", err)
	}
	return nil
}

// wipeData empties the server's directories and forgets the recovery that filled them, if any.
func wipeData(l volume.Layout) error {
	if err := recovery.Forget(l.Data); err != nil {
		return err
	}
	if err := os.Remove(filepath.Join(l.State, recoveredFile)); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("removing the outcome of an unfinished recovery: %w", err)
	}
	if err := os.RemoveAll(seedDir(l)); err != nil {
		return fmt.Errorf("removing an unfinished clone of the source: %w", err)
	}
	if err := snapshotVolume(l).Abandon(); err != nil {
		return err
	}
	return wipe(l)
}
