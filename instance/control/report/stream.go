package report

import (
	"encoding/json"
	"time"

	"cnmsql.co/operator/internal/protocol"
	"cnmsql.co/operator/internal/protocol/pace"
)

// Subscribe returns a channel with the current report and every later one, as JSON lines. A slow reader misses some,
// but never the latest. The function unsubscribes.
func (r *Reporter) Subscribe() (<-chan []byte, func()) {
	lines := make(chan []byte, 1)
	line := encode(r.Report())
	r.mu.Lock()
	defer r.mu.Unlock()
	lines <- line
	r.subscribers[lines] = struct{}{}
	return lines, func() {
		r.mu.Lock()
		defer r.mu.Unlock()
		delete(r.subscribers, lines)
	}
}

// Send sends a changed report now. Unlike Wake, it does not wait for a read of the server.
func (r *Reporter) Send() { r.broadcast() }

// broadcast sends the report to the subscribers if that is due, and returns when to check again.
func (r *Reporter) broadcast() time.Duration {
	r.sending.Lock()
	defer r.sending.Unlock()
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
		for w := range r.subscribers {
			offer(w, r.line)
		}
	}
	return pace.FactsEvery / 2
}

// offer puts a line into a channel of capacity one, replacing a line that was not read.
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
		// Every field of the type can be encoded.
		panic("encoding a report: " + err.Error())
	}
	return append(b, '\n')
}
