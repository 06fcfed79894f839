package control

import (
	"context"
	"encoding/json"
	"net/http"
	"time"

	"cnmsql.co/operator/internal/rehearsal"
)

// Definitions supplies what the rehearsal of an upgrade needs.
type Definitions interface {
	ReadDefinitions(ctx context.Context, report func(rehearsal.Progress)) (rehearsal.Definitions, error)
}

// definitions responds with rehearsal.Messages. It sends one only after progress, and the client ends a reading that stalls.
func (c *Control) definitions(w http.ResponseWriter, r *http.Request) {
	w.Header().Set("Content-Type", "application/json")
	response := http.NewResponseController(w)
	var sent time.Time
	send := func(m rehearsal.Message) {
		// A failed write cancels the request's context.
		sent = time.Now()
		_ = response.SetWriteDeadline(sent.Add(rehearsal.StallTimeout))
		_ = json.NewEncoder(w).Encode(m)
		_ = response.Flush()
	}
	d, err := c.Definitions.ReadDefinitions(r.Context(), func(p rehearsal.Progress) {
		if time.Since(sent) >= time.Second {
			send(rehearsal.Message{Progress: &p})
		}
	})
	if err != nil {
		send(rehearsal.Message{Error: err.Error()})
		return
	}
	send(rehearsal.Message{Definitions: d})
}
