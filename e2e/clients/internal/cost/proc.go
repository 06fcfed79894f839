package cost

import (
	"fmt"
	"os"
	"strings"
	"time"
)

// tick is the unit of CPU time in /proc.
const tick = 10 * time.Millisecond

func cpuTime(pid int) (time.Duration, error) {
	stat, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", pid))
	if err != nil {
		return 0, err
	}
	return parseCPUTime(string(stat))
}

func parseCPUTime(stat string) (time.Duration, error) {
	// utime counts from the end of the program's name, which may contain spaces and parentheses. stime follows it.
	const utime = 11
	fields := strings.SplitN(stat[strings.LastIndex(stat, ")")+1:], " ", utime+2)
	var user, system int64
	if _, err := fmt.Sscan(fields[len(fields)-1], &user, &system); err != nil {
		return 0, fmt.Errorf("reading the CPU time in %q: %w", stat, err)
	}
	return time.Duration(user+system) * tick, nil
}

// RSS is resident memory in MiB. Anonymous leaves out the program's file, which processes share.
type RSS struct{ Total, Anonymous float64 }

func resident(pid int) (RSS, error) {
	statm, err := os.ReadFile(fmt.Sprintf("/proc/%d/statm", pid))
	if err != nil {
		return RSS{}, err
	}
	var size, total, shared float64
	if _, err := fmt.Sscan(string(statm), &size, &total, &shared); err != nil {
		return RSS{}, fmt.Errorf("reading the RSS in %q: %w", statm, err)
	}
	page := float64(os.Getpagesize()) / (1 << 20)
	return RSS{Total: total * page, Anonymous: (total - shared) * page}, nil
}
