package liveness

import (
	"fmt"
	"os"
	"strconv"
	"strings"

	"golang.org/x/sys/unix"

	"cnmsql.co/operator/instance/role/hang"
)

const sectorBytes = 512

// disk reads the counters of a volume's block device. A volume without one, such as NFS, never counts as stalled here;
// protocol.Volume.Hangs covers it, later.
type disk struct {
	statFile string
	last     counters
}

func openDisks(volumes []string) []disk {
	disks := make([]disk, len(volumes))
	for n, path := range volumes {
		var s unix.Stat_t
		if unix.Stat(path, &s) == nil {
			disks[n].statFile = fmt.Sprintf("/sys/dev/block/%d:%d/stat", unix.Major(s.Dev), unix.Minor(s.Dev))
		}
	}
	return disks
}

// counters are the fields of a block device's stat file. Older kernels lack the last ones.
type counters [17]uint64

// The positions of the completed requests of each kind, the written sectors and the requests in flight.
const (
	reads    = 0
	writes   = 4
	sectors  = 6
	inFlight = 8
	discards = 11
	flushes  = 15
)

// read returns zeros for a device without I/O accounting.
func (d *disk) read() (c counters) {
	text, _ := os.ReadFile(d.statFile)
	fields := strings.Fields(string(text))
	for n := range min(len(fields), len(c)) {
		c[n], _ = strconv.ParseUint(fields[n], 10, 64)
	}
	return c
}

// sample reads the device. pending is true while the manager's test write has not returned.
func (d *disk) sample(pending bool) hang.Disk {
	was, is := d.last, d.read()
	if d.last = is; was[writes] == 0 || is[writes] == 0 {
		return hang.Disk{}
	}
	// A write may be queued behind other requests. A frozen file system serves reads too, but has no queue.
	queued := is[inFlight] > 0 && (is[reads] != was[reads] || is[discards] != was[discards] || is[flushes] != was[flushes])
	return hang.Disk{
		Stalled: pending && is[writes] == was[writes] && !queued, InFlight: is[inFlight] > 0,
		Written: (is[sectors] - min(was[sectors], is[sectors])) * sectorBytes,
	}
}
