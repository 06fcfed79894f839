// Package steal measures the CPU time that the hypervisor takes from the host during a benchmark.
package steal

import (
	"fmt"
	"os"
	"strconv"
	"strings"
)

// CPUTime is the host's CPU time since boot, in ticks.
type CPUTime struct{ Stolen, Total uint64 }

// Read returns the current CPU time.
func Read() (CPUTime, error) {
	stat, err := os.ReadFile("/proc/stat")
	if err != nil {
		return CPUTime{}, err
	}
	return parse(string(stat))
}

// parse reads the first line of /proc/stat.
func parse(stat string) (CPUTime, error) {
	// Steal is the eighth number. Guest time follows it, and is already part of user time.
	const stealField = 8
	line, _, _ := strings.Cut(stat, "\n")
	fields := strings.Fields(line)
	if len(fields) <= stealField || fields[0] != "cpu" {
		return CPUTime{}, fmt.Errorf("no CPU times in %q", line)
	}
	var t CPUTime
	for _, field := range fields[1 : stealField+1] {
		ticks, err := strconv.ParseUint(field, 10, 64)
		if err != nil {
			return CPUTime{}, fmt.Errorf("reading CPU times: %w", err)
		}
		t = CPUTime{Stolen: ticks, Total: t.Total + ticks}
	}
	return t, nil
}

// StealSince is the stolen share of the CPU time since an earlier reading.
func (t CPUTime) StealSince(before CPUTime) float64 {
	if t.Total <= before.Total || t.Stolen < before.Stolen {
		return 0
	}
	return float64(t.Stolen-before.Stolen) / float64(t.Total-before.Total)
}
