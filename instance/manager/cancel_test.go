package manager

import (
	"context"
	"database/sql"
	"fmt"
	"io"
	"net"
	"net/http"
	"os/exec"
	"path/filepath"
	"strconv"
	"syscall"
	"testing"
	"time"

	. "github.com/onsi/gomega"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/server/mysql"
	"cnmsql.co/operator/instance/testing/mysqltest"
	"cnmsql.co/operator/internal/mysql/errno"
	"cnmsql.co/operator/internal/mysql/sqlconn"
	"cnmsql.co/operator/internal/protocol"
)

const (
	cancelTimeout = 2 * time.Minute
)

// cancelPair returns a MariaDB primary with the table t, and its only replica.
func cancelPair(t *testing.T) (g *WithT, one, two *member) {
	t.Helper()
	mysqltest.OnlyMariaDB(t, "KILL that ends the wait for an acknowledgement")
	inNamespaces(t)
	mysqltest.Extended(t)
	t.Parallel()
	g = NewWithT(t)
	g.SetDefaultEventuallyTimeout(cancelTimeout)
	one, two = newCluster(t, false).semiSyncPair()
	two.awaitExecuted(one.commit("CREATE TABLE app.t (id INT AUTO_INCREMENT PRIMARY KEY, v LONGBLOB)"))
	return g, one, two
}

// session is an open connection of the application.
type session struct {
	*sql.Conn
	id int
}

func (m *member) session() session { return m.sessionOf(m.client()) }

// sparedSession is a session of the manager's account, which the guard does not disconnect. It stands for one that cancels
// before the guard has started.
func (m *member) sparedSession() session {
	return m.sessionOf(mysqltest.Connect(m.c.t, m.paths().Socket(), api.AccountControl, "control-secret"))
}

func (m *member) sessionOf(db *sql.DB) session {
	m.c.t.Helper()
	conn, err := db.Conn(m.c.t.Context())
	m.c.must(err)
	s := session{Conn: conn}
	m.c.must(conn.QueryRowContext(m.c.t.Context(), "SELECT CONNECTION_ID()").Scan(&s.id))
	return s
}

// begin runs a statement in the background.
func (s session) begin(ctx context.Context, statement string) <-chan error {
	result := make(chan error, 1)
	go func() {
		_, err := s.ExecContext(ctx, statement)
		result <- err
	}()
	return result
}

// onNewConnection runs a statement as a driver does to cancel a query.
func (m *member) onNewConnection(statement string) error {
	app := m.client()
	defer app.Close()
	_, err := app.ExecContext(m.c.t.Context(), statement)
	return err
}

func commitWaits(r protocol.Report) bool { return r.MySQL != nil && r.MySQL.SemiSync.Waiting > 0 }

func TestADriverCannotCancelCommitsThatNoReplicaAnswers(t *testing.T) {
	g, one, two := cancelPair(t)
	signal := func(s syscall.Signal) { one.c.must(syscall.Kill(two.supervisor.State().Pid, s)) }
	for _, fault := range []struct {
		name        string
		stop, start func()
	}{
		{"its mysqld is frozen", func() { signal(syscall.SIGSTOP) }, func() { signal(syscall.SIGCONT) }},
		{"its Pod is stopped", func() { two.stop() }, func() { two = one.c.start(2) }},
	} {
		var sessions []session
		for range 6 {
			sessions = append(sessions, one.session())
		}
		pooled := one.session()
		fault.stop()
		began := time.Now()
		var results []<-chan error
		for _, s := range sessions {
			results = append(results, s.begin(t.Context(), "INSERT INTO t VALUES ()"))
		}
		g.Eventually(func() bool { return sqlconn.Errno(one.onNewConnection("DO 0")) == errno.UserConnections }).Should(BeTrue(), fault.name)
		t.Logf("%s: logins are refused after %s", fault.name, time.Since(began).Round(time.Millisecond))
		for n, s := range sessions {
			g.Expect(one.onNewConnection(fmt.Sprintf("KILL QUERY %d", s.id))).To(WithTransform(sqlconn.Errno, BeEquivalentTo(errno.UserConnections)))
			g.Eventually(results[n]).Should(Receive(HaveOccurred()), "the insert's client is disconnected")
		}
		g.Eventually(pooled.PingContext).WithContext(t.Context()).ShouldNot(Succeed(), "an open connection that could cancel")
		g.Expect(one.reporter.Fresh(t.Context())).To(Satisfy(commitWaits))
		code, body := one.probe("/readyz")
		g.Expect(code).To(Equal(http.StatusOK), body)
		one.asRoot("DO 0")

		fault.start()
		g.Eventually(one.onNewConnection).WithArguments("DO 0").Should(Succeed(), fault.name)
		g.Expect(one.reporter.Report().Lapse).To(BeNil())
	}
}

// slowWriter writes one byte per microsecond.
type slowWriter struct{ to io.Writer }

func (w slowWriter) Write(p []byte) (int, error) {
	<-time.After(time.Duration(len(p)) * time.Microsecond)
	return w.to.Write(p)
}

// slowLink forwards connections to the member's server, which can send 1 MB per second on each.
func (m *member) slowLink() (port uint16) {
	m.c.t.Helper()
	ctx := m.c.t.Context()
	listener, err := (&net.ListenConfig{}).Listen(ctx, "tcp", net.JoinHostPort(m.Listen, "0"))
	m.c.must(err)
	context.AfterFunc(ctx, func() { _ = listener.Close() })
	forward := func(client net.Conn) {
		defer client.Close()
		server, err := (&net.Dialer{}).DialContext(ctx, "tcp", net.JoinHostPort(m.Listen, strconv.Itoa(int(m.port(m.Instance)))))
		if err != nil {
			return
		}
		defer server.Close()
		go func() { _, _ = io.Copy(server, client) }()
		_, _ = io.Copy(slowWriter{client}, server)
	}
	go func() {
		for client, err := listener.Accept(); err == nil; client, err = listener.Accept() {
			go forward(client)
		}
	}()
	return listener.Addr().(*net.TCPAddr).AddrPort().Port()
}

func TestALargeTransactionDoesNotLimitLogins(t *testing.T) {
	g, one, two := cancelPair(t)
	resume, err := two.replication.Async.Pause(t.Context())
	g.Expect(err).NotTo(HaveOccurred())
	defer resume()
	source, err := two.accounts.Credentials.Source("c-1")
	g.Expect(err).NotTo(HaveOccurred())
	source.Port = one.slowLink()
	g.Expect(two.server.Follow(t.Context(), source, two.reporter.Fresh(t.Context()).MySQL.Held())).To(Succeed())
	g.Eventually(func() protocol.Report { return two.reporter.Fresh(t.Context()) }).Should(Satisfy(acknowledging("c-1")))

	// The transaction takes 8 s to send, which is longer than any timeout of the guard.
	result := one.session().begin(t.Context(), "INSERT INTO t (v) SELECT REPEAT('x', 1 << 20) FROM seq_1_to_8")
	one.await("waiting", cancelTimeout, commitWaits)
	g.Eventually(func() bool {
		g.Expect(one.onNewConnection("DO 0")).To(Succeed())
		return len(result) > 0
	}).WithPolling(50 * time.Millisecond).Should(BeTrue())
	g.Expect(<-result).To(Succeed())
}

// cancelOnOpenConnection stops the replica, and makes an insert succeed that only the primary has.
func cancelOnOpenConnection(g *WithT, primary, replica *member) {
	ctx, writer, killer := primary.c.t.Context(), primary.sparedSession(), primary.sparedSession()
	replica.stop()
	result := writer.begin(ctx, "INSERT INTO app.t VALUES ()")
	before := primary.await("waiting", cancelTimeout, commitWaits).MySQL.SemiSync.Done
	g.Expect(<-killer.begin(ctx, fmt.Sprintf("KILL QUERY %d", writer.id))).To(Succeed())
	g.Eventually(result).Should(Receive(Succeed()), "the server reports success")
	primary.await("in a lapse", cancelTimeout, func(r protocol.Report) bool { return r.Lapse != nil && r.Lapse.Executed != "" })
	r := primary.reporter.Fresh(ctx)
	g.Expect(r.Lapse.Executed).To(Equal(r.MySQL.Executed.String()))
	g.Expect(r.MySQL.SemiSync).To(And(HaveField("SourceActive", false), HaveField("Done", before)))
	g.Eventually(primary.lapseFile).Should(BeAnExistingFile())
}

func (m *member) lapseFile() string { return filepath.Join(m.paths().Layout().State, "lapse.json") }

func TestACancelledCommitIsALapseUntilAReplicaHasIt(t *testing.T) {
	g, one, two := cancelPair(t)
	cancelOnOpenConnection(g, one, two)
	one.stop()
	one = one.c.start(1)
	one.await("running", cancelTimeout, func(r protocol.Report) bool { return r.MySQL != nil })
	g.Expect(one.reporter.Report().Lapse).NotTo(BeNil(), "the lapse outlasts the Pod")

	one.c.start(2)
	one.await("past the lapse", cancelTimeout, func(r protocol.Report) bool { return writable(r) && r.Lapse == nil && r.MySQL.SemiSync.SourceActive })
	g.Eventually(one.lapseFile).ShouldNot(BeAnExistingFile())
}

// The operator did not learn of the lapse, as in a partition.
func TestCrashRecoveryKeepsACancelledCommitAfterALosslessFailover(t *testing.T) {
	g, one, two := cancelPair(t)
	c, handoff, later := one.c, one.reporter.Fresh(t.Context()).MySQL.Executed, one.sparedSession()
	cancelOnOpenConnection(g, one, two)
	// Truncation is certain to remove this one, so its survival shows that there was none.
	later.begin(t.Context(), "INSERT INTO app.t VALUES ()")
	logged := one.await("waiting", cancelTimeout, func(r protocol.Report) bool {
		return commitWaits(r) && r.MySQL.Executed.String() != r.Lapse.Executed
	}).MySQL.Executed
	c.api.Change(func(o *api.Cluster) { o.Status.FencedInstances = []string{"c-1"} })
	one.supervisor.Kill()
	one.stop()
	c.api.Change(func(o *api.Cluster) {
		o.Status.FencedInstances, o.Status.CurrentPrimary, o.Status.CurrentPrimaryGeneration = nil, "c-2", 2
		o.Status.MariaDBTimeline = []api.TimelineEntry{
			{Generation: 1, Instance: "c-1", ServerID: 1},
			{Generation: 2, Instance: "c-2", ServerID: 2, Handoff: handoff.String(), Lossless: true},
		}
	})
	r := c.start(1).await("running", cancelTimeout, func(r protocol.Report) bool { return r.MySQL != nil })
	g.Expect(r.MySQL.Executed.String()).To(Equal(logged.String()))
	g.Expect(r.Lapse).NotTo(BeNil())
}

// The replica answers the primary's probe, and reports that it is connected until its network timeout.
func TestLoginsAreLimitedWhenOnlyTheReplicationStreamIsDropped(t *testing.T) {
	if _, err := exec.LookPath("nft"); err != nil {
		t.Skip("dropping packets needs nft")
	}
	g, one, two := cancelPair(t)
	nft := func(rules string) {
		out, err := exec.CommandContext(t.Context(), "nft", rules).CombinedOutput()
		g.Expect(err).NotTo(HaveOccurred(), string(out))
	}
	ports, err := mysql.StreamPorts(t.Context(), one.server)
	g.Expect(ports, err).To(HaveLen(1))
	writer := one.session()
	nft(fmt.Sprintf("add table ip stream; add chain ip stream in { type filter hook prerouting priority 0; }; "+
		"add rule ip stream in ip saddr %s tcp dport %d drop", one.Listen, ports[0]))
	began := time.Now()
	result := writer.begin(t.Context(), "INSERT INTO t VALUES ()")
	g.Eventually(func() bool {
		g.Expect(result).NotTo(Receive(), "the replica has reconnected before any limit")
		return sqlconn.Errno(one.onNewConnection("DO 0")) == errno.UserConnections
	}).Should(BeTrue())
	t.Logf("logins are refused after %s", time.Since(began).Round(time.Millisecond))
	g.Expect(two.reporter.Fresh(t.Context()).MySQL.Replication.Connected).To(BeTrue(), "the replica has not noticed")
	g.Expect(mysql.StreamPorts(t.Context(), one.server)).To(Equal(ports), "the replica has not reconnected")

	nft("delete table ip stream")
	g.Eventually(result).Should(Receive(Succeed()))
	g.Eventually(one.onNewConnection).WithArguments("DO 0").Should(Succeed())
}
