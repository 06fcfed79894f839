package rotation

import (
	"slices"
	"sync"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/clock"
	"cnmsql.co/operator/internal/protocol"
)

// Mounted reads one key of an account's mounted Secret.
type Mounted func(account, key string) (string, error)

// Keyring has the passwords of the built-in accounts: those that the operator has sent, else those in the mounted Secrets.
type Keyring struct {
	instance string
	mounted  Mounted
	now      func() time.Time
	received clock.Signal

	mu      sync.Mutex
	request protocol.Passwords
	// found is the last reading of the server. It may be about an earlier request.
	found protocol.PasswordsReport
	// accepted has, by account, the last new password that this server was seen to accept.
	accepted map[string]string
	channel  channel
}

// NewKeyring returns the Keyring of an instance.
func NewKeyring(instance string, mounted Mounted) *Keyring {
	return &Keyring{instance: instance, mounted: mounted, now: time.Now, received: clock.NewSignal(), accepted: map[string]string{}}
}

// SetPasswords takes a request of the operator.
func (k *Keyring) SetPasswords(request protocol.Passwords) {
	k.mu.Lock()
	k.request = request
	k.mu.Unlock()
	k.received.Set()
}

func (k *Keyring) lastRequest() protocol.Passwords {
	k.mu.Lock()
	defer k.mu.Unlock()
	return k.request
}

// Received reports whether the operator has sent this manager a request.
func (k *Keyring) Received() bool { return k.lastRequest().Version != "" }

// sent returns the operator's state of an account. That of another user name than the mounted one does not apply.
func (k *Keyring) sent(account string) (protocol.BuiltinAccount, bool) {
	p, ok := k.lastRequest().Accounts[account]
	if ok && account == api.BuiltinReplication {
		user, err := k.mounted(account, api.SecretKeyUsername)
		ok = err != nil || user == p.User
	}
	return p, ok
}

// User returns an account's user name, or "" if it is unknown.
func (k *Keyring) User(account string) string {
	if p, ok := k.sent(account); ok {
		return p.User
	}
	user, _ := k.mounted(account, api.SecretKeyUsername) // empty if there is none
	return user
}

// Wanted returns the password that an account should have, and whether it is being changed.
func (k *Keyring) Wanted(account string) (password string, changing bool, err error) {
	if p, ok := k.sent(account); ok {
		return p.Current, p.Phase != protocol.PhaseStable, nil
	}
	password, err = k.mounted(account, api.SecretKeyPassword)
	return password, false, err
}

// Local returns the password with which an account logs in to this instance's server.
func (k *Keyring) Local(account string) (string, error) {
	p, ok := k.sent(account)
	if !ok {
		return k.mounted(account, api.SecretKeyPassword)
	}
	k.mu.Lock()
	defer k.mu.Unlock()
	if p.Previous == "" || k.accepted[account] == p.Current {
		return p.Current, nil
	}
	return p.Previous, nil
}

// Candidates returns every password that an account may have on some instance, the likeliest first.
func (k *Keyring) Candidates(account string) []string {
	var all, out []string
	if p, ok := k.sent(account); ok {
		all = []string{p.InUse(), p.Current, p.Previous}
	}
	mounted, _ := k.mounted(account, api.SecretKeyPassword) // empty if there is none
	for _, password := range append(all, mounted) {
		if password != "" && !slices.Contains(out, password) {
			out = append(out, password)
		}
	}
	return out
}

// Report returns Report.Passwords.
func (k *Keyring) Report() *protocol.PasswordsReport {
	k.mu.Lock()
	defer k.mu.Unlock()
	switch k.request.Version {
	case "":
		return nil
	case k.found.Version:
		return new(k.found)
	}
	return &protocol.PasswordsReport{Version: k.request.Version}
}

// record stores a reading of the server for a request.
func (k *Keyring) record(request protocol.Passwords, found protocol.PasswordsReport) {
	k.mu.Lock()
	defer k.mu.Unlock()
	k.found = found
	for account, state := range found.Accounts {
		delete(k.accepted, account)
		if state.Accepted {
			k.accepted[account] = request.Accounts[account].Current
		}
	}
}
