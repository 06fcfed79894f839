package proxy

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"

	"cnmsql.co/operator/internal/text/savedtext"
)

// LoginSecret is a mounted LoginSecret with the files password and, unless User is set, username.
type LoginSecret struct{ User, Dir string }

func (s LoginSecret) read() (user, password string, err error) {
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
	return line(string(name)), string(text), nil
}

// line returns a value without the encoding and the final line breaks of the file that it was created from.
func line(saved string) string { return strings.TrimRight(savedtext.String(saved), "\r\n") }

// passwords follows the Secrets.
type passwords struct {
	secrets []LoginSecret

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
// Each comes as a clean line, and then byte for byte, because the account may have been created from the same bytes.
func (p *passwords) of(user string) (all []string) {
	_ = p.reload() // an unreadable LoginSecret keeps its last value
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, password := range p.byUser[user] {
		all = append(all, line(password), password)
	}
	return slices.Compact(all)
}
