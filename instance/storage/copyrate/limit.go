// Package copyrate slows a physical copy so that the clients of its donor keep their commit rate.
//
// The speed of the donor's disk is unknown, so the copy measures it: once a minute it runs at full speed for about four
// seconds. In between it gets a share of that speed. A copy that uses the disk for an eighth of the time costs the
// clients at most an eighth of their commits, and the share is larger if full speed cost them little.
package copyrate

import "time"

const (
	mib = 1 << 20
	// A copy of up to smallCopy bytes is never limited. Nor are the last tailBytes of a larger one, during which MariaDB
	// blocks commits. Its first headBytes are not measured, because it is still opening files.
	smallCopy = 256 * mib
	tailBytes = 64 * mib
	headBytes = 16 * mib
	// allowedLoss is the part of their commits that clients may lose. maxShare protects their latency if they lose none.
	allowedLoss = 0.125
	maxShare    = 0.5
	minLimit    = 2 * mib
	// redoFactor keeps a copy faster than the redo log, which it must carry too.
	redoFactor = 3
	// A donor is idle after idleWindows in a row without a commit. Reads do not count, because the commits may be waiting
	// for the very replica that is cloned.
	idleWindows = 3
	// window is the shortest time between samples. MySQL updates a clone's progress and its limit once a second.
	window       = 900 * time.Millisecond
	measureEvery = time.Minute
	// measureFor spans several of the 10 MiB blocks that mariadb-backup reads before it sends them.
	measureFor = 2500 * time.Millisecond
)

// load has counters of a donor's own work.
type load struct {
	known              bool
	commits, redoBytes float64
}

// sample is the state of a copy at a time since its start.
type sample struct {
	at     time.Duration
	copied int64
	load
}

// since returns the bytes and the load per second after an earlier sample.
func (s sample) since(earlier sample) (speed float64, rate load) {
	seconds := (s.at - earlier.at).Seconds()
	if s.known && earlier.known {
		rate = load{true, (s.commits - earlier.commits) / seconds, (s.redoBytes - earlier.redoBytes) / seconds}
	}
	return float64(s.copied-earlier.copied) / seconds, rate
}

// governor computes the limit of a copy from its samples. The zero value begins with a measurement.
type governor struct {
	// began is the start of the last measurement.
	last, began *sample
	// measured ended the last measurement, and is nil during one. That found fullSpeed, and fullSpeedLoad beside it.
	measured      *sample
	fullSpeed     float64
	fullSpeedLoad load
	quietWindows  int
}

// next returns the limit in bytes per second, or 0 for none. A donor whose load is unknown counts as busy.
func (g *governor) next(now sample) float64 {
	last := g.last
	if g.last = &now; last == nil {
		g.began = &now
		return 0
	}
	_, rate := now.since(*last)
	quiet := rate.known && rate.commits == 0
	switch {
	case g.measured == nil && (quiet || now.at-g.began.at < measureFor):
		return 0
	case g.measured == nil:
		g.measured = &now
		g.fullSpeed, g.fullSpeedLoad = now.since(*g.began)
	case now.at-g.measured.at >= measureEvery:
		*g = governor{} // This skips the next window, in which the limit still applies.
		return 0
	case quiet:
		g.quietWindows++
	default:
		g.quietWindows = 0
	}
	if g.quietWindows >= idleWindows {
		return 0
	}
	return max(g.fullSpeed*g.share(now), redoFactor*rate.redoBytes, minLimit)
}

// share returns the part of the full speed at which clients lose allowedLoss. It assumes that full speed stops them,
// until their usual rate is known.
func (g *governor) share(now sample) float64 {
	const averageOver = 5 * time.Second
	if now.at-g.measured.at < averageOver || !g.fullSpeedLoad.known {
		return allowedLoss
	}
	_, limited := now.since(*g.measured)
	if limited.commits <= 0 {
		return allowedLoss
	}
	usual := limited.commits / (1 - allowedLoss)
	lossAtFullSpeed := 1 - g.fullSpeedLoad.commits/usual
	return allowedLoss / max(lossAtFullSpeed, allowedLoss/maxShare)
}
