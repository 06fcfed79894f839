package scratch

import (
	"math"
	"runtime"
	"strconv"

	"golang.org/x/sys/unix"

	"cnmsql.co/operator/internal/mysql/flavor"
)

// Memory is what a Job's container may use, in bytes; 0 if that is unknown.
type Memory int64

// BufferPool returns the size of the server's buffer pool in bytes: half of what the Job and the server itself leave.
func (m Memory) BufferPool() int64 {
	// MySQL rounds a pool up to whole chunks.
	const chunk, reserved = 128 << 20, 768 << 20
	return max((int64(m)-reserved)/2/chunk, 1) * chunk
}

// Readers returns how many sessions may scan tables at once. Each holds a whole row, which can be large.
func (m Memory) Readers() int {
	const perReader, most = 256 << 20, 8
	readers := min(2*runtime.GOMAXPROCS(0), most) // A scan also waits for the disk.
	if m > 0 {
		return min(readers, int(max(m/perReader, 1)))
	}
	return readers
}

func (m Memory) options(d *flavor.Dialect) []string {
	size := strconv.FormatInt(m.BufferPool(), 10)
	options := []string{"--innodb-buffer-pool-size=" + size}
	if d.IsMariaDB() {
		options = append(options, "--loose-innodb-buffer-pool-size-max="+size)
	}
	return options
}

// FreeSpace returns the bytes that are available on a directory's volume. An unknown amount counts as enough.
func FreeSpace(dir string) int64 {
	var s unix.Statfs_t
	if unix.Statfs(dir, &s) != nil || s.Blocks == 0 {
		return math.MaxInt64
	}
	return int64(min(s.Bavail*uint64(max(s.Bsize, 0)), math.MaxInt64)) // #nosec G115 -- bounded
}

// IsFull reports whether a directory's volume has so little space that a failure is attributed to it.
func IsFull(dir string) bool { return FreeSpace(dir) < 16<<20 }
