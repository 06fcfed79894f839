package control

import (
	"context"
	"encoding/json"
	"errors"
	"net/http"
	"time"

	"cnmsql.co/operator/internal/protocol"
)

const (
	// applyTimeout is how long a declaration may take. The items that remain then are reported as busy.
	applyTimeout       = 20 * time.Second
	maxDeclarationBody = 4 << 20 // bytes
)

// Accounts serves protocol.PathAccounts.
type Accounts struct {
	Apply func(ctx context.Context, d protocol.Declaration) (protocol.DeclarationResult, error)
	// Refused is the error by which Apply reports that the instance cannot apply a declaration now.
	Refused error
}

func (a *Accounts) put(w http.ResponseWriter, r *http.Request) {
	var d protocol.Declaration
	// The decoder's error may quote a part of a password.
	if err := json.NewDecoder(http.MaxBytesReader(w, r.Body, maxDeclarationBody)).Decode(&d); err != nil {
		problem(w, http.StatusBadRequest, "the body must be a declaration in JSON, of at most 4 MiB")
		return
	}
	if d.Owner.Kind == "" || d.Owner.Name == "" {
		problem(w, http.StatusBadRequest, "the declaration must name its owner's kind and name")
		return
	}
	_ = http.NewResponseController(w).SetWriteDeadline(time.Now().Add(applyTimeout + writeTimeout)) // else the listener's applies
	ctx, cancel := context.WithTimeout(r.Context(), applyTimeout)
	defer cancel()
	result, err := a.Apply(ctx, d)
	switch {
	case err == nil:
		answer(w, http.StatusOK, result)
	case errors.Is(err, a.Refused):
		problem(w, http.StatusConflict, err.Error())
	default:
		problem(w, http.StatusInternalServerError, err.Error())
	}
}
