package program

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"cnmsql.co/operator/instance/storage/file"
	"cnmsql.co/operator/internal/mysql/flavor"
)

const (
	// versionFile is in the data directory. It has the newest series that opened the data, and whether the system tables
	// are upgraded to it. A copy does not include it.
	versionFile       = "cnmsql_version"
	upgrading, usable = "upgrading", "upgraded"
)

// RecordVersion notes that new data was created by a server of this series, and needs no upgrade.
func RecordVersion(dataDir string, v flavor.Version) error { return record(dataDir, v, usable) }

func record(dataDir string, v flavor.Version, state string) error {
	if err := file.Replace(filepath.Join(dataDir, versionFile), []byte(series(v)+" "+state+"\n"), 0o640); err != nil {
		return fmt.Errorf("recording the version of the data: %w", err)
	}
	return nil
}

// needsUpgrade is true unless the data is known to be upgraded. It returns an error for the data of a later series.
func needsUpgrade(d *flavor.Dialect, dataDir string, v flavor.Version) (bool, error) {
	text, err := os.ReadFile(filepath.Join(dataDir, versionFile))
	if errors.Is(err, fs.ErrNotExist) {
		return true, nil
	}
	if err != nil {
		return false, fmt.Errorf("reading the version of the data: %w", err)
	}
	var data flavor.Version
	var state string
	if _, err := fmt.Sscanf(string(text), "%d.%d %s", &data.Major, &data.Minor, &state); err != nil {
		return false, fmt.Errorf("%s is damaged: delete it, or re-clone the instance with kubectl cnmsql reinit: %w", filepath.Join(dataDir, versionFile), err)
	}
	if !v.AtLeast(data.Major, data.Minor, 0) {
		return false, fmt.Errorf("spec.imageName: %s %s cannot downgrade data from %s: use %[3]s or newer", d.Name, v, series(data))
	}
	return series(data) != series(v) || state != usable, nil
}

func series(v flavor.Version) string { return fmt.Sprintf("%d.%d", v.Major, v.Minor) }
