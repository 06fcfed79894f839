package control

import (
	"encoding/json"
	"net/http"

	"cnmsql.co/operator/internal/protocol"
)

// Queries runs custom queries.
type Queries interface {
	// Replace fails, and changes nothing, if a query is invalid.
	Replace(set protocol.QuerySet) error
}

func (c *Control) queries(w http.ResponseWriter, r *http.Request) {
	var set protocol.QuerySet
	if err := json.NewDecoder(http.MaxBytesReader(w, r.Body, protocol.MaxQuerySet)).Decode(&set); err != nil {
		problem(w, http.StatusBadRequest, "reading the queries: "+err.Error())
		return
	}
	if err := c.Queries.Replace(set); err != nil {
		problem(w, http.StatusBadRequest, err.Error())
		return
	}
	answer(w, http.StatusOK, protocol.Queries{Hash: set.Hash()})
}
