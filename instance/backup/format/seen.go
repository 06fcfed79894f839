package format

import (
	"slices"
	"time"

	"cnmsql.co/operator/internal/protocol"
)

// maxUncertainty is how far before its target a recovery may stop because MariaDB's commit times are only bounded.
const maxUncertainty = time.Minute

// Timed returns the chunk's transaction n with its commit time, given the timestamp of its GTID event. On MariaDB a
// session can set that to anything, so it only counts within the bounds that the archiver has seen.
func (c Chunk) Timed(n int, t Transaction) Transaction {
	for _, s := range slices.Backward(c.Seen) {
		if s.From > n {
			continue
		}
		if t.Earliest = s.After; t.Commit.After(s.After) && !t.Commit.After(s.By) {
			t.Earliest = t.Commit
		}
		t.Commit = s.By
		break
	}
	return t
}

// unobserved spans the targets that the chunk's bounds are too wide for; zero if there are none.
func (c Chunk) unobserved() (w protocol.Window) {
	for _, s := range c.Seen {
		if from := s.After.Add(maxUncertainty); from.Before(s.By) {
			w = widen(w, protocol.Window{From: from, To: s.By})
		}
	}
	return w
}

// widen returns the smallest window that contains both. A zero window is empty.
func widen(a, b protocol.Window) protocol.Window {
	switch {
	case b.To.IsZero():
		return a
	case a.To.IsZero():
		return b
	case b.From.Before(a.From):
		a.From = b.From
	}
	a.To = later(a.To, b.To)
	return a
}

// without removes the inside of a range from windows.
func without(windows []protocol.Window, hole protocol.Window) []protocol.Window {
	var left []protocol.Window
	for _, w := range windows {
		if !hole.From.Before(w.To) || !hole.To.After(w.From) {
			left = append(left, w)
			continue
		}
		if !hole.From.Before(w.From) {
			left = append(left, protocol.Window{From: w.From, To: hole.From})
		}
		if !hole.To.After(w.To) {
			left = append(left, protocol.Window{From: hole.To, To: w.To})
		}
	}
	return left
}
