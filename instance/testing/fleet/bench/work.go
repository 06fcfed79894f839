package main

import (
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"

	"github.com/prometheus/procfs"
)

// work is the CPU time of this process and of its children, in seconds by program.
type work map[string]float64

func measureWork() (work, error) {
	all, err := procfs.AllProcs()
	w := work{}
	for _, p := range all {
		// Another program's process may have exited.
		if s, err := p.Stat(); err == nil && (s.PID == os.Getpid() || s.PPID == os.Getpid()) {
			w[s.Comm] += s.CPUTime()
		}
	}
	return w, err
}

func (w work) since(before work) string {
	var parts []string
	for _, program := range slices.Sorted(maps.Keys(w)) {
		parts = append(parts, fmt.Sprintf("%s %.1f s", program, w[program]-before[program]))
	}
	return strings.Join(parts, ", ")
}
