package diskfull

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"golang.org/x/sys/unix"

	"cnmsql.co/operator/instance/storage/volume"
)

// ReserveFile is in the root of a volume. Clones, backups and checks for an empty volume read only the directories next
// to it. A released reserve keeps its size but not its blocks, so the file records what is owed across restarts.
const ReserveFile = "cnmsql-reserve"

// The reserve is a share of the volume, within these bounds. Half of the least exceeds the 4 MiB by which InnoDB extends
// a table, so a volume is full before a table is.
const (
	minReserve   = 16 << 20
	maxReserve   = 128 << 20
	reserveShare = 200
	// maxShare is 5%, which is what the last purge of binary logs frees.
	maxShare = 20
)

// exhaustedBelow is the free space under which the server's writes may be waiting for the disk.
const exhaustedBelow = 1 << 20

// purgeSpace is the part of the reserve that a release keeps. PURGE BINARY LOGS writes two index files before it deletes
// a log, a start creates a few small files, and a replica's backlog can use up all that was released.
const purgeSpace = 256 << 10

// space is the state of a volume, in bytes.
type space struct {
	available uint64
	// reserve is the size that the reserve should have. held is allocated to it, and owed has been released.
	reserve, held, owed uint64
}

// measure uses the requested size because the file system may be a node's whole disk.
func measure(root string, requested uint64) (space, error) {
	used, available, err := volume.MeasureLogSpace(root)
	s := space{available: available, reserve: min(max(requested/reserveShare, minReserve), maxReserve, (used+available)/maxShare)}
	s.held, s.owed = readReserve(root)
	return s, err
}

func readReserve(root string) (held, owed uint64) {
	var s unix.Stat_t
	if unix.Stat(filepath.Join(root, ReserveFile), &s) != nil {
		return 0, 0
	}
	size := uint64(max(s.Size, 0))
	held = min(size, uint64(max(s.Blocks*512, 0)))
	return held, size - held
}

// Owed returns how much of a volume's free space belongs to its released reserve.
func Owed(root string) uint64 {
	_, owed := readReserve(root)
	return owed
}

// free is what clients may use.
func (s space) free() uint64 { return s.available - min(s.available, s.owed) }

// full has two limits, so that it does not flap.
func (s space) full(was bool) bool { return s.free() < s.reserve/2 || was && s.free() < s.reserve }

// restorable reports whether the reserve is incomplete, and as much again would stay free.
func (s space) restorable() bool {
	return (s.held < s.reserve || s.owed > 0) && s.available+s.held >= s.reserve+max(s.reserve, s.owed)
}

// released allows for the blocks that a file system adds to a file.
func (s space) released() bool { return s.held < 2*purgeSpace }

// WithPurgeSpace runs a purge of binary logs with the space that a released reserve has kept for it.
func WithPurgeSpace(root string, purge func() error) error {
	if lend(root) {
		defer reclaim(root)
	}
	return purge()
}

// lend frees the part that a released reserve has kept, and reports whether the reserve is released. The caller may
// succeed without this space, and the Guard reports a volume that fails.
func lend(root string) bool {
	var s space
	if s.held, s.owed = readReserve(root); s.owed == 0 || !s.released() {
		return false
	}
	_ = release(root, s, 0)
	return true
}

// reclaim undoes lend, as far as the volume has space.
func reclaim(root string) {
	if s, err := measure(root, 0); err == nil && s.owed > 0 && s.held < purgeSpace && s.available > 0 {
		_ = allocate(root, min(purgeSpace, s.held+s.available))
	}
}

func release(root string, s space, keep int64) error {
	path := filepath.Join(root, ReserveFile)
	if err := errors.Join(os.Truncate(path, keep), os.Truncate(path, int64(s.held+s.owed))); err != nil {
		return fmt.Errorf("releasing the reserve: %w", err)
	}
	return nil
}

// allocate leaves the file empty where the file system cannot allocate space in advance.
func allocate(root string, size uint64) error {
	f, err := os.OpenFile(filepath.Join(root, ReserveFile), os.O_WRONLY|os.O_CREATE, 0o600)
	if err == nil {
		defer f.Close()
		err = unix.Fallocate(int(f.Fd()), 0, 0, int64(size))
	}
	if err != nil && !errors.Is(err, errors.ErrUnsupported) {
		return fmt.Errorf("allocating the reserve: %w", err)
	}
	return nil
}
