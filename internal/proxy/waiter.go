package proxy

import (
	"errors"
	"net"
	"os"
	"sync"
	"time"

	"cnmsql.co/operator/internal/proxy/wire"
)

// waiter lets other goroutines interrupt a session's wait for the next command, and no other read.
type waiter struct {
	socket net.Conn

	mu             sync.Mutex
	waiting, woken bool
}

// wake ends the current wait, or the next.
func (w *waiter) wake() {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.woken = true; w.waiting {
		_ = w.socket.SetReadDeadline(time.Unix(1, 0))
	}
}

// await reports whether the client sent something before a wake-up and, unless it is zero, the deadline.
func (w *waiter) await(client *wire.Conn, deadline time.Time) (arrived bool, err error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.woken {
		w.woken = false
		return false, nil
	}
	if w.waiting = true; !deadline.IsZero() {
		_ = w.socket.SetReadDeadline(deadline)
	}
	w.mu.Unlock()
	err = client.Await()
	w.mu.Lock()
	if w.waiting = false; w.woken || !deadline.IsZero() {
		_ = w.socket.SetReadDeadline(time.Time{})
	}
	if errors.Is(err, os.ErrDeadlineExceeded) {
		return false, nil
	}
	return err == nil, err
}
