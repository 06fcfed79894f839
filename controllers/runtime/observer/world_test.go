package observer

import (
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"fmt"
	"net"
	"net/http"
	"sync"
	"testing"
	"time"

	"github.com/go-logr/logr"
	"github.com/onsi/gomega"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/util/workqueue"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"

	"cnmsql.co/operator/internal/protocol"
	"cnmsql.co/operator/internal/protocol/pki"
	"cnmsql.co/operator/internal/protocol/pki/pkitest"
)

var shop = types.NamespacedName{Namespace: "shop", Name: "c1"}

const timeout = 10 * time.Second

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// issued returns credentials for a name. As a server certificate they are valid for that host name.
func issued(t *testing.T, a *pkitest.Authority, name string) pki.Identity {
	t.Helper()
	return a.Issue(t, pkitest.Leaf{CommonName: name, Hosts: []string{name}})
}

// manager plays an instance manager.
type manager struct {
	t      *testing.T
	target Target
	server *http.Server

	mu       sync.Mutex
	report   protocol.Report
	watchers map[chan protocol.Report]struct{}
	streams  int
	mute     bool
	slow     time.Duration
	// hung makes queries wait until the client gives up. queries counts them all.
	hung    bool
	queries int
	// broken is returned with status 500 instead of a report, unless it is nil.
	broken   *string
	subject  string
	settings []protocol.SemiSyncSettings
}

// bench is an observer with managers that share one port, each on its own loopback address.
type bench struct {
	*gomega.WithT
	t        *testing.T
	ca       *pkitest.Authority
	observer *Observer
	port     int
	managers []*manager
	queue    workqueue.TypedRateLimitingInterface[reconcile.Request]
}

func newBench(t *testing.T, instances int) *bench {
	t.Helper()
	b := &bench{WithT: gomega.NewWithT(t), t: t, ca: pkitest.New(t, "test CA")}
	for n := range instances {
		b.start(n + 1)
	}
	b.observer = New(Options{Log: logr.Discard(), Port: b.port, Silence: 500 * time.Millisecond})
	t.Cleanup(b.observer.Close)
	b.queue = workqueue.NewTypedRateLimitingQueue(workqueue.DefaultTypedControllerRateLimiter[reconcile.Request]())
	check(t, b.observer.Changes().Start(t.Context(), b.queue))
	return b
}

// start runs the manager of c1-<n> on 127.0.0.<n>.
func (b *bench) start(n int) *manager {
	b.t.Helper()
	ip := fmt.Sprintf("127.0.0.%d", n)
	name := fmt.Sprintf("c1-%d", n)
	m := &manager{t: b.t, target: Target{Instance: name, PodUID: "pod-" + name, PodIP: ip}, watchers: map[chan protocol.Report]struct{}{}}
	m.report = protocol.Report{Instance: name, PodUID: m.target.PodUID, ClusterUID: "uid-of-c1", Boot: "boot-1", Server: protocol.Server{State: protocol.ServerRunning}}
	listener, err := net.Listen("tcp", fmt.Sprintf("%s:%d", ip, b.port))
	check(b.t, err)
	b.port = listener.Addr().(*net.TCPAddr).Port
	m.serve(issued(b.t, b.ca, name), listener)
	b.managers = append(b.managers, m)
	return m
}

func (m *manager) serve(c pki.Identity, listener net.Listener) {
	pair, err := tls.X509KeyPair(c.Certificate, c.Key)
	check(m.t, err)
	pool := x509.NewCertPool()
	pool.AppendCertsFromPEM(c.CA)
	mux := http.NewServeMux()
	mux.HandleFunc("GET "+protocol.PathStatus, m.status)
	mux.HandleFunc("PUT "+protocol.PathSemiSync, m.semiSync)
	m.server = &http.Server{Handler: mux, ErrorLog: quiet(), TLSConfig: &tls.Config{
		Certificates: []tls.Certificate{pair}, ClientCAs: pool, ClientAuth: tls.RequireAndVerifyClientCert, MinVersion: tls.VersionTLS13,
	}}
	go func() { _ = m.server.ServeTLS(listener, "", "") }()
	m.t.Cleanup(func() { _ = m.server.Close() })
}

func (m *manager) status(w http.ResponseWriter, r *http.Request) {
	m.mu.Lock()
	m.subject = r.TLS.VerifiedChains[0][0].Subject.CommonName
	slow, broken := m.slow, m.broken
	m.mu.Unlock()
	if broken != nil {
		http.Error(w, *broken, http.StatusInternalServerError)
		return
	}
	if r.URL.Query().Get("watch") != "true" {
		m.mu.Lock()
		m.queries++
		hung := m.hung
		m.mu.Unlock()
		if hung {
			<-r.Context().Done()
			return
		}
		time.Sleep(slow)
		_ = json.NewEncoder(w).Encode(m.next(nil))
		return
	}
	lines := make(chan protocol.Report, 100)
	m.mu.Lock()
	m.streams++
	m.watchers[lines] = struct{}{}
	mute := m.mute
	m.mu.Unlock()
	defer func() { m.mu.Lock(); delete(m.watchers, lines); m.mu.Unlock() }()
	if !mute {
		lines <- m.next(nil)
	}
	out := http.NewResponseController(w)
	beat := time.NewTicker(100 * time.Millisecond)
	defer beat.Stop()
	for {
		var report protocol.Report
		select {
		case <-r.Context().Done():
			return
		case report = <-lines:
			if report.Instance == "" {
				return
			}
		case <-beat.C:
			if m.muted() {
				continue
			}
			report = m.next(nil)
		}
		if json.NewEncoder(w).Encode(report) != nil || out.Flush() != nil {
			return
		}
	}
}

func (m *manager) semiSync(w http.ResponseWriter, r *http.Request) {
	var s protocol.SemiSyncSettings
	_ = json.NewDecoder(r.Body).Decode(&s)
	if s.Generation != 3 {
		w.WriteHeader(http.StatusConflict)
		_ = json.NewEncoder(w).Encode(protocol.Problem{Error: "another generation"})
		return
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	m.settings = append(m.settings, s)
}

func (m *manager) muted() bool { m.mu.Lock(); defer m.mu.Unlock(); return m.mute }

func (m *manager) opened() int { m.mu.Lock(); defer m.mu.Unlock(); return m.streams }

// next returns the next report, after an optional change.
func (m *manager) next(change func(*protocol.Report)) protocol.Report {
	m.mu.Lock()
	defer m.mu.Unlock()
	if change != nil {
		change(&m.report)
	}
	m.report.Sequence++
	m.report.ReadAt = time.Now()
	return m.report
}

// push sends a changed report to all open streams.
func (m *manager) push(change func(*protocol.Report)) {
	r := m.next(change)
	m.mu.Lock()
	defer m.mu.Unlock()
	for w := range m.watchers {
		w <- r
	}
}

// endStreams closes all streams. The manager keeps running.
func (m *manager) endStreams() {
	m.mu.Lock()
	defer m.mu.Unlock()
	for w := range m.watchers {
		w <- protocol.Report{}
	}
}

func (b *bench) follow(managers ...*manager) {
	b.t.Helper()
	b.followWith(issued(b.t, b.ca, "cnmsql-control"), managers...)
}

func (b *bench) followWith(c pki.Identity, managers ...*manager) {
	b.t.Helper()
	targets := make([]Target, 0, len(managers))
	for _, m := range managers {
		targets = append(targets, m.target)
	}
	check(b.t, b.observer.Follow(shop, "uid-of-c1", c, targets))
}

func (b *bench) look(m *manager) Sight { return b.observer.Look(shop, m.target.Instance) }

func (b *bench) reachable(m *manager) {
	b.t.Helper()
	b.Eventually(func() bool { return b.look(m).Report != nil }).WithTimeout(timeout).Should(gomega.BeTrue())
}

func (b *bench) unreachable(m *manager) {
	b.t.Helper()
	b.Eventually(func() bool { s := b.look(m); return s.Asked && s.Report == nil }).WithTimeout(timeout).Should(gomega.BeTrue())
}

// unreachableBecause waits until a manager is unreachable with this cause.
func (b *bench) unreachableBecause(m *manager, cause string) {
	b.t.Helper()
	b.unreachable(m)
	b.Eventually(func() string { return b.look(m).Silence }).WithTimeout(timeout).Should(gomega.HavePrefix(cause))
}

// woken returns the number of enqueues since the last call.
func (b *bench) woken() int {
	n := b.queue.Len()
	for range n {
		item, _ := b.queue.Get()
		b.queue.Done(item)
	}
	return n
}
