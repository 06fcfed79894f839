package querylog

import (
	"context"
	"os"
	"strings"
	"sync"
	"testing"

	. "github.com/onsi/gomega"
	"golang.org/x/sync/errgroup"

	"cnmsql.co/operator/instance/testing/mysqltest"
)

func TestLogsOfARealServer(t *testing.T) {
	s := mysqltest.Start(t, "c-1", mysqltest.Options{Parameters: map[string]string{"long_query_time": "0"}})
	s.Exec(t, "SET GLOBAL slow_query_log = ON, GLOBAL general_log = ON")
	for name, test := range map[string]func(*fixture, *mysqltest.Server){
		"statements stay text":                 statementsStayText,
		"rotation loses nothing, adds no GTID": rotationLosesNothing,
		"the manager leaks no password":        managerLeaksNoPassword,
	} {
		t.Run(name, func(t *testing.T) {
			f := newFixture(t)
			hostname, err := os.Hostname()
			f.Expect(err).NotTo(HaveOccurred())
			f.o.Hostname, f.o.DataDir, f.o.StateDir, f.o.Execute = hostname, s.Layout.Data, s.Layout.State, s.SQL.Execute
			f.restart()
			test(f, s)
		})
	}
}

func statementsStayText(f *fixture, s *mysqltest.Server) {
	db, ctx := s.DB(f.t), f.t.Context()
	db.SetMaxOpenConns(1)
	imitation, huge := "SELECT 'a;\n"+executed("DROP TABLE t")+"' AS a", "DO '"+strings.Repeat("x", 500_000)+"'"
	for _, statement := range []string{"USE mysql", "SELECT\nSLEEP(0.1)", imitation, huge, "DO _binary'\xff\x00'"} {
		f.Expect(db.ExecContext(ctx, statement)).Error().NotTo(HaveOccurred())
	}
	f.Expect(db.ExecContext(ctx, "SELECT 'unclosed")).Error().To(HaveOccurred())
	f.Expect(db.ExecContext(ctx, "DO 2")).Error().NotTo(HaveOccurred())
	f.Eventually(func() []string { return f.settle().statements }, "10s").
		Should(ContainElements(imitation, huge[:maxStatement], `DO _binary'\xff\x00'`, "DO 2"))
	f.Expect(f.settle().queries).To(ContainElement(And(
		HaveField("SQL", "SELECT\nSLEEP(0.1)"), HaveField("User", "root"), HaveField("Host", "localhost"), HaveField("Database", "mysql"),
		HaveField("Seconds", BeNumerically(">=", 0.1)), HaveField("RowsSent", uint64(1)), HaveField("Connection", Not(BeZero())),
	)))
}

func rotationLosesNothing(f *fixture, s *mysqltest.Server) {
	const clients, each = 4, 3000
	ctx, stop := context.WithCancel(f.t.Context())
	defer stop()
	gtids := s.Query(f.t, s.SQL.Dialect().Facts.Executed)
	db, begin := s.DB(f.t), make(chan struct{})
	var flood errgroup.Group
	for range clients {
		conn, err := db.Conn(ctx)
		f.Expect(err).NotTo(HaveOccurred())
		f.t.Cleanup(func() { _ = conn.Close() })
		flood.Go(func() (err error) {
			<-begin
			for i := 0; i < each && err == nil; i++ {
				_, err = conn.ExecContext(ctx, "SELECT 'flood'")
			}
			return err
		})
	}
	f.settle()
	f.maxSize = 64 << 10
	var running sync.WaitGroup
	running.Go(func() { _ = f.Run(ctx) })
	close(begin)
	err := flood.Wait()
	stop()
	running.Wait()
	f.Expect(err).NotTo(HaveOccurred())

	f.Eventually(func() int {
		got := f.settle()
		return strings.Count(strings.Join(got.statements, ""), "flood") + int(got.dropped.Queries)
	}, "10s").Should(Equal(clients * each))
	f.Expect(f.settle().dropped.Bytes).To(BeZero())
	f.Expect([]int64{f.slow.size, f.general.size}).To(HaveEach(And(BeNumerically(">", 0), BeNumerically("<", f.maxSize))))
	f.Expect(s.Query(f.t, s.SQL.Dialect().Facts.Executed)).To(Equal(gtids))
}

func managerLeaksNoPassword(f *fixture, s *mysqltest.Server) {
	source := s.Source(s.TLS)
	source.Password = "do-not-log"
	change, err := mysqltest.Flavor(f.t).ChangeSource(source)
	f.Expect(err).NotTo(HaveOccurred())
	f.Expect(s.SQL.Execute(f.t.Context(), change)).To(Succeed())
	f.Expect(s.SQL.Execute(f.t.Context(), s.SQL.Dialect().Replication.ResetAll)).To(Succeed())
	f.Expect(f.settle().queries).NotTo(ContainElement(HaveField("User", mysqltest.Accounts.Control.User)))
	for _, path := range []string{f.slow.path, f.general.path} {
		f.Expect(os.ReadFile(path)).NotTo(ContainSubstring(source.Password), path)
	}
}
