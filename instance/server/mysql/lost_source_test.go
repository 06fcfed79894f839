package mysql_test

import (
	"context"
	"math"
	"net"
	"os"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/onsi/gomega"

	"cnmsql.co/operator/instance/testing/mysqltest"
)

// lossyLink forwards one connection to a server. Like a lost node, it neither accepts nor refuses any other.
type lossyLink struct {
	port uint16
	// budget is how many more bytes the server may send. Once it is used up, the link is lost in both directions.
	budget   atomic.Int64
	accepted atomic.Bool
	// release closes the connection to the server, and leaves the client's open.
	release context.CancelFunc
}

func newLossyLink(t testing.TB, to *mysqltest.Server, budget int64) *lossyLink {
	t.Helper()
	fd, err := syscall.Socket(syscall.AF_INET, syscall.SOCK_STREAM|syscall.SOCK_CLOEXEC, 0)
	must(t, err)
	socket := os.NewFile(uintptr(fd), "listener")
	defer socket.Close()
	must(t, syscall.Bind(fd, &syscall.SockaddrInet4{Addr: [4]byte{127, 0, 0, 1}}))
	must(t, syscall.Listen(fd, 0))
	listener, err := net.FileListener(socket)
	must(t, err)
	l := &lossyLink{port: listener.Addr().(*net.TCPAddr).AddrPort().Port()}
	l.budget.Store(budget)
	ctx := t.Context()
	released, release := context.WithCancel(ctx)
	l.release = release
	context.AfterFunc(ctx, func() { _ = listener.Close() })
	go func() {
		client, err := listener.Accept()
		if err != nil {
			return
		}
		defer client.Close()
		queued, err := (&net.Dialer{}).DialContext(ctx, "tcp", listener.Addr().String()) // fills the backlog
		if err != nil {
			return
		}
		defer queued.Close()
		server, err := (&net.Dialer{}).DialContext(ctx, "tcp", to.Address())
		if err != nil {
			return
		}
		context.AfterFunc(released, func() { _ = server.Close() })
		l.accepted.Store(true)
		go l.forward(server, client, false)
		go l.forward(client, server, true)
		<-ctx.Done()
	}()
	return l
}

func (l *lossyLink) forward(to, from net.Conn, counted bool) {
	buffer := make([]byte, 16<<10)
	for {
		n, err := from.Read(buffer)
		if err != nil {
			return
		}
		if l.lost() {
			continue
		}
		if counted {
			l.budget.Add(-int64(n))
		}
		if _, err := to.Write(buffer[:n]); err != nil {
			return
		}
	}
}

func (l *lossyLink) lost() bool { return l.budget.Load() <= 0 }

// sourceLoss is a moment at which a replica's source is lost.
type sourceLoss struct {
	name string
	// atConnect is the budget of the link, and atCommit what it is reduced to before a large commit.
	atConnect, atCommit int64
}

var sourceLosses = []sourceLoss{
	{name: "between transactions", atConnect: math.MaxInt64},
	{name: "within a transaction", atConnect: math.MaxInt64, atCommit: 200 << 10},
	{name: "before the greeting"},
	{name: "in the TLS handshake", atConnect: 1},
}

// lose makes b replicate from a over a link that is then lost. The returned function waits until a commit that a began
// meanwhile has been acknowledged.
func (p *pair) lose(t testing.TB, loss sourceLoss) (acknowledged func()) {
	t.Helper()
	link, source := newLossyLink(t, p.a, loss.atConnect), p.a.Source(p.client)
	source.Port = link.port
	must(t, p.b.SQL.SetSemiSync(t.Context(), false, true, 0))
	must(t, p.b.Follow(t.Context(), source))
	p.Eventually(link.accepted.Load).WithTimeout(waitTimeout).Should(gomega.BeTrue())
	if loss.atConnect == math.MaxInt64 {
		p.a.Exec(t, "INSERT INTO app.t (v) VALUES (0)")
		p.caughtUp(t, p.a, p.b)
		link.budget.Store(loss.atCommit)
	}
	var commit sync.WaitGroup
	db, statement := p.a.DB(t), "INSERT INTO app.t (v) VALUES (1)"
	if loss.atCommit > 0 {
		statement = "UPDATE app.wide SET n = n + 1"
	}
	commit.Go(func() {
		if _, err := db.ExecContext(t.Context(), statement); err != nil {
			t.Error(err)
		}
	})
	p.Eventually(func() bool { return link.lost() && read(t, p.a).SemiSync.Waiting > 0 }).WithTimeout(waitTimeout).Should(gomega.BeTrue())
	if loss.atCommit > 0 {
		dirty := connection(t, p.b.DB(t))
		defer dirty.Close()
		_, err := dirty.ExecContext(t.Context(), "SET SESSION TRANSACTION ISOLATION LEVEL READ UNCOMMITTED")
		must(t, err)
		p.Eventually(func() (versions int, err error) {
			err = dirty.QueryRowContext(t.Context(), "SELECT COUNT(DISTINCT n) FROM app.wide").Scan(&versions)
			return versions, err
		}).WithTimeout(waitTimeout).Should(gomega.Equal(2), "the applier has changed some rows")
	}
	// From here on a plays the new primary, which has no old dump thread for b.
	link.release()
	return commit.Wait
}

// newWidePair is a semi-sync pair with a table whose update spans many packets.
func newWidePair(t testing.TB) *pair {
	t.Helper()
	p := newPair(t)
	p.a.Exec(t, "CREATE TABLE app.wide (id INT PRIMARY KEY, n INT, pad TEXT)",
		"INSERT INTO app.wide WITH RECURSIVE s (n) AS (SELECT 1 UNION ALL SELECT n + 1 FROM s WHERE n < 100) SELECT n, 0, REPEAT('x', 4000) FROM s")
	p.caughtUp(t, p.a, p.b)
	p.semiSync(t)
	return p
}

var waysToLeave = []struct {
	name  string
	leave func(testing.TB, *pair) time.Duration
}{{"re-attach", reattachAfterLoss}, {"promotion", promoteAfterLoss}}

func TestAReplicaLeavesALostSource(t *testing.T) {
	mysqltest.Extended(t)
	t.Parallel()
	p := newWidePair(t)
	for _, loss := range sourceLosses {
		for _, way := range waysToLeave {
			t.Run(way.name+" "+loss.name, func(t *testing.T) {
				acknowledged := p.lose(t, loss)
				way.leave(t, p)
				acknowledged()
				p.caughtUp(t, p.a, p.b)
			})
		}
	}
}

// The steps take about 0.1 s. The shortest server timeout that they could wait for instead is
// rpl_semi_sync_slave_kill_conn_timeout, 1 s.
func BenchmarkLeavingALostSource(b *testing.B) {
	p := newWidePair(b)
	for _, loss := range sourceLosses {
		for _, way := range waysToLeave {
			b.Run(way.name+" "+loss.name, func(b *testing.B) {
				var took time.Duration
				for b.Loop() {
					acknowledged := p.lose(b, loss)
					took += way.leave(b, p)
					acknowledged()
					p.caughtUp(b, p.a, p.b)
				}
				b.ReportMetric(float64(took)/float64(b.N), "ns/op")
			})
		}
	}
}

// reattachAfterLoss makes b follow a directly, and returns how long that took.
func reattachAfterLoss(t testing.TB, p *pair) time.Duration {
	t.Helper()
	began := time.Now()
	must(t, p.b.Follow(t.Context(), p.a.Source(p.client)))
	return time.Since(began)
}

// promoteAfterLoss runs the steps of a promotion on b, and returns how long they took. b then follows a again.
func promoteAfterLoss(t testing.TB, p *pair) time.Duration {
	t.Helper()
	ctx, began := t.Context(), time.Now()
	must(t, p.b.SQL.StopReplicaIO(ctx))
	must(t, p.b.SQL.SetSemiSync(ctx, true, false, 1))
	must(t, p.b.SQL.OpenWrites(ctx))
	must(t, p.b.SQL.ResetReplicaAll(ctx))
	took := time.Since(began)
	if versions := p.b.Query(t, "SELECT COUNT(DISTINCT n) FROM app.wide FOR UPDATE NOWAIT"); versions != "1" {
		t.Errorf("the rows have %s versions: part of a transaction was kept", versions)
	}
	must(t, p.b.SQL.Demote(ctx, demoteNow))
	must(t, p.b.SQL.SetSemiSync(ctx, false, true, 0))
	must(t, p.b.Follow(ctx, p.a.Source(p.client)))
	return took
}
