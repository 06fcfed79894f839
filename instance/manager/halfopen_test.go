package manager

import (
	"context"
	"io"
	"net"
	"strconv"
	"sync/atomic"
	"testing"
	"time"

	"github.com/onsi/gomega"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/testing/mysqltest"
	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/protocol"
)

// lossyWriter drops everything once lost is set.
type lossyWriter struct {
	to   io.Writer
	lost *atomic.Bool
}

func (w lossyWriter) Write(p []byte) (int, error) {
	if w.lost.Load() {
		return len(p), nil
	}
	return w.to.Write(p)
}

// halfOpenProxy forwards one connection to the member's server, and keeps the server's end open until the test ends.
func (m *member) halfOpenProxy(lost *atomic.Bool) (port uint16) {
	m.c.t.Helper()
	ctx := m.c.t.Context()
	listener, err := (&net.ListenConfig{}).Listen(ctx, "tcp", net.JoinHostPort(m.Listen, "0"))
	m.c.must(err)
	context.AfterFunc(ctx, func() { _ = listener.Close() })
	go func() {
		client, err := listener.Accept()
		_ = listener.Close()
		if err != nil {
			return
		}
		defer client.Close()
		server, err := (&net.Dialer{}).DialContext(ctx, "tcp", net.JoinHostPort(m.Listen, strconv.Itoa(int(m.port(m.Instance)))))
		if err != nil {
			return
		}
		defer server.Close()
		go func() { _, _ = io.Copy(lossyWriter{server, lost}, client) }()
		go func() { _, _ = io.Copy(lossyWriter{client, lost}, server) }()
		<-ctx.Done()
	}()
	return listener.Addr().(*net.TCPAddr).AddrPort().Port()
}

// The only replica reconnects, but the primary never learns that the old connection is closed. See liveness.Waker.
func TestReplicaReconnectsPastAHalfOpenConnection(t *testing.T) {
	mysqltest.Extended(t)
	mysqltest.OnlyMariaDB(t, "ACK receiver that polls without a timeout")
	inNamespaces(t)
	t.Parallel()
	for _, performanceSchema := range []string{"ON", "OFF"} {
		t.Run("performance_schema="+performanceSchema, func(t *testing.T) {
			if performanceSchema == "OFF" && !mysqltest.Flavor(t).Version.AtLeast(11, 8, 0) {
				t.Skip("this server does not name its threads")
			}
			c := newCluster(t, true)
			c.api.Change(func(o *api.Cluster) { o.Spec.MySQL.Parameters["performance_schema"] = performanceSchema })
			c.reconnectPastHalfOpenConnections()
		})
	}
}

func (c *cluster) reconnectPastHalfOpenConnections() {
	t := c.t
	one := c.bootstrap()
	c.api.Change(func(o *api.Cluster) { o.Status.InstanceNames = []string{"c-1", "c-2"} })
	two := c.start(2)
	two.await("a replica", 120*time.Second, acknowledging("c-1"))
	// begin commits on a new login. The returned function waits for the result.
	begin := func(statement string) (wait func(when string)) {
		app, result := one.client(), make(chan error, 1)
		go func() {
			defer app.Close()
			_, err := app.ExecContext(t.Context(), statement)
			result <- err
		}()
		return func(when string) {
			t.Helper()
			select {
			case err := <-result:
				c.must(err)
			case <-time.After(30 * time.Second):
				t.Fatalf("a login or commit hangs %s", when)
			}
			m, err := one.server.Read(t.Context())
			c.must(err)
			gomega.NewWithT(t).Eventually(func() (bool, error) {
				replica, err := two.server.Read(t.Context())
				return err == nil && replica.Executed.Contains(m.Executed), err
			}).WithTimeout(30*time.Second).Should(gomega.BeTrue(), "the replica has applied the commit")
		}
	}
	follow := func(source flavor.Source) {
		t.Helper()
		m, err := two.server.Read(t.Context())
		c.must(err)
		c.must(two.server.Follow(t.Context(), source, m.Held()))
	}
	begin("CREATE TABLE t (id INT AUTO_INCREMENT PRIMARY KEY)")("at first")
	resume, err := two.replication.Async.Pause(t.Context())
	c.must(err)
	defer resume()
	direct, err := two.accounts.Credentials.Source("c-1")
	c.must(err)

	// The old and the new dump thread race to remove the old connection. Logins hang only in some rounds.
	const insert = "INSERT INTO t VALUES ()"
	for _, commitWaits := range []bool{false, true, false, true} {
		var lost atomic.Bool
		proxied := direct
		proxied.Port = one.halfOpenProxy(&lost)
		follow(proxied)
		begin(insert)("behind the proxy")
		lost.Store(true)
		wait := func(string) {}
		if commitWaits {
			wait = begin(insert)
			one.await("waiting", 30*time.Second, func(r protocol.Report) bool { return r.MySQL != nil && r.MySQL.SemiSync.Waiting > 0 })
		}
		follow(direct)
		wait("across the reconnect")
		begin(insert)("after the reconnect")
	}
	m, err := one.server.Read(t.Context())
	c.must(err)
	if restarts := one.reporter.Report().Server.Restarts; restarts != 0 || !m.SemiSync.SourceActive {
		t.Errorf("the commits were not acknowledged by the replica: %d restarts, %+v", restarts, m.SemiSync)
	}
}
