//go:build !linux

package hangup

import (
	"errors"
	"net"
)

// Watcher exists here only so that the operator builds for development.
type Watcher struct{}

// Start fails.
func Start() (*Watcher, error) { return nil, errors.New("the proxy runs only on Linux") }

// Close is never reached.
func (*Watcher) Close() {}

// Watch is never reached.
func (*Watcher) Watch(net.Conn, func()) (stop func()) { return nil }
