package proxies

import (
	"context"
	"errors"
	"net"
	"net/netip"
	"sync"
	"time"
)

const (
	maxSockets           = 1000
	maxSocketsPerAddress = 32
	// acceptPause limits the CPU time that handshakes take from mysqld.
	acceptPause = 5 * time.Millisecond
)

// Serve serves until ctx is done or the socket is closed. It closes the socket and all streams.
func (h *Hub) Serve(ctx context.Context, socket net.Listener) {
	var running sync.WaitGroup
	defer running.Wait()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	context.AfterFunc(ctx, func() { _ = socket.Close() })
	running.Go(func() { h.answerQuestions(ctx) })
	for {
		conn, err := socket.Accept()
		if errors.Is(err, net.ErrClosed) {
			return
		}
		if err == nil {
			from, _ := netip.ParseAddrPort(conn.RemoteAddr().String()) // others share the zero address
			if !h.admit(from.Addr()) {
				_ = conn.Close()
				continue
			}
			running.Go(func() {
				defer h.release(from.Addr())
				h.o.Log.V(1).Info("a proxy has disconnected", "address", from.String(), "reason", h.serveClient(ctx, conn))
			})
		}
		select {
		case <-ctx.Done():
		case <-time.After(acceptPause):
		}
	}
}

// admit reserves a socket. Loopback has only the total limit, because a service mesh forwards all clients from there.
func (h *Hub) admit(from netip.Addr) bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.sockets >= maxSockets || h.socketsFrom[from] >= maxSocketsPerAddress && !from.IsLoopback() {
		return false
	}
	h.sockets++
	h.socketsFrom[from]++
	return true
}

func (h *Hub) release(from netip.Addr) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.sockets--
	if h.socketsFrom[from]--; h.socketsFrom[from] == 0 {
		delete(h.socketsFrom, from)
	}
}
