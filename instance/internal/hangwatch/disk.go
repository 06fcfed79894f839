package hangwatch

import (
	"fmt"
	"os"

	"golang.org/x/sys/unix"

	"cnmsql.co/operator/internal/hang"
)

const sectorBytes = 512

// disk reads the counters of a volume's block device. A volume without one, such as NFS, never counts as stalled here;
// protocol.Volume.Hangs covers it, later.
type disk struct {
	statFile string
	// known is true if the previous sample read writes and sectors.
	known           bool
	writes, sectors uint64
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

// sample reads the device. pending is true while the manager's test write has not returned.
func (d *disk) sample(pending bool) hang.Disk {
	before := *d
	var other, inFlight uint64
	text, err := os.ReadFile(d.statFile)
	if err == nil {
		_, err = fmt.Sscan(string(text), &other, &other, &other, &other, &d.writes, &other, &d.sectors, &other, &inFlight)
	}
	// A device without I/O accounting stays at zero.
	if d.known = err == nil && d.writes > 0; !d.known || !before.known {
		return hang.Disk{}
	}
	return hang.Disk{
		Stalled: pending && d.writes == before.writes, InFlight: inFlight > 0,
		Written: (d.sectors - min(before.sectors, d.sectors)) * sectorBytes,
	}
}
