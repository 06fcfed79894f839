package server

import (
	"context"
	"encoding/json"
	"net/http"
	"time"

	"cnmsql.co/operator/internal/rehearsal"
)

// Definitions supplies what the rehearsal of an upgrade needs.
type Definitions interface {
	ReadDefinitions(ctx context.Context) (rehearsal.Definitions, error)
}

// progressingDefinitions are Definitions that can report how far they have been read.
type progressingDefinitions interface {
	ReadDefinitionsWithProgress(ctx context.Context, report func(rehearsal.Progress)) (rehearsal.Definitions, error)
}

func (c *Control) definitions(w http.ResponseWriter, r *http.Request) {
	if source, ok := c.Definitions.(progressingDefinitions); ok && r.URL.Query().Has(rehearsal.QueryProgress) {
		streamDefinitions(r.Context(), w, source)
		return
	}
	ctx, cancel := context.WithTimeout(r.Context(), rehearsal.ReadTimeout)
	defer cancel()
	// If this fails, so does the response.
	_ = http.NewResponseController(w).SetWriteDeadline(time.Now().Add(rehearsal.ReadTimeout + exchangeTimeout))
	d, err := c.Definitions.ReadDefinitions(ctx)
	if err != nil {
		problem(w, http.StatusInternalServerError, err.Error())
		return
	}
	answer(w, http.StatusOK, d)
}

// streamDefinitions responds with rehearsal.Messages. It sends one only after progress, and the client ends a reading that stalls.
func streamDefinitions(ctx context.Context, w http.ResponseWriter, source progressingDefinitions) {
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
	d, err := source.ReadDefinitionsWithProgress(ctx, func(p rehearsal.Progress) {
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
