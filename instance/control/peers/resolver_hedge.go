package peers

import (
	"context"
	"errors"
	"net"
	"net/netip"
	"slices"
	"time"
)

// A query is sent again every hedgeAfter, on at most hedgeSockets sockets.
const (
	hedgeAfter   = 30 * time.Millisecond
	hedgeSockets = 12
)

// Lookup returns the addresses of a host.
type Lookup func(ctx context.Context, host string) ([]netip.Addr, error)

type dialFunc func(ctx context.Context, network, address string) (net.Conn, error)

// Hedged returns the system's lookup, which repeats unanswered queries on new sockets.
func Hedged() Lookup { return hedged((&net.Dialer{}).DialContext) }

func hedged(dial dialFunc) Lookup {
	r := &net.Resolver{PreferGo: true, Dial: func(ctx context.Context, network, address string) (net.Conn, error) {
		conn, err := dial(ctx, network, address)
		udp, ok := conn.(*net.UDPConn)
		if !ok {
			return conn, err
		}
		return &hedgedConn{UDPConn: udp, done: ctx.Done(), redial: func() (net.Conn, error) { return dial(ctx, network, address) }}, nil
	}}
	return func(ctx context.Context, host string) ([]netip.Addr, error) { return r.LookupNetIP(ctx, "ip", host) }
}

// hedgedConn carries one query. Go's resolver sets a deadline, writes the query, and reads until a response is valid.
type hedgedConn struct {
	*net.UDPConn
	redial func() (net.Conn, error)
	// done is closed at the query's deadline.
	done  <-chan struct{}
	query []byte
}

// Write sends the query on the first socket.
func (c *hedgedConn) Write(query []byte) (int, error) {
	c.query = slices.Clone(query)
	return c.UDPConn.Write(query)
}

// Read returns the first response on any socket. After an invalid one it fails, and the resolver starts its next attempt.
func (c *hedgedConn) Read(p []byte) (int, error) {
	query := c.query
	if c.query = nil; query == nil {
		return 0, errors.New("invalid DNS response")
	}
	type response struct {
		data []byte
		err  error
	}
	responses := make(chan response, hedgeSockets)
	receive := func(conn net.Conn) {
		data := make([]byte, len(p))
		n, err := conn.Read(data)
		responses <- response{data[:n], err}
	}
	go receive(c.UDPConn)
	var extra []net.Conn
	defer func() {
		for _, conn := range extra {
			_ = conn.Close()
		}
	}()
	again := time.NewTicker(hedgeAfter)
	defer again.Stop()
	for {
		select {
		case r := <-responses:
			return copy(p, r.data), r.err
		case <-c.done:
			return 0, context.DeadlineExceeded
		case <-again.C:
		}
		// If this socket fails, the others may still get a response.
		if conn, err := c.redial(); err == nil {
			extra = append(extra, conn)
			_, _ = conn.Write(query)
			go receive(conn)
		}
		if len(extra) == hedgeSockets-1 {
			again.Stop()
		}
	}
}
