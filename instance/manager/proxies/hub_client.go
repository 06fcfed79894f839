package proxies

import (
	"context"
	"crypto/tls"
	"encoding/json"
	"errors"
	"net"
	"time"

	"golang.org/x/sync/errgroup"

	"cnmsql.co/operator/internal/protocol"
	"cnmsql.co/operator/internal/proxy/rolestream"
)

// maxIdleRequests is how many requests a client may send per heartbeat interval outside a drain. Questions can still
// arrive just after one.
const maxIdleRequests = 4 * rolestream.MaxQuestions

var errTooManyRequests = errors.New("too many requests")

// client is one proxy's stream.
type client struct {
	// socket is below TLS, so closing it never blocks.
	socket  net.Conn
	changed chan struct{}
	answers chan rolestream.Answer
	// questions wait for the next read of the server. Hub.mu guards them.
	questions []rolestream.Request
}

// serveClient returns why the stream ended.
func (h *Hub) serveClient(ctx context.Context, socket net.Conn) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	both, ctx := errgroup.WithContext(ctx)
	context.AfterFunc(ctx, func() { _ = socket.Close() })

	conn := tls.Server(socket, h.o.TLS)
	requests := protocol.NewStreamDecoder(conn, rolestream.MaxRequest)
	_ = socket.SetDeadline(time.Now().Add(rolestream.Timeout))
	if err := requests.Decode(&rolestream.Request{}); err != nil {
		return err
	}
	c := &client{socket: socket, changed: make(chan struct{}, 1), answers: make(chan rolestream.Answer, rolestream.MaxQuestions)}
	h.join(c)
	defer h.leave(c)
	both.Go(func() error { return h.send(ctx, c, json.NewEncoder(conn)) })
	both.Go(func() error { return h.receive(c, requests) })
	return both.Wait()
}

// send skips the states that a slow client has missed, but never the latest.
func (h *Hub) send(ctx context.Context, c *client, updates *json.Encoder) error {
	heartbeat := time.NewTicker(rolestream.Heartbeat)
	defer heartbeat.Stop()
	for next := (rolestream.Update{State: h.current()}); ; {
		_ = c.socket.SetWriteDeadline(time.Now().Add(rolestream.Timeout))
		if err := updates.Encode(next); err != nil {
			return err
		}
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-c.changed:
			next = rolestream.Update{State: h.current()}
		case answer := <-c.answers:
			next = rolestream.Update{Answer: &answer}
		case <-heartbeat.C:
			next = rolestream.Update{}
		}
	}
}

func (h *Hub) receive(c *client, requests *protocol.StreamDecoder) error {
	for count, since := 0, time.Now(); count < maxIdleRequests; count++ {
		var r rolestream.Request
		_ = c.socket.SetReadDeadline(time.Now().Add(rolestream.Timeout))
		if err := requests.Decode(&r); err != nil {
			return err
		}
		if r.Question != 0 {
			h.ask(c, r)
		}
		h.report(c, r)
		if time.Since(since) >= rolestream.Heartbeat || h.current().Phase == rolestream.Draining {
			count, since = 0, time.Now()
		}
	}
	return errTooManyRequests
}

// answer disconnects a client that does not read its answers.
func (c *client) answer(a rolestream.Answer) {
	select {
	case c.answers <- a:
	default:
		_ = c.socket.Close()
	}
}
