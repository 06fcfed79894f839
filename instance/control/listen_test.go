package control_test

import (
	"bufio"
	"context"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"fmt"
	"net"
	"net/http"
	"testing"
	"testing/synctest"
	"time"

	"cnmsql.co/operator/instance/control"
	"cnmsql.co/operator/internal/protocol"
)

// pipes is a listener for in-memory connections, which work with synctest's fake time.
type pipes chan net.Conn

func (p pipes) Accept() (net.Conn, error) {
	conn, open := <-p
	if !open {
		return nil, net.ErrClosed
	}
	return conn, nil
}

func (p pipes) Close() error { close(p); return nil }
func (pipes) Addr() net.Addr { return &net.TCPAddr{} }

// get serves h, and returns a connection on which path was requested.
func get(t *testing.T, h http.Handler, path string) net.Conn {
	t.Helper()
	ctx, end := context.WithCancel(t.Context())
	listener, served := make(pipes), make(chan error, 1)
	go func() { served <- (&control.Listener{Handler: h}).Serve(ctx, listener) }()
	t.Cleanup(func() {
		end()
		if err := <-served; err != nil {
			t.Errorf("serving: %v", err)
		}
	})
	conn, its := net.Pipe()
	listener <- its
	if _, err := fmt.Fprintf(conn, "GET %s HTTP/1.1\r\nHost: c-1\r\n\r\n", path); err != nil {
		t.Fatal(err)
	}
	return conn
}

func TestClientThatStopsReadingTimesOut(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		written := make(chan error, 1)
		get(t, http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			_, err := w.Write(make([]byte, 1<<20))
			written <- err
		}), "/metrics")
		time.Sleep(time.Minute)
		select {
		case err := <-written:
			if err == nil {
				t.Error("it has read everything")
			}
		default:
			t.Error("it is waited for")
		}
	})
}

func TestAWatchOutlastsEveryOtherRequest(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		fake, line := &fakeInstance{lines: make(chan []byte, 1)}, []byte("{}\n")
		control := (&control.Control{Cluster: "c", Reporter: fake}).Handler()
		fake.lines <- line
		conn := get(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			r.TLS = &tls.ConnectionState{VerifiedChains: [][]*x509.Certificate{{{Subject: pkix.Name{CommonName: "cnmsql-control"}}}}}
			control.ServeHTTP(w, r)
		}), protocol.PathStatus+"?watch=true")
		response, err := http.ReadResponse(bufio.NewReader(conn), nil)
		if err != nil {
			t.Fatal(err)
		}
		lines := bufio.NewScanner(response.Body)
		for range 3 {
			if !lines.Scan() {
				t.Fatalf("it has ended: %v", lines.Err())
			}
			time.Sleep(time.Minute)
			fake.lines <- line
		}
	})
}
