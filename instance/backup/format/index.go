package format

import (
	"path"
	"slices"
	"time"

	"cnmsql.co/operator/internal/mysql/gtid"
)

// A span is closed at either limit. They bound how many chunk headers a plan reads to find one transaction.
const (
	maxSpanTime   = time.Hour
	maxSpanChunks = 512
)

// Append adds the writer's next chunk, once that is stored. The chunks of an unfinished transaction stay outside the
// index until its last one arrives.
func (x *Index) Append(c Chunk) {
	if !c.Partial.IsEmpty() {
		if !c.Continued {
			x.Next = c.Number // Any earlier unfinished transaction was abandoned.
		}
		x.partialSize += c.DataSize
		return
	}
	span := Span{
		Writer: c.Writer, First: c.Number, Last: c.Number, Before: c.Before, GTIDs: c.GTIDs,
		FirstCommit: c.FirstCommit, LastCommit: c.LastCommit, Until: c.Until, DataSize: c.DataSize,
		Recipient: c.Recipient, Unobserved: c.unobserved(), Position: c.Position,
	}
	if c.Continued {
		span.First, span.DataSize = x.Next, c.DataSize+x.partialSize
	}
	x.Next, x.partialSize, x.Until = c.Number+1, 0, later(x.Until, c.Until)
	x.Missing = x.Missing.Minus(c.GTIDs)
	if c.Mark != nil && !x.Mark.beyond(c.Mark.Source, span.after()) {
		x.Mark = new(*c.Mark)
		x.Mark.Logged = span.after()
	}
	if n := len(x.Spans) - 1; n >= 0 && x.Spans[n].continuesWith(span) {
		x.Spans = append(x.Spans[:n:n], x.Spans[n].join(span)) // A copy: other values may share the array.
		return
	}
	x.Spans = append(slices.Clip(x.Spans), span)
}

// Confirms reports whether the writer had stored chunk n before it sent this one.
func (c Chunk) Confirms(n int64) bool { return n < c.Number-c.Unconfirmed }

// beyond reports whether a mark is later in a server's log than a set. A lagging base backup makes the archiver go back
// for older transactions, and those prove less. m may be nil.
func (m *Mark) beyond(source string, logged gtid.Set) bool {
	if m == nil || path.Dir(m.Source) != path.Dir(source) {
		return false
	}
	own, other := LineNumbers(m.Logged), LineNumbers(logged)
	return own.Contains(other) && !other.Contains(own)
}

func (s Span) continuesWith(next Span) bool {
	return s.Writer == next.Writer && s.Last+1 == next.First && s.after().Equal(next.Before) &&
		s.Recipient == next.Recipient && s.Fault == nil &&
		next.LastCommit.Sub(s.FirstCommit) < maxSpanTime && next.Last-s.First < maxSpanChunks
}

func (s Span) join(next Span) Span {
	s.Last, s.GTIDs, s.DataSize = next.Last, s.GTIDs.Union(next.GTIDs), s.DataSize+next.DataSize
	s.LastCommit, s.Until = later(s.LastCommit, next.LastCommit), later(s.Until, next.Until)
	s.Unobserved, s.Position = widen(s.Unobserved, next.Unobserved), s.Position.Union(next.Position)
	if next.FirstCommit.Before(s.FirstCommit) {
		s.FirstCommit = next.FirstCommit
	}
	return s
}

// after is the history up to the span's end.
func (s Span) after() gtid.Set { return s.Before.Union(s.GTIDs) }

// Drop removes the spans that retention has expired.
func (x *Index) Drop(e Expired) {
	x.rewrite(func(s Span) []Span {
		if slices.ContainsFunc(e.Spans, func(gone ExpiredSpan) bool { return gone.holds(s.Writer, s.First, s.Last) }) {
			return nil
		}
		return []Span{s}
	})
}

// rewrite replaces each span of every history. It copies, because other values may share the arrays.
func (x *Index) rewrite(replace func(Span) []Span) {
	spans := make([]Span, 0, len(x.Spans))
	for _, s := range x.Spans {
		spans = append(spans, replace(s)...)
	}
	x.Spans, x.Earlier = spans, slices.Clone(x.Earlier)
	for i := range x.Earlier {
		x.Earlier[i].rewrite(replace)
	}
}

// AllSpans are the spans of every history, oldest first.
func (x *Index) AllSpans() []Span {
	if x == nil {
		return nil
	}
	if len(x.Earlier) == 0 {
		return x.Spans
	}
	var all []Span
	for _, e := range slices.Backward(x.Earlier) {
		all = append(all, e.Spans...)
	}
	return append(all, x.Spans...)
}

// Version is the lowest format that can hold the index.
func (x *Index) Version() int {
	if !x.From.IsZero() || len(x.Apart) > 0 || slices.ContainsFunc(x.Spans, func(s Span) bool { return !s.Dead.IsEmpty() }) {
		return FormatReused
	}
	return Format
}

func (e ExpiredSpan) holds(w Writer, first, last int64) bool {
	return e.Writer == w && e.First <= first && last <= e.Last
}

// HasBase reports whether a base backup has expired.
func (e Expired) HasBase(id string) bool {
	return slices.ContainsFunc(e.Bases, func(b ExpiredBase) bool { return b.ID == id })
}

func later(a, b time.Time) time.Time {
	if b.After(a) {
		return b
	}
	return a
}

func overlaps(a, b gtid.Set) bool { return !a.Intersect(b).IsEmpty() }
