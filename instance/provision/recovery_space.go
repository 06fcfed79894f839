package provision

import (
	"context"
	"math"
	"time"

	"golang.org/x/sys/unix"

	"cnmsql.co/operator/instance/backup/format"
	"cnmsql.co/operator/internal/clock"
	"cnmsql.co/operator/internal/protocol"
)

// growthTimeout is how long a recovery waits for a larger volume. It then tries the one that it has.
const growthTimeout = 5 * time.Minute

// volumeFor returns a volume size in bytes that a backup fills to less than 80%, with a margin for file system overhead.
func volumeFor(base format.Manifest) int64 {
	const mebibyte = 1 << 20
	return (base.DataSize*7/5/mebibyte + 128) * mebibyte
}

// awaitGrowth asks the operator for a volume that holds a backup, and waits for it. The source's volumes may have grown
// far beyond the size in the manifest. size returns that of the file system.
func (m *provisioner) awaitGrowth(ctx context.Context, base format.Manifest, size func() int64) {
	limit := m.p.Recovery.MaxBytes
	if limit == nil || base.Snapshot != "" { // A volume from a snapshot has the snapshot's size.
		return
	}
	ctx, cancel := context.WithTimeout(ctx, growthTimeout)
	defer cancel()
	// A file system is smaller than its volume, so it never reaches the limit itself.
	for ctx.Err() == nil && size() < min(base.DataSize/4*5, limit()/5*4) {
		m.progress(protocol.Provision{Step: protocol.StepPlanning, NeededBytes: volumeFor(base)})
		clock.Sleep(ctx, pollInterval)
	}
}

// fileSystemBytes returns the size of a path's file system. An unknown size counts as large enough.
func fileSystemBytes(path string) int64 {
	var s unix.Statfs_t
	if unix.Statfs(path, &s) != nil || s.Blocks == 0 {
		return math.MaxInt64
	}
	return int64(min(s.Blocks*uint64(s.Bsize), math.MaxInt64))
}
