package control

import (
	"encoding/json"
	"net/http"

	"cnmsql.co/operator/internal/protocol"
)

// maxSourceBody fits four values of the largest Secret, in bytes.
const maxSourceBody = 8 << 20

// SourceAccess takes the connection settings and credentials of a replica cluster's source.
type SourceAccess interface {
	SetSourceAccess(a protocol.SourceAccess) error
}

func (c *Control) sourceAccess(w http.ResponseWriter, r *http.Request) {
	var a protocol.SourceAccess
	// The decoder's error could quote a part of a secret.
	if json.NewDecoder(http.MaxBytesReader(w, r.Body, maxSourceBody)).Decode(&a) != nil {
		problem(w, http.StatusBadRequest, "the request is not valid JSON or is too large")
		return
	}
	withdrawn := a == protocol.SourceAccess{}
	if !withdrawn && (a.Version == "" || a.Name == "" || a.Host == "" || a.Port == 0 || a.User == "") {
		problem(w, http.StatusBadRequest, "the request has no version, name, host, port or user")
		return
	}
	if err := c.SourceAccess.SetSourceAccess(a); err != nil {
		problem(w, http.StatusInternalServerError, err.Error())
		return
	}
	answer(w, http.StatusOK, struct{}{})
}
