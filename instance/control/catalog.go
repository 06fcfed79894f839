package control

import (
	"context"
	"encoding/json"
	"net/http"
	"time"

	"cnmsql.co/operator/instance/dump/unlogged"
	"cnmsql.co/operator/internal/protocol"
)

// catalogs lists the server's objects for the primary.
type catalogs interface {
	Catalog(ctx context.Context, q unlogged.Request) (unlogged.Catalog, error)
}

func (c *Control) catalog(w http.ResponseWriter, r *http.Request) {
	var q unlogged.Request
	if err := json.NewDecoder(http.MaxBytesReader(w, r.Body, protocol.MaxReport)).Decode(&q); err != nil {
		problem(w, http.StatusBadRequest, "reading the request: "+err.Error())
		return
	}
	catalog, err := c.Catalogs.Catalog(r.Context(), q)
	// Listing many tables outlasts the server's write timeout. The primary limits the request by the size of its own catalog.
	_ = http.NewResponseController(w).SetWriteDeadline(time.Now().Add(exchangeTimeout))
	if err != nil {
		problem(w, http.StatusServiceUnavailable, err.Error())
		return
	}
	answer(w, http.StatusOK, catalog)
}
