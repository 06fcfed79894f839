package framework

import (
	"errors"
	"fmt"
	"strings"
)

// ErrDataRace means that a program built with RACE=1 has reported a data race.
var ErrDataRace = errors.New("data race")

// The first and last lines of the race detector's report. The program continues after it.
const (
	raceBegin = "WARNING: DATA RACE"
	raceEnd   = "=================="
)

// DataRaces returns the race detector's reports in the logs that KeepPodLogs kept, as an ErrDataRace.
func (l Lab) DataRaces() error {
	var reports strings.Builder
	reporting := "" // the Pod whose report is being read
	err := l.ReadKeptPodLogs(func(pod, line string) {
		switch {
		case strings.Contains(line, raceBegin):
			reporting = pod
			fmt.Fprintf(&reports, "\nin %s:\n", pod)
		case strings.Contains(line, raceEnd):
			reporting = ""
		case pod == reporting:
			fmt.Fprintln(&reports, line)
		}
	})
	if reports.Len() > 0 {
		return errors.Join(err, fmt.Errorf("%w%s", ErrDataRace, &reports))
	}
	return err
}
