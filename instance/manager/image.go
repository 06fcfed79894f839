package manager

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"

	"cnmsql.co/operator/instance/flavor"
)

// checkDataFlavor refuses a data directory of another flavor, which the server could damage while it fails to start.
func checkDataFlavor(d *flavor.Dialect, dataDir string) error {
	exists := func(name string) bool {
		_, err := os.Stat(filepath.Join(dataDir, name))
		return err == nil
	}
	found := flavor.DialectOfData(exists)
	if found == nil || exists(d.DataMarker) {
		return nil
	}
	return fmt.Errorf("spec.flavor: is %s, but the volume has %s data: use the volume with flavor %s, or replace the "+
		"data with kubectl cnmsql reinit", d.Flavor, found.Name, found.Flavor)
}

// explainMissingServer adds the remedy to the error for an image that lacks the flavor's server.
func explainMissingServer(d *flavor.Dialect, err error) error {
	if !errors.Is(err, exec.ErrNotFound) {
		return err
	}
	return fmt.Errorf("%w: spec.flavor is %s, so use a %s image", err, d.Flavor, d.Name)
}
