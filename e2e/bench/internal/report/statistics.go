package report

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"
)

// median is 0 for no values.
func median(values []float64) float64 {
	n := len(values)
	if n == 0 {
		return 0
	}
	sorted := slices.Sorted(slices.Values(values))
	return (sorted[(n-1)/2] + sorted[n/2]) / 2
}

// Sample is the lag at a time since the start of a run.
type Sample struct{ At, Lag time.Duration }

// Slope is the growth of lag in seconds a second: the median over all pairs of samples (Theil-Sen), which a short
// stall does not move. The samples are in the order of time.
func Slope(samples []Sample) float64 {
	var slopes []float64
	for i, a := range samples {
		for _, b := range samples[i+1:] {
			if b.At > a.At {
				slopes = append(slopes, float64(b.Lag-a.Lag)/float64(b.At-a.At))
			}
		}
	}
	return median(slopes)
}

// CPUTime is the host's CPU time since boot, in ticks.
type CPUTime struct{ Stolen, Total uint64 }

// ParseCPUTime reads the first line of /proc/stat.
func ParseCPUTime(stat string) (CPUTime, error) {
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
