package job

import (
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"
)

// usage is what processes have consumed so far.
type usage struct {
	// bytes were read or written.
	bytes int64
	cpu   time.Duration
}

// readUsage returns the usage of this process and its children. It leaves out what the kernel does not show.
func readUsage() (u usage) {
	// These are fields of a stat file, counted from the one after the command.
	const parent, userTime, systemTime = 1, 11, 12
	const tick = 10 * time.Millisecond
	self := strconv.Itoa(os.Getpid())
	processes, _ := filepath.Glob("/proc/[0-9]*")
	for _, dir := range processes {
		stat := readText(dir + "/stat")
		fields := strings.Fields(stat[strings.LastIndexByte(stat, ')')+1:])
		if len(fields) <= systemTime || (fields[parent] != self && filepath.Base(dir) != self) {
			continue
		}
		u.cpu += time.Duration(number(fields[userTime])+number(fields[systemTime])) * tick
		for line := range strings.Lines(readText(dir + "/io")) {
			// The first two leave out asynchronous I/O, and the others the page cache.
			switch name, value, _ := strings.Cut(line, ":"); name {
			case "rchar", "wchar", "read_bytes", "write_bytes":
				u.bytes += number(value)
			}
		}
	}
	return u
}

func readText(path string) string {
	text, _ := os.ReadFile(path)
	return string(text)
}

func number(text string) int64 {
	n, _ := strconv.ParseInt(strings.TrimSpace(text), 10, 64)
	return n
}
