package watch

import (
	"context"
	"crypto/tls"
	"fmt"
	"io"
	"net"
	"net/netip"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	. "github.com/onsi/gomega"

	"cnmsql.co/operator/instance/manager/proxies"
	"cnmsql.co/operator/internal/protocol/pki/pkitest"
	"cnmsql.co/operator/internal/proxy/rolestream"
)

// world is the Cluster ns/c: real hubs on an in-memory network, with a fake clock.
type world struct {
	*WithT
	t     *testing.T
	ca    *pkitest.Authority
	trust string
	// names maps a host to its address, and sockets an address and port to its listener.
	names, sockets   sync.Map
	dnsDown, blocked atomic.Bool
	dials, queries   atomic.Int64
	route            atomic.Pointer[rolestream.Route]
}

func inWorld(t *testing.T, test func(*world)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		pass(30 * 365 * 24 * time.Hour) // until the certificates are valid
		w := &world{WithT: NewWithT(t), t: t, ca: pkitest.New(t, "ca"), trust: t.TempDir()}
		w.mount(w.ca)
		w.names.Store("c-rw.ns.svc", ip(250))
		test(w)
	})
}

// pass advances the fake clock.
func pass(d time.Duration) {
	time.Sleep(d)
	synctest.Wait()
}

func ip(n byte) netip.Addr { return netip.AddrFrom4([4]byte{192, 0, 2, n}) }
func name(n byte) string   { return fmt.Sprintf("c-%d", n) }
func host(n byte) string   { return name(n) + ".ns.svc" }

func (w *world) mount(ca *pkitest.Authority) {
	w.Expect(os.WriteFile(filepath.Join(w.trust, "control.crt"), ca.Certificate, 0o600)).To(Succeed())
}

func (w *world) watch() {
	go func() {
		o := Options{Cluster: "c", Namespace: "ns", TrustDir: w.trust, Lookup: w.lookup, Dial: w.dial}
		if err := Run(w.t.Context(), o, func(r rolestream.Route) { w.route.Store(&r) }); err != nil {
			w.t.Error(err)
		}
	}()
	pass(100 * time.Millisecond)
}

// current returns the route without advancing the clock.
func (w *world) current() rolestream.Route {
	synctest.Wait()
	return *w.route.Load()
}

func (w *world) lookup(ctx context.Context, host string) ([]netip.Addr, error) {
	if w.dnsDown.Load() {
		<-ctx.Done()
		return nil, ctx.Err()
	}
	if a, found := w.names.Load(host); found {
		return []netip.Addr{a.(netip.Addr)}, nil
	}
	return nil, &net.DNSError{IsNotFound: true}
}

func (w *world) dial(ctx context.Context, _, address string) (net.Conn, error) {
	w.dials.Add(1)
	if w.blocked.Load() {
		<-ctx.Done()
		return nil, ctx.Err()
	}
	found, is := w.sockets.Load(address)
	if !is {
		return nil, syscall.ECONNREFUSED
	}
	client, near := net.Pipe()
	far, server := net.Pipe()
	select {
	case found.(*listener).conns <- server:
	case <-found.(*listener).closed:
		return nil, syscall.ECONNREFUSED
	}
	// The copies stand in for socket buffers.
	relay := func(to, from net.Conn) {
		_, _ = io.Copy(to, from)
		_ = to.Close()
		_, _ = io.Copy(io.Discard, from) // a write to a closed peer must not block
	}
	go relay(near, far)
	go relay(far, near)
	return client, nil
}

type listener struct {
	net.Listener
	conns  chan net.Conn
	closed chan struct{}
}

func (l *listener) Accept() (net.Conn, error) {
	select {
	case c := <-l.conns:
		return c, nil
	case <-l.closed:
		return nil, net.ErrClosed
	}
}

func (l *listener) Close() error { close(l.closed); return nil }

type manager struct {
	*proxies.Hub
	stop    func()
	drained atomic.Int64
}

// start runs instance n at its usual address.
func (w *world) start(n byte, s rolestream.State) *manager {
	w.names.Store(host(n), ip(n))
	return w.startAt(n, netip.AddrPortFrom(ip(n), rolestream.Port), s)
}

func (w *world) startAt(n byte, at netip.AddrPort, s rolestream.State) *manager {
	own := w.ca.Issue(w.t, pkitest.Leaf{Hosts: []string{host(n)}})
	pair, err := tls.X509KeyPair(own.Certificate, own.Key)
	w.Expect(err).NotTo(HaveOccurred())
	ctx, stop := context.WithCancel(w.t.Context())
	m := &manager{stop: stop}
	m.Hub = proxies.NewHub(proxies.HubOptions{
		TLS: &tls.Config{Certificates: []tls.Certificate{pair}}, Drained: func() { m.drained.Add(1) },
		Marked: func(context.Context) (map[string]bool, error) {
			second := w.queries.Add(1) > 1
			time.Sleep(10 * time.Millisecond)
			return map[string]bool{"clean": false, "dirty": true, "set later": second}, nil
		},
	})
	m.Publish(s)
	l := &listener{conns: make(chan net.Conn), closed: make(chan struct{})}
	w.sockets.Store(at.String(), l)
	go m.Serve(ctx, l)
	return m
}

// raw connects to c-1 without the watcher, and sends text.
func (w *world) raw(text string) net.Conn {
	socket, err := w.dial(w.t.Context(), "tcp", "192.0.2.1:13366")
	w.Expect(err).NotTo(HaveOccurred())
	w.t.Cleanup(func() { _ = socket.Close() })
	roots, err := readTrust(w.trust)
	w.Expect(err).NotTo(HaveOccurred())
	conn := tls.Client(socket, &tls.Config{RootCAs: roots, ServerName: host(1)})
	if text != "" {
		_, _ = io.WriteString(conn, text)
	}
	synctest.Wait()
	return conn
}

const serving, draining, standby = rolestream.Serving, rolestream.Draining, rolestream.Standby

func state(phase rolestream.Phase, primary byte, generation int64) rolestream.State {
	return rolestream.State{
		Phase: phase, Primary: name(primary), Epoch: rolestream.Epoch{Generation: generation},
		Instances: []rolestream.Instance{{Name: name(1)}, {Name: name(2)}, {Name: name(primary)}},
	}
}

func (w *world) expectServing(n byte) {
	w.t.Helper()
	w.Expect(w.current()).To(Equal(rolestream.Route{Phase: rolestream.RouteServing, Server: rolestream.RouteServer{Host: host(n), Address: ip(n).String() + ":3306"}}))
}

// pair watches the primary c-1 and its replica.
func (w *world) pair() (first, second *manager) {
	first, second = w.start(1, state(serving, 1, 1)), w.start(2, state(standby, 1, 1))
	w.watch()
	w.expectServing(1)
	return first, second
}
