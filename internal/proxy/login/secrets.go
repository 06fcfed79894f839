package login

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"sync"
)

// Secret is a mounted Secret with the files password and, unless User is set, username.
type Secret struct{ User, Dir string }

func (s Secret) read() (user, password string, err error) {
	name := []byte(s.User)
	if s.User == "" {
		if name, err = os.ReadFile(filepath.Join(s.Dir, "username")); err != nil {
			return "", "", fmt.Errorf("--secret-dir: %w; mount a Secret with that key, or pass USER=DIR", err)
		}
	}
	text, err := os.ReadFile(filepath.Join(s.Dir, "password"))
	if err != nil {
		return "", "", fmt.Errorf("--secret-dir: %w; mount a Secret with that key", err)
	}
	return string(name), string(text), nil
}

// passwords follows the Secrets.
type passwords struct {
	secrets []Secret

	mu     sync.Mutex
	byUser map[string][]string
}

func (p *passwords) reload() (failure error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, secret := range p.secrets {
		user, password, err := secret.read()
		if known := p.byUser[user]; err != nil {
			failure = err
		} else if slices.Index(known, password) != 0 {
			p.byUser[user] = append([]string{password}, known[:min(len(known), 1)]...)
		}
	}
	return failure
}

// of returns a user's current password, and the previous one, which the server has until the operator changes it.
func (p *passwords) of(user string) []string {
	_ = p.reload() // an unreadable Secret keeps its last value
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.byUser[user]
}
