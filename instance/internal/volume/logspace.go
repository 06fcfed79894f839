package volume

import (
	"fmt"

	"golang.org/x/sys/unix"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/mycnf"
)

// This file has the sizes that bound the binary logs. The option file and the purger must agree on them.

// LogsArchived is the part of my.cnf that archiving adds.
func LogsArchived(c *api.Cluster) mycnf.Archiving {
	a := c.Archiving()
	if !a.Enabled {
		return mycnf.Archiving{}
	}
	return mycnf.Archiving{Enabled: true, MaxBinlogSize: int64(a.MaxBinlogSizeMB) << 20}
}

// RequestedLogSpace is the size that the PVCs with the binary logs request, in bytes.
func RequestedLogSpace(c *api.Cluster) uint64 {
	size, binlog := c.VolumeSizes()
	if c.Spec.BinlogStorage != nil {
		size = binlog
	}
	return uint64(max(size.Value(), 0))
}

// MeasureLogSpace returns the bytes that are used and available on the file system of a directory.
func MeasureLogSpace(dir string) (used, available uint64, err error) {
	var s unix.Statfs_t
	if err := unix.Statfs(dir, &s); err != nil {
		return 0, 0, fmt.Errorf("reading the free space of %s: %w", dir, err)
	}
	block := uint64(max(s.Bsize, 0))
	return (s.Blocks - s.Bfree) * block, s.Bavail * block, nil
}
