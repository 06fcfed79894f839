package fleet

import (
	"fmt"
	"io"
	"strconv"
	"strings"
	"sync"
	"time"
)

// steady is how many acknowledgements show that a client writes. One is too few: it may have been on its way when the
// fault began.
const steady = 20

// Log parses a client's output. It times each line as it arrives, so all clients share one clock.
type Log struct {
	now func() time.Time
	// copy receives every line with its time.
	copy io.Writer

	mu          sync.Mutex
	partial     string
	last        string
	driver      string
	acks        []ack
	errors      []time.Time
	connections int
}

type ack struct {
	id int64
	at time.Time
}

// Write takes the next part of the output.
func (l *Log) Write(p []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	at := l.now()
	lines := strings.Split(l.partial+string(p), "\n")
	l.partial = lines[len(lines)-1]
	for _, line := range lines[:len(lines)-1] {
		l.last = line
		switch word, rest, _ := strings.Cut(line, " "); word {
		case "driver":
			l.driver = rest
		case "connections":
			n, err := strconv.Atoi(rest)
			if err != nil {
				return 0, fmt.Errorf("reading the number of connections: %w", err)
			}
			l.connections = n
		case "error":
			l.errors = append(l.errors, at)
		case "ack":
			id, err := strconv.ParseInt(rest, 10, 64)
			if err != nil {
				return 0, fmt.Errorf("reading an acknowledgement: %w", err)
			}
			l.acks = append(l.acks, ack{id, at})
		}
		if _, err := fmt.Fprintln(l.copy, at.Format("15:04:05.000"), line); err != nil {
			return 0, fmt.Errorf("copying the output: %w", err)
		}
	}
	return len(p), nil
}

// Driver returns the versions that the client reported.
func (l *Log) Driver() string {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.driver
}

// Connections returns how many connections the client holds.
func (l *Log) Connections() int {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.connections
}

// LastLine returns the latest complete line.
func (l *Log) LastLine() string {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.last
}

// Acknowledged returns the ids of the acknowledged writes.
func (l *Log) Acknowledged() []int64 {
	l.mu.Lock()
	defer l.mu.Unlock()
	ids := make([]int64, len(l.acks))
	for n, a := range l.acks {
		ids[n] = a.id
	}
	return ids
}

// Downtime is what a client saw of one fault.
type Downtime struct {
	// Resumed is true if the client has written steadily after the fault.
	Resumed bool
	// Gap is the longest time between two acknowledgements. It is meaningful only if Resumed is true.
	Gap time.Duration
	// Errors is how many writes failed.
	Errors int
}

// Downtime measures the gaps that ended after a fault.
func (l *Log) Downtime(fault time.Time) Downtime {
	l.mu.Lock()
	defer l.mu.Unlock()
	var gap time.Duration
	after := 0
	for n, a := range l.acks {
		if !a.at.After(fault) {
			continue
		}
		after++
		if n > 0 {
			gap = max(gap, a.at.Sub(l.acks[n-1].at))
		}
	}
	d := Downtime{Resumed: after >= steady, Gap: gap}
	for _, at := range l.errors {
		if at.After(fault) {
			d.Errors++
		}
	}
	return d
}

// Recovery returns the time from a promotion to the first acknowledgement that follows both it and the last error. ok is
// false if there is none yet.
func (l *Log) Recovery(promotion time.Time) (d time.Duration, ok bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, a := range l.acks {
		if a.at.After(promotion) && (len(l.errors) == 0 || !a.at.Before(l.errors[len(l.errors)-1])) {
			return a.at.Sub(promotion), true
		}
	}
	return 0, false
}
