package querylog

import (
	"bufio"
	"errors"
	"io"
	"time"
)

const (
	// maxHeader leaves room for the query plans that MariaDB can add.
	maxHeader = 16 << 10
	// maxStatement is how much of a statement is kept.
	maxStatement = 8 << 10
	// reorderSeconds is how far the end times of consecutive entries can run backwards, mostly by rounding.
	reorderSeconds = 2
	terminator     = ";\n"
)

// entry is a passage of the slow query log. Its slices are reused for the next one.
type entry struct {
	// header is empty for a banner, and for the rest of an entry whose beginning was skipped.
	header header
	// text is the beginning of the textSize bytes after the header.
	text     []byte
	textSize int64
	// size is that of the whole passage.
	size int64
	// quoted counts the headers that were taken for a part of the statement.
	quoted int
	// last is true if nothing follows, so the server may still be writing it.
	last bool
	// terminated is true if it ends as an entry does.
	terminated bool
}

// scanner splits the slow query log into entries, in constant memory.
type scanner struct {
	in *bufio.Reader
	entry
	// quotes is kept here so that an entry costs no allocation.
	quotes quotes
}

func (s *scanner) reset(r io.Reader) {
	if s.in == nil {
		s.in = bufio.NewReaderSize(r, 4*maxHeader)
	}
	s.in.Reset(r)
}

func (s *scanner) peek() ([]byte, error) {
	ahead, err := s.in.Peek(maxHeader)
	if errors.Is(err, io.EOF) && len(ahead) > 0 {
		return ahead, nil
	}
	return ahead, err
}

// next reads an entry. It returns io.EOF if none is left.
func (s *scanner) next() error {
	ahead, err := s.peek()
	if err != nil {
		return err
	}
	s.entry = entry{header: append(s.header[:0], headerAt(ahead)...), text: s.text[:0]}
	banner := bannerAt(ahead)
	n, err := s.in.Discard(max(banner, len(s.header)))
	if s.size = int64(n); err != nil || banner > 0 {
		return err
	}
	err = s.readStatement()
	s.size += s.textSize
	if s.last = errors.Is(err, io.EOF); s.last {
		return nil
	}
	return err
}

func (s *scanner) readStatement() error {
	q := &s.quotes
	q.reset()
	var tail [len(terminator)]byte
	for {
		piece, err := s.in.ReadSlice('\n')
		q.feed(piece)
		s.text = append(s.text, piece[:min(len(piece), maxStatement-len(s.text))]...)
		s.textSize += int64(len(piece))
		for _, c := range piece[max(len(piece)-len(tail), 0):] {
			tail[0], tail[1] = tail[1], c
		}
		s.terminated = string(tail[:]) == terminator
		if errors.Is(err, bufio.ErrBufferFull) {
			continue
		}
		if err != nil {
			return err
		}
		if endsBanner(piece) { // the server may have been killed while it wrote this entry
			s.terminated, q.unsure = true, true
		}
		if ahead, err := s.peek(); err != nil || s.endsBefore(ahead, q) {
			return err
		}
	}
}

// endsBefore decides whether the next line still belongs to the statement. The server does not escape statements, so a
// header inside quotes is text. But the quotes of a statement may never close, for example after a syntax error. Where
// that is possible, a header counts if its time fits.
func (s *scanner) endsBefore(ahead []byte, q *quotes) bool {
	banner := bannerAt(ahead)
	next := headerAt(ahead[banner:])
	switch {
	case banner == 0 && next == nil:
		return false
	case len(s.header) == 0, s.terminated && !q.inside():
		return true
	case s.terminated && (q.unsure || !s.header.executed()):
		if next == nil || next.end() >= s.header.end()-reorderSeconds && next.start() <= float64(time.Now().Unix()) {
			return true
		}
	}
	if hasPrefix(next, accountPrefix) && banner == 0 {
		s.quoted++
	}
	return false
}
