package volume

import (
	"fmt"

	"golang.org/x/sys/unix"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/mysql/mycnf"
	"cnmsql.co/operator/internal/pod/serverconfig"
)

// This file has the sizes that bound the binary logs. The option file and the purger must agree on them.

const (
	// archivedLogsPerVolume bounds the server's index, which MySQL copies at each rotation while commits wait.
	archivedLogsPerVolume = 4096
	// maxArchivedLogMB bounds a failover: the new primary reads a file from its start for each replica that connects.
	maxArchivedLogMB = 256
)

// LogsArchived is the part of my.cnf that archiving adds.
func LogsArchived(c *api.Cluster) mycnf.Archiving {
	a := c.Archiving()
	if !a.Enabled {
		return mycnf.Archiving{}
	}
	megabytes := int64(a.MaxBinlogSizeMB)
	if logSizeFollowsVolume(c) {
		megabytes = min(max(megabytes, int64(RequestedLogSpace(c)/archivedLogsPerVolume>>20)), maxArchivedLogMB)
	}
	return mycnf.Archiving{Enabled: true, MaxBinlogSize: megabytes << 20}
}

// logSizeFollowsVolume reports whether a Cluster with archiving leaves the size of its binary logs to the tuning.
func logSizeFollowsVolume(c *api.Cluster) bool {
	in := serverconfig.Input(c)
	written := c.Spec.Backup.ContinuousArchiving
	chosen := written != nil && written.MaxBinlogSizeMB != 0 || mycnf.Sets(in.Parameters, in.AdditionalFiles, "max_binlog_size")
	return in.Tuning.V3 && !chosen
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
