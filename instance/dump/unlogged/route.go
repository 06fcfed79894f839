package unlogged

import (
	"context"
	"errors"
	"time"

	"cnmsql.co/operator/internal/clock"
	"cnmsql.co/operator/internal/mysql/gtid"
)

// Path of the control API takes POST of a Request and answers with a Catalog.
const Path = "/v1/catalog"

// Request asks a replica for a part of its catalog.
type Request struct {
	Part Part `json:"part"`
	// After is what the replica must have applied.
	After gtid.Set `json:"after"`
}

// Catalog answers a request. It waits about a second for the transactions; the primary asks a lagging replica again.
func (s Server) Catalog(ctx context.Context, q Request) (Catalog, error) {
	for pause := 20 * time.Millisecond; ; pause *= 3 {
		l, err := s.list(ctx, q.Part, q.After)
		if !errors.Is(err, errBehind) || pause > time.Second || !clock.Sleep(ctx, pause) {
			return l.catalog, err
		}
	}
}
