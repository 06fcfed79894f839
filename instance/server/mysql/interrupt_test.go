package mysql_test

import (
	"context"
	"net"
	"strconv"
	"syscall"
	"testing"

	"github.com/onsi/gomega"

	"cnmsql.co/operator/instance/testing/mysqltest"
)

// silentPort returns a port whose backlog is full. Like a dead node, it neither accepts nor refuses connections.
func silentPort(t testing.TB) uint16 {
	t.Helper()
	fd, err := syscall.Socket(syscall.AF_INET, syscall.SOCK_STREAM|syscall.SOCK_CLOEXEC, 0)
	must(t, err)
	t.Cleanup(func() { _ = syscall.Close(fd) })
	must(t, syscall.Bind(fd, &syscall.SockaddrInet4{Addr: [4]byte{127, 0, 0, 1}}))
	must(t, syscall.Listen(fd, 0))
	address, err := syscall.Getsockname(fd)
	must(t, err)
	port := address.(*syscall.SockaddrInet4).Port
	queued, err := (&net.Dialer{}).DialContext(t.Context(), "tcp", net.JoinHostPort("127.0.0.1", strconv.Itoa(port)))
	must(t, err)
	t.Cleanup(func() { _ = queued.Close() })
	return uint16(port)
}

// connectToDeadSource makes a server's receiver wait for a dead source for longer than any test runs.
func connectToDeadSource(t testing.TB, s *mysqltest.Server) {
	t.Helper()
	source := s.Source(s.TLS)
	source.Port = silentPort(t)
	s.Exec(t, "SET GLOBAL "+s.SQL.Dialect().Options.NetTimeout+" = 3600")
	must(t, s.Follow(t.Context(), source))
	gomega.NewWithT(t).Eventually(func() string {
		return s.Query(t, "SELECT COUNT(*) FROM information_schema.processlist WHERE STATE LIKE 'Connecting to %'")
	}).WithTimeout(waitTimeout).Should(gomega.Equal("1"))
}

func TestReceiverConnectingToDeadSourceIsInterrupted(t *testing.T) {
	t.Parallel()
	g, s := gomega.NewWithT(t), mysqltest.Start(t, "a", mysqltest.Options{})
	connectToDeadSource(t, s)
	g.Expect(read(t, s).Replication.IOErrno).To(gomega.BeZero())

	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	ended := make(chan error, 1)
	go func() { ended <- s.SQL.InterruptConnecting(ctx) }()
	g.Eventually(func() any { return read(t, s).Replication.IOErrno }).WithTimeout(waitTimeout).
		Should(gomega.BeEquivalentTo(2003), "it abandons this attempt")
	cancel()
	<-ended
	g.Expect(read(t, s).Replication.IORunning).To(gomega.BeTrue(), "nothing but the statement stops it")

	s.Interrupts.Store(0)
	stop := func() int64 {
		connectToDeadSource(t, s)
		must(t, s.SQL.StopReplicaIO(t.Context()))
		return s.Interrupts.Load()
	}
	if mysqltest.IsMySQL(t) || mysqltest.Flavor(t).Version.AtLeast(11, 0, 0) {
		// On a busy machine the server's own 2 s may pass first.
		g.Eventually(stop).WithTimeout(waitTimeout).ShouldNot(gomega.BeZero(), "a stop interrupts it")
	} else {
		stop() // MariaDB 10.11 ends the wait with its own first signal
	}
	g.Expect(read(t, s).Replication).To(gomega.And(gomega.HaveField("IORunning", false), gomega.HaveField("SQLRunning", true)))
	g.Expect(s.Supervisor.State().Restarts).To(gomega.BeZero())
}

// BenchmarkLeaveDeadSource measures what each replica does in a failover after a node loss. It needs a real
// server.
func BenchmarkLeaveDeadSource(b *testing.B) {
	s := mysqltest.Start(b, "a", mysqltest.Options{})
	for name, stop := range map[string]func(context.Context) error{
		"by the statement alone": func(ctx context.Context) error { return s.SQL.Execute(ctx, "STOP REPLICA IO_THREAD") },
		"interrupted":            s.SQL.StopReplicaIO,
	} {
		b.Run(name, func(b *testing.B) {
			for b.Loop() {
				b.StopTimer()
				connectToDeadSource(b, s)
				b.StartTimer()
				must(b, stop(b.Context()))
			}
		})
	}
}
