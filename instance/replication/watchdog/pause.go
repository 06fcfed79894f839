package watchdog

import (
	"errors"
	"fmt"
	"io"
	"os"
	"strconv"
	"time"

	"golang.org/x/sys/unix"
)

// resumeCheck is how often the watchdog checks whether a paused server may serve again.
const resumeCheck = 10 * time.Millisecond

// PauseAt sets the time from which the server is paused. A later time resumes it.
func (b *Board) PauseAt(at time.Duration) { b.w.pauseAt.Store(int64(max(at, 1))) }

// Paused reports whether the watchdog has paused the server.
func (b *Board) Paused() bool { return b.w.paused.Load() != 0 }

// Pauses returns how often the server has been paused.
func (b *Board) Pauses() int64 { return b.w.pauses.Load() }

// pauseOrResume stops or continues the server as its grant demands, and returns the time of the next check. It continues
// only a process that a watchdog has stopped.
func pauseOrResume(b *Board, now time.Duration, out io.Writer) (next time.Duration) {
	pid, start, there := b.process()
	at := time.Duration(b.w.pauseAt.Load())
	if there && at != 0 && now >= at {
		// The record comes first, so that the next watchdog resumes the server if this one dies.
		began := b.w.paused.Swap(int64(pid)) != int64(pid)
		err := signal(pid, start, unix.SIGSTOP)
		if began {
			err = errors.Join(err, stopThreads(pid, start))
			b.w.pauses.Add(1)
			report(out, "paused mysqld: no replica has granted it time, and the primary lease was not renewed", err)
		}
		return now + resumeCheck
	}
	if there && b.w.paused.Load() == int64(pid) {
		report(out, "resumed mysqld", signal(pid, start, unix.SIGCONT))
	}
	b.w.paused.Store(0)
	if at > now {
		return at
	}
	return now + checkEvery
}

// stopThreads sends SIGSTOP to each thread of a process. A signal to the process acts only when the one thread that gets it
// runs, which takes seconds beside thousands of busy ones. SIGCONT discards all of these signals.
func stopThreads(pid int, start int64) error {
	return eachThread(pid, start, func(thread int) { _ = unix.Tgkill(pid, thread, unix.SIGSTOP) }) // The thread may have exited.
}

// eachThread visits the threads of a process, if that has this start time.
func eachThread(pid int, start int64, visit func(thread int)) error {
	threads, err := os.ReadDir("/proc/" + strconv.Itoa(pid) + "/task")
	if is, ok := startOf(pid); !ok || is != start {
		return nil
	}
	for _, thread := range threads {
		if id, notNumber := strconv.Atoi(thread.Name()); notNumber == nil {
			visit(id)
		}
	}
	return err
}

// report logs an action, or why it failed.
func report(out io.Writer, done string, err error) {
	if err != nil {
		done = "cannot signal mysqld: " + err.Error()
	}
	_, _ = fmt.Fprintln(out, done)
}
