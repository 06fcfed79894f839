package samesession

import (
	"bytes"
	"compress/zlib"
	"io"
	"slices"
	"testing"
	"time"

	"cnmsql.co/operator/internal/proxy"
	"cnmsql.co/operator/internal/proxy/rolestream"
)

func refusesBadPackets(t *testing.T, a, _ *server) {
	for _, tt := range []struct {
		name     string
		loggedIn bool
		sent     string
		want     uint16
	}{
		{"an empty login", false, "\x00\x00\x00\x01", malformedPacket},
		{"a truncated login", false, "\x04\x00\x00\x01\x00\x02\x00\x00", malformedPacket},
		{"an oversized login", false, "\xff\xff\xff\x01", packetTooLarge},
		{"no login", false, "", readTimeout},
		{"half a login", false, "\x40\x00\x00\x01\x00", readTimeout},
		{"an empty command", true, "\x00\x00\x00\x00", malformedPacket},
		{"a command out of order", true, "\x01\x00\x00\x07\x0e", malformedPacket},
		{"a truncated COM_CHANGE_USER", true, "\x04\x00\x00\x00\x11a\x00\x20", malformedPacket},
		{"half a header", true, "\x40\x00", readTimeout},
		{"half a command", true, "\x40\x00\x00\x00\x03DO", readTimeout},
	} {
		t.Run(tt.name, func(t *testing.T) {
			var o proxy.Options
			if tt.want == readTimeout {
				o.ClientTimeout = 100 * time.Millisecond
			}
			s := startSidecar(t, a, o)
			var c *client
			var err error
			for c == nil || number(err) == readTimeout { // on a busy machine, the login itself can be too slow
				c, err = greet(s.address)
				check(t, err)
				defer c.conn.Close()
				if tt.loggedIn {
					err = c.login(app)
				}
			}
			check(t, err)
			c.send([]byte(tt.sent))
			if _, err = c.read(); number(err) != tt.want {
				t.Errorf("got %v, want error %d", err, tt.want)
			}
			c.expectClosed(t)
		})
	}
}

func refusesAnOversizedStatement(t *testing.T, a, _ *server) {
	a.exec(t, "SET GLOBAL max_allowed_packet = 65536")
	defer a.exec(t, "SET GLOBAL max_allowed_packet = 33554432")
	s := startSidecar(t, a, proxy.Options{})
	for _, size := range []int{100_000, 15 << 20} {
		c := open(t, s.address, app)
		expectError(t, c.start(padded(q("DO 1"), size)[0])()[0].err, packetTooLarge)
		c.expectClosed(t)
	}
}

func refusesWithoutAPrimary(t *testing.T, a, _ *server) {
	s := startSidecar(t, a, proxy.Options{HoldTimeout: 10 * time.Millisecond})
	c := open(t, s.address, app)
	s.move(t, a, a)
	s.SetRoute(rolestream.Route{Phase: rolestream.RouteNoPrimary})
	expectRefusal(t, s.address, app, noPrimary)
	expectError(t, c.query("DO 1").err, noPrimary)
	c.expectClosed(t)
}

func limitsConnections(t *testing.T, a, _ *server) {
	s := startSidecar(t, a, proxy.Options{MaxConnections: 1})
	c := open(t, s.address, app)
	expectRefusal(t, s.address, app, tooManyConnections)
	c.quit()
	open(t, s.address, app).must(t, "DO 1")
}

// Some drivers set capabilities that they were not offered, and then follow the greeting.
func ignoresOtherCapabilities(t *testing.T, a, b *server) {
	s := startSidecar(t, a, proxy.Options{})
	c := open(t, s.address, identity{user: "app", password: password, forced: capUnsupported})
	c.expect(t, "SELECT 1", "1")
	s.move(t, a, b)
	c.expect(t, "SELECT 1", "1")
}

// PHP compresses although the greeting does not offer it, and reads only a compressed reply.
func refusesCompression(t *testing.T, a, _ *server) {
	const query = "\x05\x00\x00\x00\x03DO 1"
	var deflated bytes.Buffer
	w := zlib.NewWriter(&deflated)
	io.WriteString(w, query)
	w.Close()
	s := startSidecar(t, a, proxy.Options{})
	for content, original := range map[string]byte{query: 0, "\x01\x00\x00\x00\x0e": 0, deflated.String(): byte(len(query))} {
		c := open(t, s.address, identity{user: "app", password: password, forced: capCompress})
		c.send(append([]byte{byte(len(content)), 0, 0, 0, original, 0, 0}, content...))
		reply, err := io.ReadAll(c.in)
		check(t, err)
		headers := []byte{byte(len(reply) - 7), 0, 0, 1, 0, 0, 0, byte(len(reply) - 11), 0, 0, 1}
		if len(reply) < len(headers) || !slices.Equal(reply[:len(headers)], headers) {
			t.Fatalf("got %q, want one compressed frame", reply)
		}
		expectError(t, errorIn(reply[len(headers):]), malformedPacket)
	}
}
