package framework

import (
	"errors"
	"fmt"
	"regexp"
	"strings"
	"time"
)

// ErrPanic means that a program in a Pod has panicked.
var ErrPanic = errors.New("panic")

// panicBegin matches the first line of a panic: the Go runtime's, also as a child's output in the instance manager's
// log, and those that controller-runtime and net/http log after they have recovered.
var panicBegin = regexp.MustCompile(`(^\S+ stderr [FP] |"msg":")(panic|fatal error): |Observed a panic|http2?: panic serving`)

// panicLines is how many lines of a panic are reported.
const panicLines = 16

// Panics returns the panics in the logs that KeepPodLogs kept, as an ErrPanic. These include the logs of containers that
// have exited. It ignores those before since, because a lab keeps the logs of earlier runs.
func (l Lab) Panics(since time.Time) error {
	var reports strings.Builder
	reporting, left := "", 0 // the Pod whose panic is being read, and the lines still to report
	err := l.ReadKeptPodLogs(func(pod, line string) {
		mentioned := strings.Contains(line, "panic") || strings.Contains(line, "fatal error") // faster than the pattern
		if mentioned && panicBegin.MatchString(line) && !loggedBefore(line, since) {
			reporting, left = pod, panicLines
			fmt.Fprintf(&reports, "\nin %s:\n", pod)
		}
		if pod == reporting && left > 0 {
			left--
			fmt.Fprintln(&reports, line)
		}
	})
	if reports.Len() > 0 {
		return errors.Join(err, fmt.Errorf("%w%s", ErrPanic, &reports))
	}
	return err
}

// loggedBefore reports whether a line of a container's log has a timestamp before t.
func loggedBefore(line string, t time.Time) bool {
	stamp, _, _ := strings.Cut(line, " ")
	at, err := time.Parse(time.RFC3339Nano, stamp)
	return err == nil && at.Before(t)
}
