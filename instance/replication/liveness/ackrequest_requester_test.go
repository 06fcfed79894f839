package liveness

import (
	"context"
	"sync/atomic"
	"testing"
	"time"

	"github.com/onsi/gomega"

	"cnmsql.co/operator/instance/role"
	"cnmsql.co/operator/instance/server/mysql"
	"cnmsql.co/operator/instance/testing/mysqltest"
	"cnmsql.co/operator/internal/mysql/gtid"
	"cnmsql.co/operator/internal/protocol"
)

type pair struct {
	*gomega.WithT
	t                *testing.T
	primary, replica *mysqltest.Server
}

func newPair(t *testing.T) pair {
	t.Helper()
	mysqltest.OnlyMariaDB(t, "acknowledgement requests")
	pki, ctx := mysqltest.NewPKI(t), t.Context()
	p := pair{gomega.NewWithT(t), t, mysqltest.Start(t, "a", mysqltest.Options{PKI: pki}), mysqltest.Start(t, "b", mysqltest.Options{PKI: pki})}
	p.SetDefaultEventuallyTimeout(25 * time.Second) // less than otherwise
	p.SetDefaultEventuallyPollingInterval(50 * time.Millisecond)
	p.Expect(p.primary.SQL.OpenWrites(ctx)).To(gomega.Succeed())
	p.primary.Exec(t, "CREATE DATABASE app", "CREATE TABLE app.t (id INT AUTO_INCREMENT PRIMARY KEY)")
	p.Expect(p.replica.Follow(ctx, p.primary.Source(pki.Issue(t, "cnmsql-replication")))).To(gomega.Succeed())
	p.Expect(p.primary.SQL.TuneSemiSync(ctx, time.Hour, true)).To(gomega.Succeed())
	p.Expect(p.primary.SQL.SetSemiSync(ctx, true, false, 1)).To(gomega.Succeed())
	return p
}

func (p pair) read(s *mysqltest.Server) *protocol.MySQL {
	m, err := s.SQL.Read(p.t.Context())
	p.Expect(err).NotTo(gomega.HaveOccurred())
	return m
}

func (p pair) logged() uint64 { return p.read(p.primary).Executed.Count() }

// strand starts commits, each in its own group, that the replica receives without semi-sync. It then reconnects the
// replica with semi-sync.
func (p pair) strand(groups int) <-chan error {
	ctx, db := p.t.Context(), p.primary.DB(p.t)
	p.Expect(p.replica.SQL.SetSemiSync(ctx, false, false, 0)).To(gomega.Succeed())
	p.Eventually(func() int { return p.read(p.primary).SemiSync.Clients }).Should(gomega.BeZero())
	result := make(chan error, groups)
	for range groups {
		want := p.logged() + 1
		go func() {
			_, err := db.ExecContext(ctx, "INSERT INTO app.t VALUES ()")
			result <- err
		}()
		p.Eventually(func() uint64 { return p.read(p.replica).Executed.Count() }).Should(gomega.Equal(want))
	}
	p.Expect(p.replica.SQL.SetSemiSync(ctx, false, true, 0)).To(gomega.Succeed())
	p.Eventually(func() int { return p.read(p.primary).SemiSync.Clients }).Should(gomega.Equal(1))
	return result
}

// run starts a AckRequester for the primary, with a report that never changes.
func (p pair) run() (stop func()) { return p.runWhile(func() bool { return true }) }

// runWhile is run with a replica that answers only while it is reachable.
func (p pair) runWhile(reachable func() bool) (stop func()) {
	now := protocol.Report{Role: protocol.Role{Name: role.Primary}, MySQL: p.read(p.primary)}
	ctx, cancel := context.WithCancel(p.t.Context())
	done := make(chan error, 1)
	requester := NewAckRequester(AckRequesterOptions{
		Server: p.primary.SQL, Report: func() protocol.Report { return now },
		Kill: func() { p.primary.Supervisor.Kill() }, Log: mysqltest.Log(p.t, "requester"),
		Peers: func(ctx context.Context) []protocol.Report {
			if !reachable() {
				return nil
			}
			m, _ := p.replica.SQL.Read(ctx) // nil is a replica that does not answer
			return []protocol.Report{{MySQL: m}}
		},
	})
	go func() { done <- requester.Run(ctx) }()
	return func() {
		cancel()
		p.Expect(<-done).To(gomega.Succeed())
	}
}

func TestACommitThatTheReplicaAlreadyHasIsAcknowledged(t *testing.T) {
	t.Parallel()
	p, ctx := newPair(t), t.Context()
	before, result := p.logged(), p.strand(1)
	p.Consistently(result, time.Second).ShouldNot(gomega.Receive(), "the server does not resolve the wait by itself")

	stop := p.run()
	p.Eventually(result).Should(gomega.Receive(gomega.Succeed()))
	p.Eventually(func() uint64 { return p.read(p.primary).SemiSync.Done }).Should(gomega.BeEquivalentTo(3))
	p.Expect(p.logged()).To(gomega.Equal(before+3), "the commit, the database and the table")

	p.Eventually(p.strand(1)).Should(gomega.Receive(gomega.Succeed()))
	p.Consistently(p.logged, 2*time.Second, 200*time.Millisecond).Should(gomega.Equal(before+5), "one request, and none while idle")
	unacknowledged := "SELECT VARIABLE_VALUE FROM information_schema.GLOBAL_STATUS WHERE VARIABLE_NAME = 'Rpl_semi_sync_master_no_tx'"
	p.Expect(p.primary.Query(t, unacknowledged)).To(gomega.Equal("0"), "commits without an acknowledgement")
	stop()

	// A request does not queue behind the lock that a step-down or a copy takes.
	lock, err := p.primary.Control(t).Conn(ctx)
	p.Expect(err).NotTo(gomega.HaveOccurred())
	defer lock.Close()
	p.Expect(lock.ExecContext(ctx, "FLUSH TABLES WITH READ LOCK")).Error().NotTo(gomega.HaveOccurred())
	p.Expect(mysql.RequestAck(ctx, p.primary.SQL)).To(gomega.MatchError(gomega.ContainSubstring("Error 1205")))
	p.Expect(lock.ExecContext(ctx, "UNLOCK TABLES")).Error().NotTo(gomega.HaveOccurred())

	p.Expect(p.primary.SQL.Demote(ctx, mysql.DemoteOptions{DrainAfter: 10 * time.Second})).To(gomega.Succeed())
	p.Expect(mysql.RequestAck(ctx, p.primary.SQL)).To(gomega.MatchError(mysql.ErrReadOnly))
	p.Expect(p.logged()).To(gomega.Equal(before + 5))
	p.Eventually(func() uint64 { return p.read(p.replica).Executed.Count() }).Should(gomega.Equal(before + 5))
}

func TestAPrimaryThatReachesNoReplicaWritesNoEarlyRequest(t *testing.T) {
	t.Parallel()
	p := newPair(t)
	result := p.strand(1)
	before := p.logged()
	var asked atomic.Int64
	var healed atomic.Bool
	defer p.runWhile(func() bool { asked.Add(1); return healed.Load() })()
	p.Eventually(asked.Load).Should(gomega.BeNumerically(">", 1))
	p.Expect(p.logged()).To(gomega.Equal(before))
	healed.Store(true)
	p.Eventually(result).Should(gomega.Receive(gomega.Succeed()))
}

// A step-down that starts before the request cannot finish cleanly, and has to kill the server.
func TestAStepDownDoesNotReleaseAStrandedCommit(t *testing.T) {
	mysqltest.Extended(t)
	t.Parallel()
	p := newPair(t)
	result := p.strand(1)
	p.Expect(p.primary.SQL.Demote(t.Context(), mysql.DemoteOptions{})).To(gomega.MatchError(mysql.ErrCommitsInFlight))
	p.Eventually(result).Should(gomega.Receive(gomega.HaveOccurred()))
}

func TestTwoStrandedGroupsFailInsteadOfWaitingForever(t *testing.T) {
	mysqltest.Extended(t)
	t.Parallel()
	p := newPair(t)
	result := p.strand(2)
	defer p.run()()
	for range 2 {
		p.Eventually(result).Should(gomega.Receive(gomega.HaveOccurred()))
	}
	p.Eventually(func() error { return p.primary.SQL.Ping(t.Context()) }).Should(gomega.Succeed())
	p.Expect(p.primary.Query(t, "SELECT COUNT(*) FROM app.t")).To(gomega.Equal("2"))
}

func TestOnlyAReplicaThatHasEverythingShowsADeadlock(t *testing.T) {
	for name, change := range map[string]func(primary, replica *protocol.Report){
		"":                func(_, _ *protocol.Report) {},
		"nothing waits":   func(p, _ *protocol.Report) { p.MySQL.SemiSync.Waiting = 0 },
		"no client":       func(p, _ *protocol.Report) { p.MySQL.SemiSync.Clients = 0 },
		"read-only":       func(p, _ *protocol.Report) { p.MySQL.ReadOnly, p.MySQL.SuperReadOnly = true, true },
		"behind":          func(_, r *protocol.Report) { r.MySQL.Executed = r.MySQL.Purged },
		"down":            func(_, r *protocol.Report) { r.MySQL = nil },
		"disconnected":    func(_, r *protocol.Report) { r.MySQL.Replication.Connected = false },
		"asynchronous":    func(_, r *protocol.Report) { r.MySQL.SemiSync.ReplicaActive = false },
		"another source":  func(_, r *protocol.Report) { r.MySQL.Replication.SourceUUID = "3" },
		"another Cluster": func(_, r *protocol.Report) { r.ClusterUID = "other" },
	} {
		position, err := gtid.ParseMariaDB("0-1-9")
		if err != nil {
			t.Fatal(err)
		}
		primary := protocol.Report{Role: protocol.Role{Name: role.Primary}, MySQL: &protocol.MySQL{
			ServerUUID: "1", Executed: position, SemiSync: protocol.SemiSync{Waiting: 1, Clients: 1},
		}}
		replica := protocol.Report{MySQL: &protocol.MySQL{
			Executed: position, SemiSync: protocol.SemiSync{ReplicaActive: true},
			Replication: &protocol.Replication{Connected: true, SourceUUID: "1"},
		}}
		change(&primary, &replica)
		if got := deadlocked(primary, []protocol.Report{primary, replica}); got != (name == "") {
			t.Errorf("%q: %t", name, got)
		}
	}
}
