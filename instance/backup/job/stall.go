package job

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"cnmsql.co/operator/internal/clock"
	"cnmsql.co/operator/internal/protocol"
)

const (
	sampleInterval = time.Minute
	// An idle server that is polled stays below these amounts between two samples.
	workingBytes = 4 << 20
	workingCPU   = sampleInterval / 20

	// fullTimeout is how long a Job may move no data on a full scratch volume. A server may wait for space forever.
	fullTimeout = time.Minute
	// idleTimeout is how long a Job may do nothing. A store and a donor get an hour, and then fail with their own causes.
	idleTimeout = 2 * time.Hour
	// waitTimeout is how long a Job may move no data while it computes, or waits for another server.
	waitTimeout = 24 * time.Hour
)

// sample is the state of a Job at one time.
type sample struct {
	usage
	step string
	// advances counts the reports that showed progress.
	advances uint64
	full     bool
}

// stallWatch finds a stall in consecutive samples. Crash recovery or an ALTER TABLE reports nothing for hours, so the
// usage of the Job's processes counts too.
type stallWatch struct {
	last                sample
	full, idle, waiting clock.Since
}

// check returns why the Job must stop, or nil.
func (w *stallWatch) check(s sample, now time.Duration) error {
	moved := s.advances != w.last.advances || s.bytes-w.last.bytes >= workingBytes
	busy := moved || s.cpu-w.last.cpu >= workingCPU || awaitsInstance(s.step)
	w.last = s
	full, idle, waiting := w.full.Track(s.full && !moved, now), w.idle.Track(!busy, now), w.waiting.Track(!moved, now)
	switch {
	case full >= fullTimeout:
		return scratchFull(fmt.Errorf("step %q has stalled", s.step))
	case idle >= idleTimeout, waiting >= waitTimeout:
		return protocol.Failf(protocol.CauseOther, "the Job has stalled: step %q made no progress for %s; check its node, its scratch volume and the instances",
			s.step, waiting.Round(time.Minute))
	}
	return nil
}

// awaitsInstance reports whether a step may depend on work that the Job cannot see, such as another clone of its donor or
// a checksum on the primary.
func awaitsInstance(step string) bool {
	name, _, _ := strings.Cut(step, ":")
	return slices.Contains([]string{protocol.StepWaiting, protocol.StepCloning, protocol.StepCopying, protocol.StepPublishing}, name)
}

// awaitStall returns the failure of a Job once it has stalled, or nil when the context ends.
func awaitStall(ctx context.Context, observe func() sample) error {
	var w stallWatch
	for started := time.Now(); clock.Sleep(ctx, sampleInterval); {
		if err := w.check(observe(), time.Since(started)); err != nil {
			return err
		}
	}
	return nil
}

// onFullVolume attributes a failure to the full scratch volume, unless it has a cause that lack of space cannot explain.
func onFullVolume(err error) error {
	ofServer := []protocol.Cause{protocol.CauseOther, protocol.CauseCloneFailed, protocol.CauseReplayFailed, protocol.CauseCheckFailed}
	if slices.Contains(ofServer, protocol.CauseOf(err)) {
		return scratchFull(err)
	}
	return err
}

func scratchFull(err error) error {
	return protocol.Failf(protocol.CauseVolumeFull, "the scratch volume is full: %v; raise jobTemplate.scratch.size", err)
}
