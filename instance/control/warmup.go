package control

import (
	"context"
	"net/http"

	"cnmsql.co/operator/instance/server/warmup"
)

// bufferPool lists the server's hot indexes for a replica.
type bufferPool interface {
	Hot(ctx context.Context) ([]warmup.Index, error)
}

func (c *Control) hotIndexes(w http.ResponseWriter, r *http.Request) {
	hot, err := c.BufferPool.Hot(r.Context())
	if err != nil {
		problem(w, http.StatusServiceUnavailable, err.Error())
		return
	}
	answer(w, http.StatusOK, hot)
}
