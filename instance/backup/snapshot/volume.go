package snapshot

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"golang.org/x/sys/unix"

	"cnmsql.co/operator/instance/storage/file"
	"cnmsql.co/operator/internal/mysql/gtid"
)

// The entries of an instance's data volume. recoveryDir holds the donor's binary logs during crash recovery.
const (
	stateDir    = "cnmsql"
	dataDir     = "data"
	binlogDir   = "binlog"
	rewindDir   = "rewind"
	recoveryDir = "snapshot-binlog"
	markFile    = "snapshot.json"
)

// Volume is the directory at which a data volume is mounted.
type Volume string

// Mark says which snapshot the volume is prepared for. It is stored, so fields may only be added.
type Mark struct {
	// Snapshot is the name of the VolumeSnapshot.
	Snapshot string `json:"snapshot"`
	// Paused is set if nothing commits while the mark exists. The data then holds exactly GTIDs.
	Paused bool     `json:"paused,omitempty"`
	GTIDs  gtid.Set `json:"gtids,omitzero"`
	// Timeline names MariaDB's GTIDs. By the time the snapshot is ready, a later one may give them to other transactions.
	Timeline []gtid.TimelineEntry `json:"timeline,omitempty"`
	// Binlog is set if the binary logs are on this volume.
	Binlog bool `json:"binlog,omitempty"`
}

func (v Volume) path(elements ...string) string {
	return filepath.Join(string(v), filepath.Join(elements...))
}

// Mark returns the volume's mark. It is zero if there is none, or if it cannot be read.
func (v Volume) Mark() (m Mark) {
	text, err := os.ReadFile(v.path(stateDir, markFile))
	if v == "" || err != nil || json.Unmarshal(text, &m) != nil {
		return Mark{}
	}
	return m
}

// SetMark makes all earlier writes to the volume durable, and then the mark.
func (v Volume) SetMark(m Mark) error {
	text, err := json.Marshal(m)
	if err == nil {
		err = v.sync()
	}
	if err == nil {
		err = file.Replace(v.path(stateDir, markFile), text, 0o640)
	}
	if err != nil {
		return fmt.Errorf("marking the volume for the snapshot: %w", err)
	}
	return nil
}

func (v Volume) sync() error {
	root, err := os.Open(string(v))
	if err != nil {
		return err
	}
	defer root.Close()
	return unix.Syncfs(int(root.Fd()))
}

// Unmark returns once the volume durably has no mark.
func (v Volume) Unmark() error {
	err := os.Remove(v.path(stateDir, markFile))
	if err == nil {
		err = file.Sync(v.path(stateDir))
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("removing the snapshot's mark from the volume: %w", err)
	}
	return nil
}

// ForgetDonor removes what the donor's instance manager recorded, except the mark and the named files.
func (v Volume) ForgetDonor(keep ...string) error {
	entries, err := os.ReadDir(v.path(stateDir))
	for _, e := range entries {
		if e.Name() != markFile && !slices.Contains(keep, e.Name()) {
			err = errors.Join(err, os.RemoveAll(v.path(stateDir, e.Name())))
		}
	}
	if err = errors.Join(err, os.RemoveAll(v.path(rewindDir))); err != nil {
		return fmt.Errorf("removing the donor's state: %w", err)
	}
	return nil
}

// Abandon removes the mark and the donor's binary logs from a volume whose data will be replaced.
func (v Volume) Abandon() error {
	if v.Mark().Snapshot == "" {
		return v.remove(recoveryDir)
	}
	if err := v.Unmark(); err != nil {
		return err
	}
	return v.remove(binlogDir, recoveryDir)
}

// Erase removes all of the donor's data from a Job's scratch volume.
func (v Volume) Erase() error { return v.remove(stateDir, dataDir, binlogDir, rewindDir, recoveryDir) }

func (v Volume) remove(names ...string) error {
	for _, name := range names {
		if err := os.RemoveAll(v.path(name)); err != nil {
			return fmt.Errorf("removing the donor's files: %w", err)
		}
	}
	return nil
}
