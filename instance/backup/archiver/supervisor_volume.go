package archiver

import (
	"io/fs"
	"path/filepath"
	"sync/atomic"
	"time"

	"golang.org/x/sys/unix"

	"cnmsql.co/operator/instance/server/diskfull"
	"cnmsql.co/operator/instance/storage/volume"
)

// pausePerFile spaces the walks through a volume, so that they take under 1% of a CPU with any number of tables.
const pausePerFile = 500 * time.Microsecond

// VolumeUsage returns the space on the file system of a directory.
func VolumeUsage(dir string) (Usage, error) {
	used, available, err := volume.MeasureLogSpace(dir)
	return Usage{Used: used, Available: available}, err
}

// gauge measures the volume with the binary logs.
type gauge struct {
	// used is from the last reading. busy reports that it changes quickly.
	used     uint64
	busy     bool
	nextWalk time.Time
	quiet    quiet
	logs     logMeter
	// unenforced is the last nominal usage, with the requested size; nil if the file system enforces that.
	unenforced atomic.Pointer[Usage]
}

// quietFor bounds the time without a walk, because a file that another Pod deletes can hide this volume's growth.
const quietFor = 10 * time.Second

// quiet is the file system's usage at a walk that found enough space.
type quiet struct {
	used, requested uint64
	until           time.Time
}

// holds reports whether the file system has changed too little for another walk: by under 0.1% of the requested size.
func (q quiet) holds(used, requested uint64, now time.Time) bool {
	return now.Before(q.until) && requested == q.requested && max(used, q.used)-min(used, q.used) < requested/1000
}

// read returns the usage of the file system. If that is much larger than requested, as a node's disk is with local-path,
// the nominal usage follows when it is due. An earlier one is never repeated, because it would cause a second purge.
func (g *gauge) read(logDir string, requested uint64, now time.Time) ([]Usage, error) {
	actual, err := VolumeUsage(logDir)
	if err != nil {
		return nil, err
	}
	// Writes resume only once a released reserve fits again.
	owed := min(diskfull.Owed(filepath.Dir(logDir)), actual.Available)
	actual.Used, actual.Available = actual.Used+owed, actual.Available-owed
	usages := []Usage{actual}
	if requested > 0 && actual.Size()/2 > requested {
		if now.Before(g.nextWalk) || g.quiet.holds(actual.Used, requested, now) && !g.busy {
			return usages, nil
		}
		data, files := dataUsage(logDir)
		logs := g.logs.usage(logDir, now)
		g.nextWalk = now.Add(time.Duration(files) * pausePerFile)
		nominal := nominalUsage(requested, data, logs)
		usages = append(usages, nominal)
		if g.quiet = (quiet{}); !nominal.AtLeast(EarlyPurgeAt) {
			g.quiet = quiet{used: actual.Used, requested: requested, until: now.Add(quietFor)}
		}
		g.unenforced.Store(&Usage{Used: data + logs, Nominal: requested})
	} else {
		g.unenforced.Store(nil)
	}
	u := usages[len(usages)-1]
	g.busy, g.used = max(u.Used, g.used)-min(u.Used, g.used) > u.Size()/200, u.Used
	return usages, nil
}

// nominalUsage is the usage of a volume whose size nothing enforces. Data that outgrows the size raises it, so that
// enough logs remain for a replica that restarts.
func nominalUsage(requested, data, logs uint64) Usage {
	size, used := max(requested, data+data/2), data+logs
	return Usage{Used: used, Available: size - min(size, used), Nominal: size}
}

// dataUsage adds up the files outside logDir on the volume, which is its parent.
func dataUsage(logDir string) (size uint64, files int) {
	_ = filepath.WalkDir(filepath.Dir(logDir), func(path string, _ fs.DirEntry, _ error) error {
		if path == logDir {
			return fs.SkipDir
		}
		if filepath.Base(path) != diskfull.ReserveFile {
			size, files = size+spaceOf(path), files+1
		}
		return nil
	})
	return size, files
}

// spaceOf returns the bytes that a file takes. It is 0 for one that cannot be read: the server deletes files meanwhile.
func spaceOf(path string) uint64 {
	var s unix.Stat_t
	if unix.Lstat(path, &s) != nil {
		return 0
	}
	// A sparse file has fewer blocks than its size, and a preallocated one more.
	return uint64(max(min(s.Size, s.Blocks*512), 0))
}
