package liveness

import (
	"context"
	"io"
	"net"
	"strconv"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/onsi/gomega"

	"cnmsql.co/operator/instance/role"
	"cnmsql.co/operator/instance/testing/mysqltest"
	"cnmsql.co/operator/internal/mysql/gtid"
	"cnmsql.co/operator/internal/protocol"
)

// reconnects runs a Reconnector for 100 s on a primary whose commit waits although its replica has everything, and
// returns the seconds at which it reconnected. change is applied to each reading. The seconds of the releases are added
// to released, unless that is nil.
func reconnects(t *testing.T, released *[]int, change func(second int, primary, replica *protocol.Report)) (at []int) {
	const source = "11111111-1111-1111-1111-111111111111"
	executed, err := gtid.Parse(source + ":1-5")
	if err != nil {
		t.Fatal(err)
	}
	synctest.Test(t, func(t *testing.T) {
		began := time.Now()
		second := func() int { return int(time.Since(began).Seconds()) }
		reports := func() (primary, replica protocol.Report) {
			primary = protocol.Report{Role: protocol.Role{Name: role.Primary, Attempt: ""}, MySQL: &protocol.MySQL{
				ServerUUID: source, Executed: executed,
				SemiSync: protocol.SemiSync{SourceEnabled: true, SourceActive: true, Clients: 1, WaitFor: 1, Waiting: 1},
			}}
			replica = protocol.Report{MySQL: &protocol.MySQL{
				Replication: &protocol.Replication{Connected: true, SourceUUID: source, Received: executed}, SemiSync: protocol.SemiSync{ReplicaActive: true},
			}}
			change(second(), &primary, &replica)
			return primary, replica
		}
		r := NewReconnector(AckRequesterOptions{
			Report: func() protocol.Report { primary, _ := reports(); return primary },
			Peers:  func(context.Context) []protocol.Report { _, replica := reports(); return []protocol.Report{replica} },
		})
		if released != nil {
			r.o.Release = func() { *released = append(*released, second()) }
		}
		r.read = func(context.Context) (*protocol.MySQL, error) { primary, _ := reports(); return primary.MySQL, nil }
		r.disconnect = func(context.Context) error { at = append(at, second()); return nil }
		ctx, cancel := context.WithTimeout(t.Context(), 100*time.Second)
		defer cancel()
		if err := r.Run(ctx); err != nil {
			t.Error(err)
		}
	})
	return at
}

func TestReplicasAreReconnectedWithBackoffWhileAcknowledgementsAreUnread(t *testing.T) {
	g := gomega.NewWithT(t)
	var released []int
	g.Expect(reconnects(t, nil, func(int, *protocol.Report, *protocol.Report) {})).To(gomega.Equal([]int{12, 36, 80}))
	g.Expect(reconnects(t, &released, func(second int, p, _ *protocol.Report) {
		p.MySQL.SemiSync.SourceActive, p.MySQL.SemiSync.Waiting, p.MySQL.SemiSync.Done = false, 0, uint64(second)
	})).To(gomega.Equal([]int{12, 36, 80}), "after the timeout, commits go on without acknowledgements")
	g.Expect(reconnects(t, &released, func(second int, p, _ *protocol.Report) {
		if second > 12 {
			p.MySQL.SemiSync.Done = uint64(min(second, 80))
		}
	})).To(gomega.Equal([]int{12, 92}), "a later commit ends the first stall")
	g.Expect(released).To(gomega.BeEmpty())
}

func TestCommitsThatStillWaitAfterAReconnectAreReleased(t *testing.T) {
	g := gomega.NewWithT(t)
	var released []int
	g.Expect(reconnects(t, &released, func(int, *protocol.Report, *protocol.Report) {})).To(gomega.Equal([]int{12, 50}))
	g.Expect(released).To(gomega.Equal([]int{26, 74}))

	released = nil
	reconnects(t, &released, func(second int, p, _ *protocol.Report) {
		if second > 12 {
			p.Role.Attempt = "a"
		}
	})
	g.Expect(released).To(gomega.BeEmpty(), "during a change of primary")
}

func TestReplicasAreNotReconnected(t *testing.T) {
	for name, change := range map[string]func(second int, primary, replica *protocol.Report){
		"no commit waits":                func(_ int, p, _ *protocol.Report) { p.MySQL.SemiSync.Waiting = 0 },
		"acknowledgements arrive":        func(s int, p, _ *protocol.Report) { p.MySQL.SemiSync.Done = uint64(s) },
		"idle after a timeout":           func(_ int, p, _ *protocol.Report) { p.MySQL.SemiSync.SourceActive, p.MySQL.SemiSync.Waiting = false, 0 },
		"too few replicas have it":       func(_ int, p, _ *protocol.Report) { p.MySQL.SemiSync.Clients, p.MySQL.SemiSync.WaitFor = 2, 2 },
		"the primary is changing":        func(_ int, p, _ *protocol.Report) { p.Role.Attempt = "a" },
		"a change begins late":           func(s int, p, _ *protocol.Report) { p.Role.Attempt = map[bool]string{true: "a"}[s > 10] },
		"only a peer knows of a change":  func(_ int, _, r *protocol.Report) { r.Role.Attempt = "a" },
		"a peer has a later generation":  func(_ int, _, r *protocol.Report) { r.Role.Generation++ },
		"the primary is stopping":        func(_ int, p, _ *protocol.Report) { p.Stopping = true },
		"the primary is read-only":       func(_ int, p, _ *protocol.Report) { p.MySQL.ReadOnly = true },
		"the replica is behind":          func(_ int, _, r *protocol.Report) { r.MySQL.Replication.Received = gtid.Set{} },
		"it receives a long transaction": func(_ int, _, r *protocol.Report) { r.MySQL.Replication.Queueing = true },
		"it is not connected":            func(_ int, _, r *protocol.Report) { r.MySQL.Replication.Connected = false },
		"it does not acknowledge":        func(_ int, _, r *protocol.Report) { r.MySQL.SemiSync.ReplicaActive = false },
		"its server does not answer":     func(_ int, _, r *protocol.Report) { r.MySQL = nil },
	} {
		var released []int
		if at := reconnects(t, &released, change); len(at)+len(released) > 0 {
			t.Errorf("%s: reconnected at %v", name, at)
		}
	}
}

type writerFunc func([]byte) (int, error)

func (f writerFunc) Write(p []byte) (int, error) { return f(p) }

// forward relays connections to a local port. After dropReplies, those that exist pass nothing on to that port.
func forward(t *testing.T, port int) (own uint16, dropReplies func()) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { l.Close() })
	var drops atomic.Int32
	relay := func(client net.Conn, dropsBefore int32) {
		defer client.Close()
		server, err := net.Dial("tcp", "127.0.0.1:"+strconv.Itoa(port))
		if err != nil {
			return
		}
		go func() {
			defer server.Close()
			io.Copy(writerFunc(func(p []byte) (int, error) {
				if drops.Load() > dropsBefore {
					return len(p), nil
				}
				return server.Write(p)
			}), client)
		}()
		io.Copy(client, server)
	}
	go func() {
		for client, err := l.Accept(); err == nil; client, err = l.Accept() {
			go relay(client, drops.Load())
		}
	}()
	return uint16(l.Addr().(*net.TCPAddr).Port), func() { drops.Add(1) }
}

func TestACommitWhoseAcknowledgementIsNotReadFinishesAndTheRelayLogStays(t *testing.T) {
	mysqltest.Extended(t)
	t.Parallel()
	pki, ctx := mysqltest.NewPKI(t), t.Context()
	p := pair{gomega.NewWithT(t), t, mysqltest.Start(t, "a", mysqltest.Options{PKI: pki}), mysqltest.Start(t, "b", mysqltest.Options{PKI: pki})}
	p.SetDefaultEventuallyTimeout(time.Minute)
	p.SetDefaultEventuallyPollingInterval(100 * time.Millisecond)
	p.Expect(p.primary.SQL.OpenWrites(ctx)).To(gomega.Succeed())
	p.primary.Exec(t, "CREATE DATABASE app", "CREATE TABLE app.t (id INT AUTO_INCREMENT PRIMARY KEY)")
	source := p.primary.Source(pki.Issue(t, "cnmsql-replication"))
	var dropReplies func()
	source.Port, dropReplies = forward(t, p.primary.Port)
	p.Expect(p.replica.SQL.SetSemiSync(ctx, false, true, 0)).To(gomega.Succeed())
	p.Expect(p.replica.Follow(ctx, source)).To(gomega.Succeed())
	p.Expect(p.primary.SQL.TuneSemiSync(ctx, time.Hour, true)).To(gomega.Succeed())
	p.Expect(p.primary.SQL.SetSemiSync(ctx, true, false, 1)).To(gomega.Succeed())
	p.Eventually(func() int { return p.read(p.primary).SemiSync.Clients }).Should(gomega.Equal(1))
	p.Eventually(func() uint64 { return p.read(p.replica).Executed.Count() }).Should(gomega.Equal(p.logged()))

	// The replica keeps an acknowledged commit in its relay log only.
	p.Expect(p.replica.SQL.Execute(ctx, map[bool]string{true: "STOP REPLICA SQL_THREAD", false: "STOP SLAVE SQL_THREAD"}[mysqltest.IsMySQL(t)])).To(gomega.Succeed())
	p.primary.Exec(t, "INSERT INTO app.t VALUES ()")
	dropReplies()
	result, db := make(chan error, 1), p.primary.DB(t)
	go func() {
		_, err := db.ExecContext(ctx, "INSERT INTO app.t VALUES ()")
		result <- err
	}()
	p.Consistently(result, 2*time.Second).ShouldNot(gomega.Receive())

	running, stop := context.WithCancel(ctx)
	reconnector, done := NewReconnector(AckRequesterOptions{
		Server: p.primary.SQL, Log: mysqltest.Log(t, "reconnector"),
		Report: func() protocol.Report {
			m, _ := p.primary.SQL.Read(running)
			return protocol.Report{Role: protocol.Role{Name: role.Primary}, MySQL: m}
		},
		Peers: func(ctx context.Context) []protocol.Report {
			m, _ := p.replica.SQL.Read(ctx)
			return []protocol.Report{{MySQL: m}}
		},
	}), make(chan error, 1)
	var reconnected atomic.Bool
	disconnect := reconnector.disconnect
	reconnector.disconnect = func(ctx context.Context) error { defer reconnected.Store(true); return disconnect(ctx) }
	go func() { done <- reconnector.Run(running) }()
	defer func() { stop(); <-done }()
	p.Eventually(reconnected.Load).Should(gomega.BeTrue())
	if mysqltest.IsMySQL(t) {
		p.Consistently(result, time.Second).ShouldNot(gomega.Receive(), "the new connection skips the commit")
		p.primary.Exec(t, "INSERT INTO app.t VALUES ()")
	}
	defer p.run()()
	p.Eventually(result).Should(gomega.Receive(gomega.Succeed()))
	p.Expect(p.read(p.primary).SemiSync).To(gomega.And(gomega.HaveField("SourceActive", true), gomega.HaveField("Lapses", gomega.BeZero())))

	p.primary.Supervisor.Hold(0)
	p.Expect(p.replica.SQL.StartReplicaSQL(ctx)).To(gomega.Succeed())
	p.Eventually(func() string { return p.replica.Query(t, "SELECT COUNT(*) FROM app.t WHERE id <= 2") }).Should(gomega.Equal("2"))
}
