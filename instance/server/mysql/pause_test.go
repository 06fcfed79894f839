package mysql_test

import (
	"testing"

	"github.com/onsi/gomega"

	"cnmsql.co/operator/instance/server/mysql"
	"cnmsql.co/operator/instance/server/mysqld"
	"cnmsql.co/operator/instance/testing/mysqltest"
	"cnmsql.co/operator/internal/protocol"
)

func TestFlushWritesCommitsThatTheServerDoesNotFlush(t *testing.T) {
	t.Parallel()
	g, s := gomega.NewWithT(t), mysqltest.Start(t, "a", mysqltest.Options{})
	must(t, s.SQL.OpenWrites(t.Context()))
	s.Exec(t, "SET GLOBAL innodb_flush_log_at_trx_commit = 0, GLOBAL innodb_flush_log_at_timeout = 3",
		"CREATE DATABASE d", "CREATE TABLE d.t (id int PRIMARY KEY)", "INSERT INTO d.t VALUES (1)")
	pause, err := mysql.PauseCommits(t.Context(), s.SQL)
	must(t, err)
	must(t, pause.Flush(t.Context()))
	s.Supervisor.Kill()
	_, err = s.Supervisor.Await(t.Context(), func(st mysqld.State) bool { return st.Restarts > 0 && st.Server == protocol.ServerRunning })
	must(t, err)
	g.Expect(s.Query(t, "SELECT COUNT(*) FROM d.t")).To(gomega.Equal("1"))
}
