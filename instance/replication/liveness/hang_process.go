package liveness

import (
	"fmt"
	"slices"
	"time"

	"github.com/prometheus/procfs"

	"cnmsql.co/operator/instance/role/hang"
)

// idleShare is the share of one processor that mysqld's timers and the manager's queries stay below.
const idleShare = 0.15

// process reads the kernel's counters of one mysqld.
type process struct {
	// mount is where the proc file system is.
	mount string
	pid   int
	// The rest is from the previous sample.
	at       time.Duration
	cpu      float64
	io       procfs.ProcIO
	runnable map[int]int
}

// sample reads the process. suspect also reads each of its threads.
func (p *process) sample(now time.Duration, suspect bool) hang.Sample {
	unknown := hang.Sample{At: now, Wrote: true, Active: true}
	fs, err := procfs.NewFS(p.mount)
	if err != nil {
		return unknown
	}
	proc, err := fs.Proc(p.pid)
	if err != nil {
		return unknown
	}
	stat, err := proc.Stat()
	if err != nil {
		return unknown
	}
	io, err := proc.IO()
	if io.WriteBytes == 0 {
		// Every server writes as it starts, so this kernel does not count disk I/O; gVisor is one. The bytes of its system
		// calls stand in. They include the error log, and so err towards progress.
		io.ReadBytes, io.WriteBytes = io.RChar, io.WChar
	}
	s := hang.Sample{
		At: now, Stopped: stat.State == "T" || stat.State == "t",
		Wrote:  err != nil || io.WriteBytes == 0 || io.WriteBytes != p.io.WriteBytes,
		Active: io.ReadBytes != p.io.ReadBytes || stat.CPUTime()-p.cpu > idleShare*(now-p.at).Seconds(),
	}
	p.at, p.cpu, p.io = now, stat.CPUTime(), io
	if !suspect {
		p.runnable = nil
	} else if p.starved() {
		s.Active = true
	}
	return s
}

// starvedSamples is for how many samples in a row a thread must want a processor or a disk. One that a timer has just
// woken does so once.
const starvedSamples = 4

// starved reports whether a thread has work, although it may get no processor time for it.
func (p *process) starved() (starved bool) {
	runnable := map[int]int{}
	for _, t := range p.threads() {
		if stat, err := t.Stat(); err == nil && (stat.State == "R" || stat.State == "D") {
			runnable[t.PID] = p.runnable[t.PID] + 1
			starved = starved || runnable[t.PID] >= starvedSamples
		}
	}
	p.runnable = runnable
	return starved
}

func (p *process) threads() procfs.Procs {
	threads, _ := procfs.AllThreads(p.pid) // a process that has exited has none
	return threads
}

// describeThreads counts the threads by name, state and the kernel function in which they wait.
func (p *process) describeThreads() []string {
	counts := map[string]int{}
	for _, t := range p.threads() {
		if stat, err := t.Stat(); err == nil {
			waitsIn, _ := t.Wchan() // not every kernel has it
			counts[fmt.Sprintf("%s %s %s", stat.Comm, stat.State, waitsIn)]++
		}
	}
	lines := make([]string, 0, len(counts))
	for thread, n := range counts {
		lines = append(lines, fmt.Sprintf("%s (%d)", thread, n))
	}
	slices.Sort(lines)
	return lines
}
