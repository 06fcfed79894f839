package pack

import (
	"iter"
	"slices"
	"strings"
)

// stream reads the records of one kind from consecutive parts, and only moves forward.
type stream struct {
	kind kind
	next func() ([]byte, error, bool)
	stop func()
	// part is the number of the next part. entering is called with it before that part is read; it may be nil.
	part     int
	entering func() error

	current    record
	data, rest []byte
}

// newStream reads parts that begin with the number first. The caller must call stop.
func newStream(k kind, parts iter.Seq2[[]byte, error], first int) *stream {
	s := &stream{kind: k, part: first}
	s.next, s.stop = iter.Pull2(parts)
	return s
}

// seek moves to the file's first record that ends after an offset. It returns false if the file has none.
func (s *stream) seek(path string, offset int64) (found bool, err error) {
	for {
		switch {
		case s.current.kind != s.kind:
		case s.current.path == path && s.current.end() > offset:
			return true, nil
		case s.current.path != path && walkedBefore(path, s.current.path):
			return false, nil
		}
		if more, err := s.advance(); !more {
			return false, err
		}
	}
}

func (s *stream) advance() (more bool, err error) {
	for len(s.rest) == 0 {
		s.current, s.data = record{}, nil
		if s.entering != nil {
			if err := s.entering(); err != nil {
				return false, err
			}
		}
		if s.rest, err, more = s.next(); err != nil || !more {
			s.entering = nil
			return false, err
		}
		s.part++
	}
	s.current, s.data, s.rest, err = cutRecord(s.rest)
	return err == nil, err
}

// resumeAt is the first part that the stream may still need.
func (s *stream) resumeAt() int {
	if s.current.kind == 0 {
		return s.part
	}
	return s.part - 1
}

// walkedBefore reports whether List has a before b. That differs from the order of the strings: "a/b" is before "a.b".
func walkedBefore(a, b string) bool {
	return slices.Compare(strings.Split(a, "/"), strings.Split(b, "/")) < 0
}
