package format

import (
	"slices"
	"time"

	"cnmsql.co/operator/internal/protocol"
)

// Findings is what an inspection of the store has learned about base backups and spans.
type Findings struct {
	// Bases has an entry for each inspected base backup, by ID: its fault, or nil.
	Bases map[string]*protocol.Failure
	// Spans are those whose state has changed.
	Spans []SpanFinding
}

// SpanFinding replaces a span by consecutive pieces, each of them readable or with a Fault.
type SpanFinding struct {
	Span   Span
	Pieces []Span
}

// Faulty reports whether anything was found unreadable.
func (f Findings) Faulty() bool {
	for _, fault := range f.Bases {
		if fault != nil {
			return true
		}
	}
	return slices.ContainsFunc(f.Spans, func(found SpanFinding) bool {
		whole := len(found.Pieces) > 0 && found.Pieces[len(found.Pieces)-1].Last == found.Span.Last
		return !whole || slices.ContainsFunc(found.Pieces, func(s Span) bool { return s.Fault != nil })
	})
}

// With returns the catalog with the findings applied. A span may have grown since it was inspected.
func (c Catalog) With(f Findings) Catalog {
	c.Bases = slices.Clone(c.Bases)
	for i, m := range c.Bases {
		if fault, inspected := f.Bases[m.ID]; inspected {
			c.Bases[i].Fault = fault
		}
	}
	if c.Index == nil || len(f.Spans) == 0 {
		return c
	}
	byStart := map[string]SpanFinding{}
	for _, found := range f.Spans {
		byStart[ChunkKey(found.Span.Writer, found.Span.First)] = found
	}
	c.Index = new(*c.Index)
	c.Index.rewrite(func(s Span) []Span {
		found, ok := byStart[ChunkKey(s.Writer, s.First)]
		switch {
		case !ok:
			return []Span{s}
		case s.Last > found.Span.Last:
			s.First, s.Before, s.GTIDs = found.Span.Last+1, found.Span.after(), s.GTIDs.Minus(found.Span.GTIDs)
			s.DataSize -= found.Span.DataSize
			return append(slices.Clip(found.Pieces), s)
		}
		return found.Pieces
	})
	return c
}

// Split divides a span into the whole transactions of the readable chunks, given in order, and the rest, which gets
// the fault.
func (s Span) Split(readable []Chunk, fault *protocol.Failure) []Span {
	var good Index
	var previous Chunk
	for _, c := range readable {
		if c.Continued && (previous.Number != c.Number-1 || previous.Partial.IsEmpty()) {
			continue // The transaction begins in a lost chunk.
		}
		good.Append(c)
		previous = c
	}
	var pieces []Span
	rest := s
	rest.Fault = fault
	for _, g := range good.Spans {
		if g.GTIDs, g.Dead = g.GTIDs.Minus(s.Dead), g.GTIDs.Intersect(s.Dead); g.GTIDs.IsEmpty() {
			break
		}
		if lost := rest; g.First > rest.First {
			lost.Last, lost.GTIDs, lost.DataSize = g.First-1, rest.GTIDs.Intersect(g.Before), 0
			lost.LastCommit, lost.Until = later(lost.FirstCommit, g.FirstCommit.Add(-time.Microsecond)), time.Time{}
			pieces = append(pieces, lost)
		}
		pieces = append(pieces, g)
		rest.First, rest.Before, rest.GTIDs, rest.FirstCommit = g.Last+1, g.after(), rest.GTIDs.Minus(g.after()), g.LastCommit
		rest.DataSize = max(0, rest.DataSize-g.DataSize)
	}
	if !rest.GTIDs.IsEmpty() {
		pieces = append(pieces, rest)
	}
	return pieces
}

// For returns the catalog with a Fault on whatever a reader cannot open with its keys and its server. A server without
// a version opens every backup.
func (c Catalog) For(recipients []string, server Server) Catalog {
	locked := func(what, recipient string) *protocol.Failure {
		if recipient == "" || recipient == Unencrypted || slices.Contains(recipients, recipient) {
			return nil
		}
		return protocol.FailureOf(protocol.Failf(protocol.CauseWrongEncryptionKey,
			"%s is encrypted for %s, and encryptionKey has no such identity; add it below the current one", what, recipient))
	}
	c.Bases = slices.Clone(c.Bases)
	for i := range c.Bases {
		m := &c.Bases[i]
		if m.Fault == nil {
			m.Fault = locked("backup "+m.ID, m.Recipient)
		}
		if m.Fault == nil && server.Version != "" {
			m.Fault = protocol.FailureOf(server.Opens(m.Server))
		}
	}
	if c.Index != nil {
		c.Index = new(*c.Index)
		c.Index.rewrite(func(s Span) []Span {
			if s.Fault == nil {
				s.Fault = locked("a part of the binary log", s.Recipient)
			}
			return []Span{s}
		})
	}
	return c
}

// Objects estimates how many objects the archive has.
func (c Catalog) Objects() (n int64) {
	for _, m := range c.Bases {
		n += int64(m.PartCount) + 1
	}
	for _, s := range c.Index.AllSpans() {
		n += s.Last - s.First + 1
	}
	return n
}

// faultBehind returns the fault that most likely explains a refusal, or nil.
func (h history) faultBehind(cause protocol.Cause) *protocol.Failure {
	if cause == protocol.CauseTargetInGap {
		for _, s := range slices.Backward(h.lost) {
			if !common(h.bases).Contains(s.GTIDs) {
				return s.Fault
			}
		}
	}
	for _, m := range slices.Backward(h.faulty) {
		older := len(h.bases) == 0 || m.ConsistentAt.Before(h.bases[0].ConsistentAt)
		if cause == protocol.CauseTargetInGap && !older || cause == protocol.CauseTargetBeforeBackup && older {
			return m.Fault
		}
	}
	return nil
}
