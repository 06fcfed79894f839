package control

import (
	"encoding/json"
	"net/http"

	"cnmsql.co/operator/internal/protocol"
)

// maxPasswordsBody fits two passwords of the largest Secret for each account, in bytes.
const maxPasswordsBody = 8 << 20

// Passwords takes the desired state of the built-in accounts.
type Passwords interface {
	SetPasswords(request protocol.Passwords)
}

func (c *Control) passwords(w http.ResponseWriter, r *http.Request) {
	var request protocol.Passwords
	// The decoder's error could quote a part of a password.
	if json.NewDecoder(http.MaxBytesReader(w, r.Body, maxPasswordsBody)).Decode(&request) != nil || request.Version == "" {
		problem(w, http.StatusBadRequest, "the request is not valid JSON, is too large or has no version")
		return
	}
	for account, p := range request.Accounts {
		if p.User == "" || p.Current == "" {
			problem(w, http.StatusBadRequest, "the account "+account+" has no user name or no password")
			return
		}
	}
	c.Passwords.SetPasswords(request)
	answer(w, http.StatusOK, protocol.PasswordsReport{Version: request.Version})
}
