// Package pipe joins two connections.
//
// It may import the standard library alone.
package pipe

import (
	"io"
	"net"
)

// Conn is a connection that supports half-close.
type Conn interface {
	net.Conn
	CloseWrite() error
}

// Join copies in both directions until each has ended, because a client that has finished sending may still be reading.
// It reads b through fromB, which may hold buffered data.
func Join(a, b Conn, fromB io.Reader) {
	done := make(chan struct{})
	go func() {
		defer close(done)
		_, _ = io.Copy(a, fromB) // propagate EOF and errors alike as a half-close
		_ = a.CloseWrite()
	}()
	_, _ = io.Copy(b, a)
	_ = b.CloseWrite()
	<-done
}
