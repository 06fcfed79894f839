package watchdog

import (
	"errors"
	"fmt"
	"io"
	"os"
	"strconv"
	"strings"
	"time"

	"golang.org/x/sys/unix"
)

const (
	// checkEvery is the longest interval between checks. A deadline that moves earlier may be noticed this late.
	checkEvery = 500 * time.Millisecond
	// killRetry is the delay before a killed server is checked again.
	killRetry = 20 * time.Millisecond
)

// Run runs the watchdog and logs its actions to out. It returns only on a fatal error.
func Run(b *Board, out io.Writer) error {
	var shot struct {
		deadline time.Duration
		pid      int
	}
	var given priority
	for {
		b.w.beat.Add(1)
		now, err := bootTime()
		if err != nil {
			return err
		}
		next := min(now+checkEvery, pauseOrResume(b, now, out))
		at, armed := b.Deadline()
		switch {
		case armed && now < at:
			next = min(next, at)
		case armed:
			pid, start, there := b.process()
			if !there || (at == shot.deadline && pid != shot.pid) {
				break // the server that missed the deadline is gone
			}
			err := signal(pid, start, unix.SIGKILL) // before logging, which may block without a reader
			if at != shot.deadline {
				report(out, "killed mysqld: the instance manager did not extend the self-fencing deadline, which passed "+(now-at).String()+" ago", err)
			}
			shot.deadline, shot.pid = at, pid
			next = min(next, now+killRetry)
		}
		given.lower(b)
		sleepUntil(next)
	}
}

// signal signals the process only if both its ID and its start time match.
func signal(pid int, start int64, sig unix.Signal) error {
	fd, err := unix.PidfdOpen(pid, 0)
	if errors.Is(err, unix.ESRCH) {
		return nil
	}
	if err == nil {
		defer func() { _ = unix.Close(fd) }()
	}
	// A pidfd always refers to the same process. If that is not the intended one, leave it alone.
	if is, ok := startOf(pid); !ok || is != start {
		return nil
	}
	if err == nil {
		err = unix.PidfdSendSignal(fd, sig, nil, 0)
	}
	if err != nil {
		// A sandbox may forbid the pidfd calls. The process existed a moment ago, so its ID has not been reused.
		err = unix.Kill(pid, sig)
	}
	if err != nil && !errors.Is(err, unix.ESRCH) {
		return fmt.Errorf("sending a signal to process %d: %w", pid, err)
	}
	return nil
}

// startOf returns a process's start time, in clock ticks since boot.
func startOf(pid int) (int64, bool) {
	text, err := os.ReadFile("/proc/" + strconv.Itoa(pid) + "/stat")
	if err != nil {
		return 0, false
	}
	// The second field, in parentheses, may contain anything. The start time is field 22, the 20th after it.
	const start = 19
	_, rest, found := strings.Cut(string(text[strings.LastIndexByte(string(text), ')')+1:]), " ")
	fields := strings.Fields(rest)
	if !found || len(fields) <= start {
		return 0, false
	}
	n, err := strconv.ParseInt(fields[start], 10, 64)
	return n, err == nil
}

func bootTime() (time.Duration, error) {
	var t unix.Timespec
	if err := unix.ClockGettime(unix.CLOCK_BOOTTIME, &t); err != nil {
		return 0, fmt.Errorf("reading the clock: %w", err)
	}
	return time.Duration(t.Nano()), nil
}

// sleepUntil sleeps until a CLOCK_BOOTTIME instant. It returns on resume if the machine was suspended past it.
func sleepUntil(at time.Duration) {
	t := unix.NsecToTimespec(int64(at))
	if err := unix.ClockNanosleep(unix.CLOCK_BOOTTIME, unix.TIMER_ABSTIME, &t, nil); err != nil && !errors.Is(err, unix.EINTR) {
		time.Sleep(killRetry)
	}
}
