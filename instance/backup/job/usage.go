package job

import (
	"os"
	"time"

	"github.com/prometheus/procfs"
)

// usage is what processes have consumed so far.
type usage struct {
	// bytes were read or written.
	bytes int64
	cpu   time.Duration
}

// readUsage returns the usage of this process and its children. It leaves out what the kernel does not show.
func readUsage() (u usage) {
	self := os.Getpid()
	processes, _ := procfs.AllProcs()
	for _, p := range processes {
		stat, err := p.Stat()
		if err != nil || (p.PID != self && stat.PPID != self) {
			continue
		}
		u.cpu += time.Duration(stat.CPUTime() * float64(time.Second))
		// The first two counters leave out asynchronous I/O, and the others the page cache.
		c, _ := p.IO()
		u.bytes += int64(c.RChar + c.WChar + c.ReadBytes + c.WriteBytes) // #nosec G115 -- far below the limit
	}
	return u
}
