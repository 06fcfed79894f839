package logs

import (
	"bufio"
	"context"
	"io"
	"strings"
	"sync"
	"time"
)

// Line is one line of an instance's log.
type Line struct {
	Instance string
	// At is when the container wrote it, by its node's clock; zero if the line has no timestamp.
	At   time.Time
	Text string
}

// Merger reads logs concurrently and emits their lines in timestamp order. Each log keeps its own order. Logs may be
// added while it runs.
type Merger struct {
	// Patience is how long a line waits for earlier lines from idle logs; a followed log may stay idle forever. 0 waits
	// until they produce a line or end.
	Patience time.Duration

	reading sync.WaitGroup
	arrived chan arrival
	sources map[int]*source
	next    int
}

type arrival struct {
	from int
	line Line
	// end is true at the end of the log. err is set if it ended abnormally.
	end bool
	err error
}

// source is a log that is being read, with its lines that were not emitted yet.
type source struct {
	lines []Line
	since []time.Time // when each arrived
	ended bool
}

// NewMerger returns a Merger.
func NewMerger(maxWait time.Duration) *Merger {
	return &Merger{Patience: maxWait, arrived: make(chan arrival), sources: map[int]*source{}}
}

// Add reads a log whose lines begin with RFC 3339 timestamps, until it or ctx ends, and then closes it. While Run is
// running, only Run's callbacks may call it.
func (m *Merger) Add(ctx context.Context, instance string, log io.ReadCloser) {
	id := m.next
	m.next++
	m.sources[id] = &source{}
	m.reading.Go(func() {
		stop := context.AfterFunc(ctx, func() { _ = log.Close() })
		defer stop()
		err := read(log, func(text string) bool {
			return m.send(ctx, arrival{from: id, line: parse(instance, text)})
		})
		_ = log.Close()
		m.send(ctx, arrival{from: id, end: true, err: err})
	})
}

func (m *Merger) send(ctx context.Context, a arrival) bool {
	select {
	case m.arrived <- a:
		return true
	case <-ctx.Done():
		return false
	}
}

// read passes lines of any length to each, until that returns false.
func read(log io.Reader, each func(string) bool) error {
	r := bufio.NewReader(log)
	for {
		text, err := r.ReadString('\n')
		if text != "" && !each(strings.TrimSuffix(text, "\n")) {
			return nil
		}
		if err == io.EOF {
			return nil
		}
		if err != nil {
			return err
		}
	}
}

func parse(instance, text string) Line {
	stamp, rest, _ := strings.Cut(text, " ")
	at, err := time.Parse(time.RFC3339Nano, stamp)
	if err != nil {
		return Line{Instance: instance, Text: text}
	}
	return Line{Instance: instance, At: at, Text: rest}
}

// Run passes lines to out until ctx ends, or until all logs have ended and more is nil or closed. Functions received on
// more run on Run's goroutine. ended gets the error of a log that could not be read to its end.
func (m *Merger) Run(ctx context.Context, more <-chan func(), out func(Line) error, ended func(error)) error {
	defer m.reading.Wait()
	for {
		wait, err := m.drain(out)
		if err != nil {
			return err
		}
		if more == nil && len(m.sources) == 0 {
			return nil
		}
		timer := time.NewTimer(wait)
		select {
		case <-ctx.Done():
		case <-timer.C:
		case add, open := <-more:
			if open {
				add()
			} else {
				more = nil
			}
		case a := <-m.arrived:
			m.take(a, ended)
		}
		timer.Stop()
		if ctx.Err() != nil {
			return nil
		}
	}
}

func (m *Merger) take(a arrival, ended func(error)) {
	s := m.sources[a.from]
	if !a.end {
		s.lines, s.since = append(s.lines, a.line), append(s.since, time.Now())
		return
	}
	s.ended = true
	if a.err != nil {
		ended(a.err)
	}
}

// forever is longer than any logs session.
const forever = 24 * time.Hour

// drain emits the lines that need not wait any longer, and returns the next line's remaining wait.
func (m *Merger) drain(out func(Line) error) (time.Duration, error) {
	for {
		first, silent := m.first()
		if first == nil {
			return forever, nil
		}
		if silent {
			if m.Patience == 0 {
				return forever, nil
			}
			if left := m.Patience - time.Since(first.since[0]); left > 0 {
				return left, nil
			}
		}
		line := first.lines[0]
		first.lines, first.since = first.lines[1:], first.since[1:]
		if err := out(line); err != nil {
			return 0, err
		}
	}
}

// first returns the log with the earliest line, or nil if there is no line. silent is true if an idle log may still
// produce an earlier one. Logs that have ended and are drained are removed.
func (m *Merger) first() (first *source, silent bool) {
	for id := range m.next {
		s := m.sources[id]
		switch {
		case s == nil:
		case len(s.lines) > 0:
			if first == nil || s.lines[0].At.Before(first.lines[0].At) {
				first = s
			}
		case s.ended:
			delete(m.sources, id)
		default:
			silent = true
		}
	}
	return first, silent
}
