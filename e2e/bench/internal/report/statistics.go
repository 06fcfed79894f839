package report

import (
	"slices"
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
