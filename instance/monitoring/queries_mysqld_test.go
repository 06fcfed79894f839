package monitoring

import (
	"context"
	"crypto/x509"
	"sync/atomic"
	"testing"
	"time"

	"github.com/go-logr/logr"
	. "github.com/onsi/gomega"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/accounts/declared"
	"cnmsql.co/operator/instance/control/certs"
	"cnmsql.co/operator/instance/server/mysql"
	"cnmsql.co/operator/instance/testing/agenttest"
	"cnmsql.co/operator/instance/testing/mysqltest"
	"cnmsql.co/operator/internal/protocol"
	"cnmsql.co/operator/internal/testing/tier"
)

const (
	waitTimeout = 2 * time.Minute
	sessions    = "SELECT COUNT(*) FROM information_schema.processlist WHERE user = 'cnmsql_monitor'"
	// slow computes for hours. Unlike SLEEP, it does not notice that its client has left.
	slow = "SELECT SUM(CRC32(CONCAT(a.id, b.id, c.id, d.id))) AS v FROM numbers a, numbers b, numbers c, numbers d"
)

type fixture struct {
	*mysqltest.Server
	options QueryOptions
	state   atomic.Int32
}

func newFixture(t *testing.T) *fixture {
	t.Helper()
	f := &fixture{Server: mysqltest.Start(t, "primary", mysqltest.Options{})}
	NewWithT(t).Expect(f.SQL.OpenWrites(t.Context())).To(Succeed())
	f.Exec(t, "CREATE DATABASE my_ql", "CREATE DATABASE other", "CREATE TABLE other.t (id INT PRIMARY KEY)", "CREATE TABLE my_ql.numbers (id INT PRIMARY KEY)",
		"INSERT INTO my_ql.numbers WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < 900) SELECT i FROM n",
		"CREATE FUNCTION my_ql.wipe() RETURNS INT DETERMINISTIC BEGIN DELETE FROM my_ql.numbers; RETURN 1; END",
		"CREATE VIEW my_ql.wiping AS SELECT my_ql.wipe() AS v")
	f.state.Store(int32(Primary))
	state := func() QueryState { return QueryState(f.state.Load()) }
	accounts := declared.New(declared.Options{
		Server: f.SQL, ControlUser: mysqltest.Accounts.Control.User, Kill: func() {}, Log: logr.Discard(),
		Primary: func() (int64, bool) { return 1, state() == Primary },
	})
	f.options = QueryOptions{
		Dialect: f.SQL.Dialect(), Socket: f.Socket, State: state, EnsureAccount: accounts.EnsureInternal, Changed: func() {}, Log: logr.Discard(),
		ControlPassword: func() (string, error) { return "control", nil }, Interval: func() time.Duration { return time.Second },
	}
	return f
}

// client returns a client whose account may read the database my_ql.
func (f *fixture) client(t *testing.T) *client {
	t.Helper()
	NewWithT(t).Expect(f.options.EnsureAccount(t.Context(), account([]protocol.CustomQuery{{Database: "my_ql"}}, QueryPassword("control")))).To(Succeed())
	return &NewQueryRunner(f.options).client
}

func (f *fixture) executed(t *testing.T) string {
	t.Helper()
	m, err := f.SQL.Read(t.Context())
	NewWithT(t).Expect(err).NotTo(HaveOccurred())
	return m.Executed.String()
}

func TestCustomQueriesOnARealServer(t *testing.T) {
	tier.Slow(t)
	f := newFixture(t)
	t.Run("bad queries leave the others alone", f.badQueries)
	t.Run("the server refuses writes and other databases", f.refusals)
	t.Run("a query that is given up is killed", f.limits)
	t.Run("the previous password serves until the account is changed", f.rotation)
	t.Run("a password that replication has replaced is restored", f.restored)
	t.Run("the server refuses the metrics certificate", f.certificate)
	t.Run("the account goes with the last query", f.dropped)
	t.Run("a query does not delay a step-down", f.stepDown)
}

func (f *fixture) badQueries(t *testing.T) {
	g, r := NewWithT(t), NewQueryRunner(f.options)
	agenttest.Background(t, r.Run)
	count, onPrimary := gauge("count", "my_ql", "SELECT COUNT(*) AS v FROM numbers;"), gauge("primary", "performance_schema", "SELECT 2.5 AS v")
	onPrimary.Primary = true
	set := setOf(gauge("malformed", "", "SELECT FROM"), count, onPrimary, gauge("twice", "my_ql", "SELECT id AS v FROM numbers LIMIT 2"))
	set.Invalid = 3
	g.Expect(r.Replace(set)).To(Succeed())
	g.Eventually(r.Report, waitTimeout).Should(HaveField("Ran", true))
	g.Expect(r.Report().Failures).To(ConsistOf(
		And(HaveField("Query", "malformed"), HaveField("Error", HavePrefix("error 1064"))),
		And(HaveField("Query", "twice"), HaveField("Error", ContainSubstring("same labels")))))
	g.Expect(scrape(t, r)).To(ContainElements("cnmsql_custom_count_v 900", "cnmsql_custom_primary_v 2.5", "cnmsql_instance_custom_queries_invalid 3",
		`cnmsql_instance_custom_query_success{query="malformed"} 0`, `cnmsql_instance_custom_query_errors_total{query="count"} 0`))

	before := f.executed(t)
	g.Expect(f.options.EnsureAccount(t.Context(), account(set.Queries, QueryPassword("control")))).To(Succeed())
	g.Expect(f.executed(t)).To(Equal(before), "an account that matches causes no write")

	f.Exec(t, "INSERT INTO my_ql.numbers VALUES (901)")
	f.state.Store(int32(ReadOnly))
	defer f.state.Store(int32(Primary))
	g.Expect(scrape(t, r)).NotTo(ContainElement(HavePrefix("cnmsql_custom_primary")))
	g.Eventually(func() []string { return scrape(t, r) }, waitTimeout).Should(ContainElement("cnmsql_custom_count_v 901"))
}

// These statements skip the check of the first word.
func (f *fixture) refusals(t *testing.T) {
	g, c := NewWithT(t), f.client(t)
	before := f.executed(t)
	g.Expect(c.run(t.Context(), gauge("q", "my_ql", "SELECT COUNT(*) FROM numbers"))).Error().NotTo(HaveOccurred())
	for _, statement := range []string{
		"DELETE FROM numbers", "DROP TABLE numbers", "SELECT v FROM wiping", "SELECT 1; DELETE FROM numbers", "SELECT * FROM numbers FOR UPDATE",
		"LOCK TABLES numbers READ", "SET GLOBAL max_connections = 10", "SELECT 1 INTO OUTFILE 'x'",
		"SELECT COUNT(*) FROM other.t",
		"SELECT COUNT(*) FROM mysql.user", // as a pattern, my_ql would match mysql
	} {
		_, err := c.run(t.Context(), gauge("q", "my_ql", statement))
		g.Expect(err).To(MatchError(HavePrefix("Error ")), statement)
	}
	g.Expect(f.executed(t)).To(Equal(before))
}

func (f *fixture) limits(t *testing.T) {
	g, c := NewWithT(t), f.client(t)
	// Without the server's own limit, only the kill can end the statement.
	unlimited := *c.dialect
	unlimited.Metrics.CustomLimits, unlimited.Metrics.CustomReadOnly = "DO 0", "DO 0"
	c.dialect = &unlimited
	for statement, want := range map[string]string{
		slow: "takes longer than 5s",
		"SELECT a.id AS v FROM numbers a, numbers b, numbers c":  "more than 1000 rows",
		"SELECT REPEAT('x', 1000000) AS v FROM numbers LIMIT 20": "more than 4 MiB",
	} {
		_, err := c.run(t.Context(), gauge("q", "my_ql", statement))
		g.Expect(err).To(MatchError(ContainSubstring(want)), statement)
		g.Eventually(func() string { return f.Query(t, sessions) }, waitTimeout).Should(Equal("0"), statement)
	}
	r, err := f.client(t).run(t.Context(), gauge("q", "my_ql", "SELECT a.id AS v FROM numbers a, numbers b LIMIT 1000"))
	g.Expect(r.rows, err).To(HaveLen(maxRows))
}

func (f *fixture) rotation(t *testing.T) {
	g, c, q := NewWithT(t), f.client(t), gauge("q", "", "SELECT 1 AS v")
	g.Expect(c.run(t.Context(), q)).Error().NotTo(HaveOccurred())
	c.password = func() (string, error) { return QueryPassword("rotated"), nil }
	g.Expect(c.run(t.Context(), q)).Error().NotTo(HaveOccurred())
}

func (f *fixture) restored(t *testing.T) {
	g, o := NewWithT(t), f.options
	f.client(t)
	o.State = func() QueryState { return ReadOnly }
	o.ControlPassword = func() (string, error) { return "of the replica cluster", nil }
	o.RestorePassword = func(ctx context.Context, password string) error {
		return f.SQL.ChangeAccountsLocally(ctx, o.Dialect.Accounts.ResetOwner("cnmsql_monitor@localhost", password)...)
	}
	r, before := NewQueryRunner(o), f.executed(t)
	g.Expect(r.Replace(setOf(gauge("q", "", "SELECT 1 AS v")))).To(Succeed())
	g.Expect(r.step(t.Context())).To(BeTrue())
	g.Expect(scrape(t, r)).To(ContainElement("cnmsql_custom_q_v 1"))
	g.Expect(f.executed(t)).To(Equal(before))
}

func (f *fixture) dropped(t *testing.T) {
	g, r := NewWithT(t), NewQueryRunner(f.options)
	f.client(t)
	agenttest.Background(t, r.Run)
	g.Expect(r.Replace(setOf())).To(Succeed())
	g.Eventually(func() string { return f.Query(t, "SELECT COUNT(*) FROM mysql.user WHERE user = 'cnmsql_monitor'") }, waitTimeout).Should(Equal("0"))
}

func (f *fixture) certificate(t *testing.T) {
	g, subject := NewWithT(t), api.SubjectReplication // so that only the usage differs from what the account requires
	g.Expect(f.Replica(t, f.PKI.IssueFor(t, subject, x509.ExtKeyUsageClientAuth)).PingContext(t.Context())).To(Succeed())
	g.Expect(f.Replica(t, f.PKI.IssueFor(t, subject, certs.MetricsUsage)).PingContext(t.Context())).NotTo(Succeed())
}

func (f *fixture) stepDown(t *testing.T) {
	g, c := NewWithT(t), f.client(t)
	unlimited := *c.dialect
	unlimited.Metrics.CustomLimits = "DO 0" // only read-only
	c.dialect, c.timeout = &unlimited, time.Hour
	ended := make(chan error, 1)
	go func() {
		_, err := c.run(t.Context(), protocol.CustomQuery{Database: "my_ql", SQL: slow})
		ended <- err
	}()
	g.Eventually(func() string { return f.Query(t, sessions+" AND info LIKE 'SELECT SUM%'") }, waitTimeout).Should(Equal("1"))
	ctx, cancel := context.WithTimeout(t.Context(), waitTimeout)
	defer cancel()
	// With this DrainAfter, Demote returns only if the query does not keep the server from becoming read-only.
	g.Expect(f.SQL.Demote(ctx, mysql.DemoteOptions{DrainAfter: time.Hour})).To(Succeed())
	g.Eventually(ended, waitTimeout).Should(Receive(HaveOccurred()))
}
