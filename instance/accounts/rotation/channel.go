package rotation

import (
	"slices"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/protocol"
)

// refusedPause is how long a replica tries one password before the next.
const refusedPause = 3 * time.Second

// channel is what is known of the login that the replication channel has stored.
type channel struct {
	// password is empty until this manager has configured the channel.
	password string
	setAt    time.Time
	// refusedBy is the source that denied the password. It stays set while the receiver is stopped for the change.
	refusedBy string
}

// Remote returns the replication password for a source. After that source has denied one, it is the next candidate.
func (k *Keyring) Remote(host string) (string, error) {
	candidates := k.Candidates(api.BuiltinReplication)
	if len(candidates) == 0 {
		return k.mounted(api.BuiltinReplication, api.SecretKeyPassword)
	}
	k.mu.Lock()
	defer k.mu.Unlock()
	if host != k.channel.refusedBy {
		return candidates[0], nil
	}
	return candidates[(slices.Index(candidates, k.channel.password)+1)%len(candidates)], nil
}

// Followed records that the replication channel has stored a password.
func (k *Keyring) Followed(password string) {
	k.mu.Lock()
	defer k.mu.Unlock()
	k.channel = channel{password: password, setAt: k.now()}
}

// StaleLogin reports whether the replication channel should be configured again with the password of Remote: because it
// is this replica's turn to use a new one, or because the source denies the stored one. r may be nil.
func (k *Keyring) StaleLogin(r *protocol.Replication) bool {
	if r == nil {
		return false
	}
	k.mu.Lock()
	switch {
	case r.Connected:
		k.channel.refusedBy = ""
	case r.Refused() && k.now().Sub(k.channel.setAt) >= refusedPause:
		k.channel.refusedBy = r.SourceHost
	}
	stored, due := k.channel.password, k.request.Reconnect == k.instance || k.channel.refusedBy == r.SourceHost
	k.mu.Unlock()
	if !due {
		return false
	}
	next, err := k.Remote(r.SourceHost)
	return err == nil && next != "" && next != stored
}

// channelHas reports whether the replication channel is known to have stored a password.
func (k *Keyring) channelHas(password string) bool {
	k.mu.Lock()
	defer k.mu.Unlock()
	return k.channel.password == password
}
