package binlogindex

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
)

// recheckedFiles is how many closed files each measurement examines again, in turn, to notice one that a user has deleted.
const recheckedFiles = 32

// Totals are the binary logs with their sizes in bytes. As in SHOW BINARY LOGS, a missing file has a size of 0.
type Totals struct {
	Index
	Bytes, ActiveBytes uint64
}

// Sizes measures the binary logs of one server. It remembers 8 bytes for each closed file, so only its first measurement
// examines them all. The zero value is ready for use. It is not safe for concurrent use.
type Sizes struct {
	// closed are the sizes of the files up to newest, and sum is their total.
	closed []uint64
	sum    uint64
	newest version
	// rechecked is the position in closed that was last examined again.
	rechecked int
}

// version identifies the content of a file. A reset of the binary log reuses the names.
type version struct {
	name     string
	size     uint64
	modified int64
}

func examine(dir, file string) (version, error) {
	info, err := os.Stat(filepath.Join(dir, file))
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return version{name: file}, nil
	case err != nil:
		return version{}, err
	}
	return version{file, uint64(max(info.Size(), 0)), info.ModTime().UnixNano()}, nil
}

// Measure returns the present totals of the binary logs in a directory.
func (s *Sizes) Measure(dir string) (Totals, error) {
	x, err := Await(dir)
	if err != nil || x.Len() == 0 {
		return Totals{}, err
	}
	if !s.dropPurged(x) || !s.unchanged(dir, x) {
		*s = Sizes{closed: slices.Grow(s.closed[:0], x.Len())}
	}
	for len(s.closed) < x.Len()-1 {
		v, err := examine(dir, x.Name(len(s.closed)))
		if err != nil {
			return Totals{}, err
		}
		s.closed, s.sum, s.newest = append(s.closed, v.size), s.sum+v.size, v
	}
	active, err := examine(dir, x.Active())
	return Totals{Index: x, Bytes: s.sum + active.size, ActiveBytes: active.size}, err
}

// dropPurged forgets the files that precede an index. It reports whether the index begins with the others, all closed.
func (s *Sizes) dropPurged(x Index) bool {
	kept := x.Position(s.newest.name) + 1
	purged := len(s.closed) - kept
	if kept == 0 || kept == x.Len() || purged < 0 {
		return false
	}
	for _, size := range s.closed[:purged] {
		s.sum -= size
	}
	s.closed = s.closed[purged:]
	return true
}

// unchanged reports whether the oldest and the newest remembered file, and a few others, are still the same.
func (s *Sizes) unchanged(dir string, x Index) bool {
	same := func(position int) bool {
		v, err := examine(dir, x.Name(position))
		return err == nil && v.size == s.closed[position]
	}
	for range min(recheckedFiles, len(s.closed)) {
		if s.rechecked = (s.rechecked + 1) % len(s.closed); !same(s.rechecked) {
			return false
		}
	}
	newest, err := examine(dir, s.newest.name)
	return err == nil && newest == s.newest && same(0)
}
