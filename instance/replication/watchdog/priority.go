package watchdog

import (
	"math"
	"strconv"

	"golang.org/x/sys/unix"
)

// The server's threads share the container's CPU time with the manager and the watchdog, whose pings must not wait behind
// thousands of busy sessions. A nice value counts only within the container, and cannot be lowered again.
const (
	// crowd is the number of threads from which the server gets a nice value. A smaller one keeps its share while the
	// manager compresses or uploads.
	crowd = 128
	// crowdWeight is how many ordinary threads a crowd counts for. Each nice level divides a thread's weight by niceStep.
	crowdWeight = 45
	niceStep    = 1.25
	maxNice     = 19
)

// niceFor returns the nice value for a server with this many threads.
func niceFor(threads int) int {
	if threads < crowd {
		return 0
	}
	return min(int(math.Ceil(math.Log(float64(threads)/crowdWeight)/math.Log(niceStep))), maxNice)
}

// priority is the nice value that a server was given.
type priority struct{ pid, nice int }

// lower raises the server's nice value to suit its number of threads. New threads inherit it.
func (p *priority) lower(b *Board) {
	pid, start, there := b.process()
	var tasks unix.Stat_t
	if !there || unix.Stat("/proc/"+strconv.Itoa(pid)+"/task", &tasks) != nil {
		return
	}
	nice := niceFor(int(tasks.Nlink) - 2) // #nosec G115 -- It has a link for each thread.
	if nice == 0 || p.pid == pid && nice <= p.nice {
		return
	}
	*p = priority{pid, nice}
	// It fails for a thread that has exited, or whose value is higher already.
	_ = eachThread(pid, start, func(thread int) { _ = unix.Setpriority(unix.PRIO_PROCESS, thread, nice) })
}
