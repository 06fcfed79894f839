package samesession

import (
	"io"
	"net"
	"sync/atomic"
	"testing"

	"cnmsql.co/operator/internal/proxy"
)

// link relays connections to a server, and can lose one reply.
type link struct {
	address string
	// losesReply drops what the server next sends on the first connection, and closes that. The proxy opens others for
	// its own queries.
	losesReply atomic.Bool
}

// startLink listens until the test ends.
func startLink(t *testing.T, to *server) *link {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	check(t, err)
	t.Cleanup(func() { listener.Close() })
	l := &link{address: listener.Addr().String()}
	go func() {
		for first := true; ; first = false {
			near, err := listener.Accept()
			if err != nil {
				return
			}
			go relay(near, to.address, func() bool { return first && l.losesReply.Load() })
		}
	}()
	return l
}

// relay copies in both directions until one side closes, or a reply is lost.
func relay(near net.Conn, address string, losesReply func() bool) {
	defer near.Close()
	far, err := net.Dial("tcp", address)
	if err != nil {
		return
	}
	defer far.Close()
	go func() {
		_, _ = io.Copy(far, near)
		far.Close()
	}()
	for reply := make([]byte, 16<<10); ; {
		n, err := far.Read(reply)
		if err != nil || losesReply() {
			return
		}
		if _, err := near.Write(reply[:n]); err != nil {
			return
		}
	}
}

// The server commits and stays the primary, and the table has no unique value, so a second INSERT would succeed.
func neverRepeatsAnInsert(t *testing.T, a, _ *server) {
	a.exec(t, "CREATE DATABASE wonce", "CREATE TABLE wonce.t (id SERIAL PRIMARY KEY)")
	defer a.exec(t, "DROP DATABASE wonce")
	l := startLink(t, a)
	s := startSidecar(t, &server{Server: a.Server, address: l.address}, proxy.Options{})
	const count = "SELECT COUNT(*) FROM wonce.t"
	c := open(t, s.address, app)
	c.expect(t, count, "0")

	l.losesReply.Store(true)
	if err := c.query("INSERT INTO wonce.t VALUES ()").err; err == nil || number(err) != 0 {
		t.Errorf("an INSERT whose reply was lost got %v, want only a closed connection", err)
	}
	s.awaitClosed(t, "server")
	open(t, s.address, app).expect(t, count, "1")
}
