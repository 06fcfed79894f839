package mysqltest

import (
	"fmt"
	"os"
	"strings"
	"syscall"
	"testing"
	"time"
)

// Measure runs a benchmark, and also reports the CPU time of this process and of each server.
func Measure(b *testing.B, do func(), servers ...*Server) {
	b.Helper()
	b.ReportAllocs()
	used := func() []time.Duration {
		all := []time.Duration{ownCPU(b)}
		for _, s := range servers {
			all = append(all, s.cpu(b))
		}
		return all
	}
	before := used()
	for b.Loop() {
		do()
	}
	names := []string{"cpu-ms/op"}
	for _, s := range servers {
		names = append(names, s.Name+"-cpu-ms/op")
	}
	for n, after := range used() {
		b.ReportMetric(float64((after-before[n]).Microseconds())/1000/float64(b.N), names[n])
	}
}

// ownCPU returns the CPU time that this process has used.
func ownCPU(b *testing.B) time.Duration {
	b.Helper()
	var r syscall.Rusage
	check(b, syscall.Getrusage(syscall.RUSAGE_SELF, &r))
	return time.Duration(r.Utime.Nano() + r.Stime.Nano())
}

// cpu returns the CPU time that the server has used, with a resolution of 10 ms.
func (s *Server) cpu(b *testing.B) time.Duration {
	b.Helper()
	raw, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", s.Supervisor.State().Pid))
	check(b, err)
	stat := string(raw)
	// The fields after the name, which is in parentheses and may hold anything: state is the first, utime the 12th.
	fields := strings.Fields(stat[strings.LastIndexByte(stat, ')')+1:])
	var user, system int64
	_, err = fmt.Sscan(fields[11]+" "+fields[12], &user, &system)
	check(b, err)
	return time.Duration(user+system) * 10 * time.Millisecond
}
