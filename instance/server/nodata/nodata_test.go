package nodata

import (
	"bytes"
	"context"
	"io"
	"testing"
	"time"

	"github.com/onsi/gomega"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/replication/errant"
	"cnmsql.co/operator/instance/testing/mysqltest"
	"cnmsql.co/operator/internal/mysql/gtid"
	"cnmsql.co/operator/internal/protocol"
)

func TestOnlyListedStatementsHaveNoData(t *testing.T) {
	for statement, want := range map[string]bool{
		"FLUSH STATUS":                            true,
		"/* ApplicationName=x */ flush\ntables":   true,
		"-- nightly\nOPTIMIZE TABLE`t`":           true,
		"/** a */ FLUSH /*!40101 LOCAL */ LOGS":   true,
		"ANALYZE TABLE t":                         true,
		"COMMIT":                                  true,
		"":                                        false,
		"ANALYZE UPDATE t SET a = 1":              false,
		"REPAIR TABLE t":                          false,
		"DROP TABLE flush":                        false,
		"/* FLUSH */ DROP TABLE t":                false,
		"/* a */ DROP TABLE /* b */ flush":        false,
		"/**/ DROP TABLE /* b */ flush":           false,
		"/*!40000 DROP TABLE */ flush":            false,
		"/*M! DROP TABLE */ flush":                false,
		"/*!999999 FLUSH */ DROP TABLE t":         false,
		"BEGIN NOT ATOMIC DELETE FROM t; END":     false,
		"# FLUSH\nDROP TABLE t":                   false,
		"CREATE PROCEDURE p() BEGIN\nFLUSH LOGS;": false,
	} {
		if got := harmless(statement); got != want {
			t.Errorf("%q: %t", statement, got)
		}
	}
}

// server is a real server with a Finder.
type server struct {
	*mysqltest.Server
	*gomega.WithT

	t      *testing.T
	finder *Finder
}

func start(t *testing.T, name string) server {
	t.Helper()
	mysqltest.Extended(t)
	s := mysqltest.Start(t, name, mysqltest.Options{})
	return server{s, gomega.NewWithT(t), t, &Finder{Dir: s.Layout.Binlog}}
}

// read returns the state once the search has ended.
func (s server) read() *protocol.MySQL {
	_, err := s.finder.Read(s.t.Context(), s.SQL.Read)
	s.Expect(err).NotTo(gomega.HaveOccurred())
	s.Eventually(func() bool {
		s.finder.mu.Lock()
		defer s.finder.mu.Unlock()
		return s.finder.last == nil || s.finder.last.complete
	}, time.Minute).Should(gomega.BeTrue())
	m, err := s.finder.Read(s.t.Context(), s.SQL.Read)
	s.Expect(err).NotTo(gomega.HaveOccurred())
	return m
}

// write leaves the server read-only.
func (s server) write(statements ...string) {
	s.Expect(s.SQL.OpenWrites(s.t.Context())).To(gomega.Succeed())
	s.Exec(s.t, statements...)
	s.Expect(s.SQL.Execute(s.t.Context(), s.SQL.Dialect().Writes.Close)).To(gomega.Succeed())
}

func TestWhatAReadOnlyServerLogsHasNoData(t *testing.T) {
	s := start(t, "replica")
	s.write("CREATE DATABASE d", "CREATE TABLE d.t (id INT PRIMARY KEY, b LONGBLOB)", "INSERT INTO d.t VALUES (1, REPEAT('!', 300000))")
	before, db := s.read().Executed, s.DB(t)
	for _, statement := range []string{
		"FLUSH STATUS", "/* tool */ FLUSH PRIVILEGES", "FLUSH TABLES", "FLUSH TABLES d.t", "FLUSH LOGS", "FLUSH ENGINE LOGS", "FLUSH SLOW LOGS",
		"FLUSH ERROR LOGS", "FLUSH RELAY LOGS", "FLUSH USER_RESOURCES", "FLUSH OPTIMIZER_COSTS", "FLUSH HOSTS", "FLUSH SSL", "FLUSH QUERY CACHE",
		"ANALYZE TABLE d.t", "ANALYZE TABLE d.t UPDATE HISTOGRAM ON b", "OPTIMIZE TABLE d.t", "CHECK TABLE d.t",
		"CREATE TEMPORARY TABLE d.x (a INT)", "DROP TEMPORARY TABLE IF EXISTS d.x", "ALTER INSTANCE RELOAD TLS",
		"TRUNCATE performance_schema.events_statements_summary_by_digest", "TRUNCATE mysql.slow_log",
	} {
		_, err := db.ExecContext(t.Context(), statement) // Each flavor refuses some.
		m := s.read()
		t.Log(statement, m.Executed, err)
		if mysqltest.IsMySQL(t) {
			s.Expect(m.Executed.Minus(m.WithoutData).String()).To(gomega.Equal(before.String()), statement)
			continue
		}
		m.Replicated = before
		s.Eventually(func() gtid.Set {
			position, _ := s.finder.PositionBefore(t.Context(), m)
			return position
		}, 10*time.Second).Should(gomega.Equal(before), statement)
	}
}

func TestAWriteAndAPurgedOrReusedGTIDStayErrant(t *testing.T) {
	mysqltest.OnlyMySQL(t, "GTID sets")
	s := start(t, "replica")
	s.Exec(t, "FLUSH STATUS")
	s.write("SET gtid_next = 'aaaaaaaa-aaaa-aaaa-aaaa-aaaaaaaaaaaa:1'", "FLUSH STATUS", "SET gtid_next = AUTOMATIC")
	flushed := s.read().WithoutData
	s.Expect(flushed.Count()).To(gomega.BeEquivalentTo(1))
	s.write("CREATE DATABASE d")
	s.Expect(s.read().WithoutData).To(gomega.Equal(flushed))
	s.Exec(t, "FLUSH BINARY LOGS", "PURGE BINARY LOGS BEFORE NOW() + INTERVAL 1 DAY")
	s.Expect(s.read().WithoutData.String()).To(gomega.BeEmpty())
	s.write(mysqltest.Flavor(t).ResetBinaryLogs, "CREATE DATABASE e")
	s.Expect(s.read().WithoutData.String()).To(gomega.BeEmpty())
}

type servers map[string]server

func (all servers) Ask(_ context.Context, names []string) (reports []protocol.Report) {
	for _, name := range names {
		reports = append(reports, protocol.Report{Instance: name, MySQL: all[name].read()})
	}
	return reports
}

func (all servers) Errant(ctx context.Context, name string, want gtid.Set) (io.ReadCloser, error) {
	var file bytes.Buffer
	return io.NopCloser(&file), errant.Logs{Dir: func() string { return all[name].Layout.Binlog }}.Export(ctx, want, &file)
}

func TestThePrimaryCommitsOnlyGTIDsThatHaveDataNowhere(t *testing.T) {
	mysqltest.OnlyMySQL(t, "empty transactions")
	primary, flushed, other := start(t, "primary"), start(t, "flushed"), start(t, "other")
	flushed.Exec(t, "FLUSH STATUS")
	reused := flushed.read().WithoutData
	other.write("SET gtid_next = '"+reused.String()+"'", "CREATE DATABASE d", "SET gtid_next = AUTOMATIC")
	flushed.Exec(t, "FLUSH STATUS")
	all := flushed.read().WithoutData
	c := &api.Cluster{Status: api.ClusterStatus{
		CurrentPrimary: "primary", InstanceNames: []string{"flushed", "other"}, GTIDsWithoutData: map[string]string{"flushed": all.String()},
	}}
	r := Reconciler{
		Instance: "primary", Cluster: func() *api.Cluster { return c }, Read: primary.SQL.Read,
		Peers: servers{"primary": primary, "flushed": flushed, "other": other},
		Commit: func(ctx context.Context, id gtid.Set, at time.Time) error {
			return primary.SQL.CommitEmpty(ctx, id, at)
		},
	}
	g := gomega.NewWithT(t)
	committed := func() string {
		g.Expect(r.reconcile(t.Context())).To(gomega.Succeed())
		return primary.read().Executed.Intersect(all).String()
	}
	g.Expect(committed()).To(gomega.BeEmpty(), "read-only")
	g.Expect(primary.SQL.OpenWrites(t.Context())).To(gomega.Succeed())
	want := all.Minus(reused)
	g.Expect(committed()).To(gomega.Equal(want.String()))
	c.Status.InstanceNames, c.Status.GTIDExecutedByInstance = []string{"flushed"}, map[string]string{"other": reused.String()}
	g.Expect(committed()).To(gomega.Equal(want.String()), "the other holder is unreachable")

	original, err := r.fetch(t.Context(), "flushed", want)
	g.Expect(err).NotTo(gomega.HaveOccurred())
	g.Expect(r.fetch(t.Context(), "primary", want)).To(gomega.ConsistOf(gomega.HaveField("Commit", original[0].Commit)))
}

func TestAWriteInAnotherDomainEndsAnEarlierResult(t *testing.T) {
	var f Finder
	flush, _ := gtid.ParseAny("0-2-5")
	withWrite, _ := gtid.ParseAny("0-2-5,1-2-1")
	found := f.await(t.Context(), &job{own: flush}, func(_ context.Context, want gtid.Set, add func(gtid.Set)) error {
		add(want)
		return nil
	})
	hasData := func(context.Context, gtid.Set, func(gtid.Set)) error { return nil }
	if still := f.await(t.Context(), &job{own: withWrite}, hasData); still != nil {
		t.Errorf("%v is still reported as %v", found, still)
	}
}
