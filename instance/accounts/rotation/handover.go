package rotation

import (
	"maps"

	"cnmsql.co/operator/internal/protocol"
)

// Handover is a Keyring's content, as it is passed across an exec. The mounted Secrets may be behind or ahead of it.
type Handover struct {
	Request  protocol.Passwords       `json:"request"`
	Found    protocol.PasswordsReport `json:"found"`
	Accepted map[string]string        `json:"accepted"`
	Channel  string                   `json:"channel"`
}

// Handover returns the content for Resume.
func (k *Keyring) Handover() Handover {
	k.mu.Lock()
	defer k.mu.Unlock()
	return Handover{Request: k.request, Found: k.found, Accepted: maps.Clone(k.accepted), Channel: k.channel.password}
}

// Resume continues from a Handover. It precedes any other use.
func (k *Keyring) Resume(h Handover) {
	k.found, k.channel.password = h.Found, h.Channel
	maps.Copy(k.accepted, h.Accepted)
	k.SetPasswords(h.Request)
}
