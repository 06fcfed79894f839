package liveness

import (
	"context"
	"crypto/tls"
	"errors"
	"net"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"sync/atomic"
	"testing"
	"time"

	"github.com/go-logr/logr"
	"github.com/onsi/gomega"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/testing/mysqltest"
	"cnmsql.co/operator/internal/clock"
	"cnmsql.co/operator/internal/mysql/flavor"
)

const waitTimeout = 30 * time.Second

var loopback = netip.MustParseAddr("127.0.0.1")

func portOf(l net.Listener) uint16 { return l.Addr().(*net.TCPAddr).AddrPort().Port() }

// startManager serves TLS without any route, and counts its connections.
func startManager(t *testing.T) (*httptest.Server, Manager, *atomic.Int32) {
	t.Helper()
	s, connections := httptest.NewUnstartedServer(http.NotFoundHandler()), &atomic.Int32{}
	s.Config.ConnState = func(_ net.Conn, state http.ConnState) {
		if state == http.StateNew {
			connections.Add(1)
		}
	}
	s.StartTLS()
	t.Cleanup(s.Close)
	config := s.Client().Transport.(*http.Transport).TLSClientConfig.Clone()
	config.ServerName = loopback.String()
	return s, Manager{Port: portOf(s.Listener), Handshake: func(ctx context.Context, _ string, conn net.Conn) (net.Conn, error) {
		secured := tls.Client(conn, config)
		return secured, secured.HandshakeContext(ctx)
	}}, connections
}

func openSession(t *testing.T, e Endpoint) (Session, error) {
	t.Helper()
	conn, err := e.Dial(t.Context(), "demo-1", loopback)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = conn.Close() })
	return e.Open(t.Context(), "demo-1", conn)
}

func TestManagerAnswersPingsOnOneConnectionWithoutARoute(t *testing.T) {
	g := gomega.NewWithT(t)
	s, manager, connections := startManager(t)
	session, err := openSession(t, manager)
	g.Expect(err).NotTo(gomega.HaveOccurred())
	for range 3 {
		g.Expect(ping(t.Context(), session)).To(gomega.Succeed())
	}
	g.Expect(connections.Load()).To(gomega.BeEquivalentTo(1))
	s.CloseClientConnections()
	g.Expect(ping(t.Context(), session)).NotTo(gomega.Succeed())
}

func TestPingOfAHungManagerEndsWithItsContext(t *testing.T) {
	g := gomega.NewWithT(t)
	hung, err := (&net.ListenConfig{}).Listen(t.Context(), "tcp", "127.0.0.1:0")
	g.Expect(err).NotTo(gomega.HaveOccurred())
	defer hung.Close()
	plain := func(_ context.Context, _ string, conn net.Conn) (net.Conn, error) { return conn, nil }
	session, err := openSession(t, Manager{Port: portOf(hung), Handshake: plain})
	g.Expect(err).NotTo(gomega.HaveOccurred(), "the kernel accepts the connection")
	ctx, cancel := context.WithCancel(t.Context())
	go cancel()
	g.Expect(session.Ping(ctx)).NotTo(gomega.Succeed())
}

func TestClosedListenersAreSilence(t *testing.T) {
	t.Parallel()
	g := gomega.NewWithT(t)
	s, manager, connections := startManager(t)
	cluster := fencingCluster()
	cluster.Spec.FailoverPolicy.FailureTimeout = &metav1.Duration{Duration: api.MinFailureTimeout}
	p := NewProbe(ProbeOptions{
		Instance: "demo-2", Cluster: func() *api.Cluster { return cluster }, Manager: manager, Server: manager,
		Resolve: func(context.Context, string) ([]netip.Addr, error) { return []netip.Addr{loopback}, nil },
		Clock:   clock.Boot{}, Changed: func() {}, Log: logr.Discard(),
	})
	go func() { _ = p.Run(t.Context()) }()
	g.Eventually(connections.Load).WithTimeout(waitTimeout).ShouldNot(gomega.BeZero())
	g.Expect(p.Report()).To(gomega.HaveField("TimedOut", false))
	s.Close()
	g.Eventually(p.Report).WithTimeout(waitTimeout).Should(gomega.HaveField("TimedOut", true))
}

func TestServerCountsNoAbortedConnection(t *testing.T) {
	mysqltest.Extended(t)
	t.Parallel()
	g, s := gomega.NewWithT(t), mysqltest.Start(t, "a", mysqltest.Options{})
	source := s.Source(s.PKI.Issue(t, "cnmsql-replication"))
	g.Expect(s.SQL.OpenWrites(t.Context())).To(gomega.Succeed())
	server := Server{Port: func(string) uint16 { return source.Port }, Source: func(string) (flavor.Source, error) { return source, nil }}
	status := "information_schema"
	if mysqltest.IsMySQL(t) {
		status = "performance_schema"
	}
	aborted := func() string {
		return s.Query(t, "SELECT SUM(VARIABLE_VALUE) FROM "+status+".global_status WHERE VARIABLE_NAME IN ('Aborted_connects', 'Aborted_clients')")
	}
	before := aborted()

	session, err := openSession(t, server)
	g.Expect(err).NotTo(gomega.HaveOccurred())
	g.Expect(ping(t.Context(), session)).To(gomega.Succeed())
	g.Expect(session.Close()).To(gomega.Succeed())
	g.Eventually(func() string {
		return s.Query(t, "SELECT COUNT(*) FROM information_schema.processlist WHERE USER = '"+source.User+"'")
	}).WithTimeout(waitTimeout).Should(gomega.Equal("0"))
	g.Expect(aborted()).To(gomega.Equal(before))

	source.Password = "wrong"
	_, err = openSession(t, server)
	g.Expect(err).To(gomega.MatchError(errRejected), "a wrong password")
	source.CA = mysqltest.NewPKI(t).CA
	_, err = openSession(t, server)
	g.Expect(err).To(gomega.MatchError(errRejected), "an untrusted certificate")

	conn, err := server.Dial(t.Context(), "demo-1", loopback)
	g.Expect(err).NotTo(gomega.HaveOccurred())
	g.Expect(conn.Close()).To(gomega.Succeed())
	_, err = server.Open(t.Context(), "demo-1", conn)
	g.Expect(err != nil && !errors.Is(err, errRejected)).To(gomega.BeTrue(), "a connection that ends without a greeting: %v", err)
}
