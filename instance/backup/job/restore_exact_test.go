package job_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	. "github.com/onsi/gomega"

	"cnmsql.co/operator/instance/testing/mysqltest"
	"cnmsql.co/operator/internal/protocol"
)

// replaceTask returns a task without a source that replaces a database of the server.
func (s *source) replaceTask(t *testing.T, database string) *protocol.RestoreJob {
	t.Helper()
	definer := "SET USER"
	if mysqltest.IsMySQL(t) {
		definer = "ALL"
	}
	s.session(t, "CREATE USER replacer IDENTIFIED BY 'secret'", "GRANT "+definer+" ON *.* TO replacer", "GRANT SELECT, REFERENCES, INSERT, UPDATE,"+
		" DELETE, CREATE, ALTER, DROP, CREATE VIEW, SHOW VIEW, TRIGGER, LOCK TABLES, EVENT ON *.* TO replacer")
	return &protocol.RestoreJob{
		ID: "01", Name: "default/undo", UID: "uid", Databases: []string{database}, Replace: true,
		Cluster: protocol.ClusterLogin{Instances: []string{s.Address()}, User: "replacer", Password: "secret", CA: string(read(t, s.PKI.CA))},
	}
}

func TestARecoveryReplaysAnExactRestore(t *testing.T) {
	mysqltest.Extended(t)
	g, s := NewWithT(t), newSource(t, protocol.Store{Directory: t.TempDir()}, nil)
	task := s.replaceTask(t, "app")
	s.backup(t, "base")
	s.session(t, "CREATE DATABASE app", "USE app", "CREATE TABLE orders (id int AUTO_INCREMENT PRIMARY KEY, total int)",
		"INSERT INTO orders (total) VALUES (10)", "CREATE VIEW totals AS SELECT total FROM orders",
		"CREATE EVENT nightly ON SCHEDULE EVERY 1 DAY STARTS '2037-01-01' DO SET @e = 1")
	before := s.Dump(t, "app")
	task.Exact, task.Source = true, s.request(protocol.Target{Kind: protocol.TargetGTID, GTIDs: executed(t, s.db)})
	migration := []string{
		"USE app", "CREATE TABLE refunds (o int PRIMARY KEY, FOREIGN KEY (o) REFERENCES orders (id))",
		"ALTER VIEW totals AS SELECT o FROM refunds", "UPDATE orders SET total = 0", "INSERT INTO orders (total) VALUES (5)",
	}
	s.session(t, migration...)
	s.archive(t)
	g.Expect(runJob(t.Context(), t, protocol.Job{Restore: task}).Failure).To(BeNil())
	g.Expect(s.Dump(t, "app")).To(BeComparableTo(before))

	s.session(t, append(migration, "DROP EVENT nightly")...)
	s.archive(t)
	to := newTarget(t, s.request(protocol.Target{Kind: protocol.TargetLatest}), nil)
	db, _ := to.recover(t, 0)
	g.Expect(value(t, db, "SELECT CONCAT_WS(' ', SUM(id), SUM(total), (SELECT COUNT(o) FROM app.totals)) FROM app.orders")).To(Equal("3 5 0"))
}

// TestBenchmarkExactRestore is "make bench-backup BENCH=ExactRestore". It times the whole Job. The migration has no
// foreign key, which only an exact restore could revert.
func TestBenchmarkExactRestore(t *testing.T) {
	const smallTables = 50
	b, size := newBench(t)
	b.load(t, size)
	for i := range smallTables {
		b.session(t, "USE bench", fmt.Sprintf("CREATE TABLE t%d (id serial, item int, FOREIGN KEY (item) REFERENCES items (id))", i),
			fmt.Sprintf("CREATE VIEW v%d AS SELECT id FROM t%[1]d", i))
	}
	task := b.replaceTask(t, "bench")
	b.backup(t, "base")
	task.Source = b.request(protocol.Target{Kind: protocol.TargetImmediate})
	took := map[bool][]float64{}
	for round, exact := range []bool{false, true, true, false, false, true} {
		for i := range smallTables / 5 {
			b.session(t, "USE bench", fmt.Sprintf("CREATE TABLE IF NOT EXISTS newer%d (id serial)", i),
				fmt.Sprintf("ALTER VIEW v%d AS SELECT item FROM t%[1]d", i))
		}
		task.ID, task.Exact = fmt.Sprintf("%016x", round), exact
		started := begin("restoring with exact: %t", exact)
		result := runJob(t.Context(), t, protocol.Job{Restore: task})
		took[exact] = append(took[exact], time.Since(started).Seconds())
		NewWithT(t).Expect(result.Failure).To(BeNil())
		b.session(t, "DROP DATABASE "+result.Restore.ReplacedIn, "FLUSH BINARY LOGS", "PURGE BINARY LOGS BEFORE NOW()")
	}
	slices.Sort(took[true])
	slices.Sort(took[false])
	b.row("exact restore", "s", took[true][1], took[false][1], "<= 1.2", "replace without exact; medians of three")
}
