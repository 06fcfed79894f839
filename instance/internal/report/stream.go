package report

import (
	"encoding/json"
	"time"

	"cnmsql.co/operator/instance/pace"
	"cnmsql.co/operator/instance/protocol"
)

// Subscribe is a channel with the present report as a JSON line, and each later one that is told; a reader
// that is slow misses some, never the last. The function ends it.
func (r *Reporter) Subscribe() (<-chan []byte, func()) {
	lines := make(chan []byte, 1)
	line := encode(r.Report())
	r.mu.Lock()
	defer r.mu.Unlock()
	lines <- line
	r.watchers[lines] = struct{}{}
	return lines, func() {
		r.mu.Lock()
		defer r.mu.Unlock()
		delete(r.watchers, lines)
	}
}

// tell sends the report to those who watch when there is something to tell, and returns when to look again.
func (r *Reporter) tell() time.Duration {
	report := r.Report()
	material, content := shape(report)
	r.mu.Lock()
	defer r.mu.Unlock()
	now := r.o.Clock.Now()
	since := now - r.sentAt
	due := r.line == nil || string(material) != string(r.material) || since >= protocol.WatchHeartbeat-pace.FactsEvery/2 ||
		(since >= pace.FactsEvery && string(content) != string(r.content))
	if due {
		r.line, r.material, r.content, r.sentAt = encode(report), material, content, now
		for w := range r.watchers {
			offer(w, r.line)
		}
	}
	return pace.FactsEvery / 2
}

// offer puts a line into a channel of one, in place of one that was not taken.
func offer(lines chan []byte, line []byte) {
	for {
		select {
		case lines <- line:
			return
		default:
		}
		select {
		case <-lines:
		default:
		}
	}
}

func encode(r protocol.Report) []byte {
	b, err := json.Marshal(r)
	if err != nil {
		// The type holds nothing that has no JSON.
		panic("encoding a report: " + err.Error())
	}
	return append(b, '\n')
}
