package control

import (
	"context"
	"encoding/json"
	"net/http"

	"cnmsql.co/operator/internal/protocol"
)

// Pauser prepares the instance for a volume snapshot.
type Pauser interface {
	Handle(ctx context.Context, q protocol.PauseRequest) protocol.PauseState
}

func (c *Control) pause(w http.ResponseWriter, r *http.Request) {
	var q protocol.PauseRequest
	switch err := json.NewDecoder(http.MaxBytesReader(w, r.Body, maxRequestBody)).Decode(&q); {
	case err != nil:
		problem(w, http.StatusBadRequest, "reading the request: "+err.Error())
	case q.Snapshot == "":
		problem(w, http.StatusBadRequest, "the request names no snapshot")
	default:
		answer(w, http.StatusOK, c.Pauser.Handle(r.Context(), q))
	}
}
