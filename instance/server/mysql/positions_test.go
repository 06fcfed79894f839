package mysql_test

import (
	"errors"
	"testing"

	"github.com/onsi/gomega"

	"cnmsql.co/operator/instance/server/mysql"
	"cnmsql.co/operator/instance/testing/mysqltest"
	"cnmsql.co/operator/internal/protocol"
)

// TestTwoServersWithGTIDPositions runs its parts in order on one pair. After each, b follows a.
func TestTwoServersWithGTIDPositions(t *testing.T) {
	mysqltest.OnlyMariaDB(t, "GTID positions")
	t.Parallel()
	p := newPair(t)
	for _, part := range []struct {
		name string
		test func(*testing.T, *pair)
	}{
		{"no step deletes a backlog", noStepDeletesABacklog},
		{"the source is unknown until it has answered", theSourceIsUnknownUntilItHasAnswered},
		{"a former primary resumes behind its own transactions", aFormerPrimaryResumesBehindItsOwnTransactions},
		{"semi-sync waits for exactly one replica", semiSyncWaitsForExactlyOne},
		{"a forked replica is distinguished from a purged one", aForkedReplicaIsSeen},
	} {
		if !t.Run(part.name, func(t *testing.T) { part.test(t, p) }) {
			return
		}
	}
}

func noStepDeletesABacklog(t *testing.T, p *pair) {
	g, ctx := gomega.NewWithT(t), t.Context()
	reader := connection(t, p.b.DB(t))
	must(t, <-later(reader, "LOCK TABLES app.t READ"))
	all := p.received(t)
	resume := p.a.Hang(t) // so that nothing is received again
	g.Expect(p.b.SQL.Follow(ctx, p.a.Source(p.client), all)).To(gomega.MatchError(mysql.ErrReceivedMore))
	must(t, p.b.SQL.StartReplica(ctx))
	must(t, p.b.SQL.SetSemiSync(ctx, false, false, 0)) // restarts the receiver
	g.Eventually(func() (bool, error) { return p.b.SQL.ApplierLocked(ctx) }).WithTimeout(waitTimeout).Should(gomega.BeTrue())
	must(t, p.b.SQL.KillClients(ctx))
	g.Eventually(func() bool { return read(t, p.b).Executed.Contains(all) }).WithTimeout(waitTimeout).Should(gomega.BeTrue())
	resume()

	p.b.Exec(t, "STOP SLAVE SQL_THREAD")
	all = p.received(t)
	must(t, p.b.SQL.SetSemiSync(ctx, false, true, 0))
	g.Expect(read(t, p.b).Replication.IORunning).To(gomega.BeFalse(), "starting it again would delete the relay log")
	g.Expect(p.b.SQL.StartReplica(ctx)).To(gomega.MatchError(mysql.ErrReceivedMore))
	g.Expect(p.b.SQL.Follow(ctx, p.a.Source(p.client), all)).To(gomega.MatchError(mysql.ErrReceivedMore))
	g.Expect(read(t, p.b).Unapplied().IsEmpty()).To(gomega.BeFalse())

	must(t, p.b.SQL.ResetReplicaAll(ctx))
	must(t, p.b.Follow(ctx, p.a.Source(p.client)))
	p.caughtUp(t, p.a, p.b)
}

func theSourceIsUnknownUntilItHasAnswered(t *testing.T, p *pair) {
	g, ctx := gomega.NewWithT(t), t.Context()
	unanswered := gomega.And(gomega.HaveField("SourceUUID", ""), gomega.HaveField("HeartbeatAgeMillis", int64(-1)), gomega.HaveField("Connected", false))
	state := func() *protocol.Replication { return read(t, p.b).Replication }
	must(t, p.b.Supervisor.Stop(ctx))
	p.b.Run(t)
	g.Expect(state()).To(unanswered, "after a restart")
	must(t, p.b.SQL.StartReplica(ctx))
	g.Eventually(state).WithTimeout(waitTimeout).Should(gomega.HaveField("SourceUUID", read(t, p.a).ServerUUID))

	resume := p.a.Hang(t)
	g.Eventually(func() int64 { return state().HeartbeatAgeMillis }).WithTimeout(waitTimeout).Should(gomega.BeNumerically(">", 2500))
	resume()
	g.Eventually(func() int64 { return state().HeartbeatAgeMillis }).WithTimeout(waitTimeout).Should(gomega.BeNumerically("<", 1000))

	other := p.a.Source(p.client)
	other.Port = silentPort(t)
	must(t, p.b.Follow(ctx, other))
	g.Expect(state()).To(unanswered, "after a change of source")
	must(t, p.b.Follow(ctx, p.a.Source(p.client)))
}

// b is promoted and demoted before its replication was reset, so it only starts replication again.
func aFormerPrimaryResumesBehindItsOwnTransactions(t *testing.T, p *pair) {
	g, ctx := gomega.NewWithT(t), t.Context()
	p.caughtUp(t, p.a, p.b)
	must(t, p.a.SQL.Demote(ctx, demoteNow))
	must(t, p.b.SQL.StopReplicaIO(ctx))
	must(t, p.b.SQL.SetSemiSync(ctx, false, false, 0))
	must(t, p.b.SQL.OpenWrites(ctx))
	// gtid_current_pos would omit the second, which has another author.
	p.b.Exec(t, "INSERT INTO app.t (v) VALUES (70)", "SET server_id = 7", "INSERT INTO app.t (v) VALUES (70)")
	must(t, p.a.Follow(ctx, p.b.Source(p.client)))
	p.caughtUp(t, p.b, p.a)

	must(t, p.b.SQL.Demote(ctx, demoteNow))
	must(t, p.a.SQL.ResetReplicaAll(ctx))
	must(t, p.a.SQL.OpenWrites(ctx))
	must(t, p.b.SQL.StartReplica(ctx))
	p.a.Exec(t, "INSERT INTO app.t (v) VALUES (70)")
	p.caughtUp(t, p.a, p.b)
	g.Expect(p.b.Query(t, "SELECT COUNT(*) FROM app.t WHERE v = 70")).To(gomega.Equal("3"))
	g.Expect(read(t, p.b).SemiSync.ReplicaEnabled).To(gomega.BeTrue(), "otherwise it would drop its own transactions")
}

func semiSyncWaitsForExactlyOne(t *testing.T, p *pair) {
	if err := p.a.SQL.SetSemiSync(t.Context(), true, false, 2); !errors.Is(err, errors.ErrUnsupported) {
		t.Errorf("two acknowledgements: %v", err)
	}
	if s := read(t, p.a).SemiSync; s.WaitFor != 1 || s.SourceEnabled || s.SourceMissing || s.ReplicaMissing {
		t.Errorf("%+v", s)
	}
}

func aForkedReplicaIsSeen(t *testing.T, p *pair) {
	g, ctx := gomega.NewWithT(t), t.Context()
	must(t, p.b.SQL.ResetReplicaAll(ctx))
	must(t, p.b.SQL.OpenWrites(ctx))
	p.b.Exec(t, "INSERT INTO app.t (v) VALUES (1)")
	must(t, p.b.SQL.Demote(ctx, demoteNow))
	for _, source := range []string{"is behind", "has the same number", "has passed the number"} {
		must(t, p.b.Follow(ctx, p.a.Source(p.client)))
		g.Eventually(func() bool { return read(t, p.b).Replication.Forked() }).WithTimeout(waitTimeout).Should(gomega.BeTrue(), "the source "+source)
		g.Expect(read(t, p.b).Replication.SourcePurged()).To(gomega.BeFalse())
		p.a.Exec(t, "INSERT INTO app.t (v) VALUES (2)")
	}
}

func TestAccountsThatCanWriteDespiteReadOnlyAreReported(t *testing.T) {
	mysqltest.OnlyMariaDB(t, "READ ONLY ADMIN")
	t.Parallel()
	g, s, ctx := gomega.NewWithT(t), mysqltest.Start(t, "a", mysqltest.Options{}), t.Context()
	run := func(statements ...string) {
		for _, statement := range statements {
			must(t, s.SQL.Execute(ctx, statement))
		}
		must(t, s.SQL.WaitReady(ctx)) // drops the cached list
	}
	bypassing := func() []string { return read(t, s).ReadOnlyBypassedBy }
	run("CREATE DATABASE app", "CREATE TABLE app.t (id INT)", "CREATE USER direct IDENTIFIED BY 'x', nested IDENTIFIED BY 'x', super IDENTIFIED BY 'x'",
		"GRANT INSERT ON app.* TO direct, nested, super", "GRANT SUPER ON *.* TO super", "GRANT READ_ONLY ADMIN ON *.* TO direct",
		"CREATE ROLE admin1, outer1, unused", "GRANT READ_ONLY ADMIN ON *.* TO admin1, unused", "GRANT admin1 TO outer1", "GRANT outer1 TO nested",
		"SET DEFAULT ROLE outer1 FOR nested")
	g.Eventually(bypassing).WithTimeout(waitTimeout).Should(gomega.Equal([]string{"direct@%", "nested@%"}))
	must(t, s.SQL.AdmitClients(ctx))
	for user, writes := range map[string]bool{"direct": true, "nested": true, "super": false} {
		_, err := s.Client(t, user, "x").ExecContext(ctx, "INSERT INTO app.t VALUES (1)")
		g.Expect(err == nil).To(gomega.Equal(writes), "%s: %v", user, err)
	}
	run("DROP USER direct, nested", "GRANT outer1 TO PUBLIC")
	g.Eventually(bypassing).WithTimeout(waitTimeout).Should(gomega.Equal([]string{"PUBLIC"}))
	run("REVOKE outer1 FROM PUBLIC")
	g.Eventually(bypassing).WithTimeout(waitTimeout).Should(gomega.BeEmpty())
}
