package config

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"

	"golang.org/x/sys/unix"

	"cnmsql.co/operator/instance/control/kube"
	"cnmsql.co/operator/instance/storage/file"
	"cnmsql.co/operator/instance/storage/volume"
	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/mysql/mycnf"
)

// pinVolume measures the data volume once in the life of the Pod, so that a volume that grows or fills up does not
// change the wanted my.cnf. A restarted container reads the stored result.
func (c *Configurer) pinVolume() error {
	path := filepath.Join(c.Paths.Run, "volume.json")
	if c.awaitsClone() {
		// The clone needs the free space, so the redo log must not take it. The volume is measured at the first start
		// on the cloned data.
		c.volume.Store(nil)
		return os.RemoveAll(path)
	}
	if c.volume.Load() != nil {
		return nil
	}
	var v mycnf.Volume
	if stored, err := os.ReadFile(path); err != nil || json.Unmarshal(stored, &v) != nil {
		v = measureVolume(c.Paths.Data, filepath.Join(c.Layout().Data, flavor.Server{Flavor: c.Dialect.OrDefault().Flavor}.Tunables().RedoFiles))
		stored, _ = json.Marshal(v) // numbers can be encoded
		if err := file.Replace(path, stored, 0o640); err != nil {
			return fmt.Errorf("recording the size of the data volume: %w", err)
		}
	}
	c.volume.Store(&v)
	return nil
}

// awaitsClone reports whether the data directory is an empty one that a clone will replace.
func (c *Configurer) awaitsClone() bool {
	if stage := c.Stage(); stage != volume.Initialising && (stage != volume.Joining || c.cloned.Load()) {
		return false
	}
	cluster := c.Cluster()
	return cluster != nil && kube.HadData(cluster)
}

// SetCloned records whether a clone has begun since the data directory was initialized.
func (c *Configurer) SetCloned(cloned bool) { c.cloned.Store(cloned) }

// measureVolume returns the zero value for a volume that cannot be read, which selects the smallest sizes.
func measureVolume(mount, redoFiles string) mycnf.Volume {
	var s unix.Statfs_t
	if unix.Statfs(mount, &s) != nil {
		return mycnf.Volume{}
	}
	block := uint64(max(s.Bsize, 0)) // #nosec G115 -- not negative
	v := mycnf.Volume{Size: s.Blocks * block, Free: s.Bavail * block}
	paths, _ := filepath.Glob(redoFiles) // the pattern is valid
	for _, path := range paths {
		if info, err := os.Stat(path); err == nil {
			v.Redo += uint64(max(info.Size(), 0)) // #nosec G115 -- not negative
		}
	}
	return v
}
