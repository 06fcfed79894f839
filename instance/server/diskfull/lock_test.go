package diskfull

import (
	"database/sql"
	"testing"

	"github.com/go-logr/logr/testr"
	. "github.com/onsi/gomega"

	"cnmsql.co/operator/instance/server/mysql"
	"cnmsql.co/operator/instance/testing/mysqltest"
)

func TestTheLockLetsOnlyStatementsPassThatFreeSpace(t *testing.T) {
	const within = "30s"
	g, s := NewWithT(t), mysqltest.Start(t, "alone", mysqltest.Options{})
	g.Expect(s.SQL.OpenWrites(t.Context())).To(Succeed())
	s.Exec(t, "CREATE DATABASE app", "CREATE TABLE app.kept (id SERIAL)", "CREATE DATABASE old", "CREATE TABLE old.u (id SERIAL)",
		"CREATE TABLE old.t (id SERIAL) PARTITION BY RANGE (id) (PARTITION a VALUES LESS THAN (9), PARTITION b VALUES LESS THAN MAXVALUE)",
		"CREATE USER client@'%' IDENTIFIED BY 'x'", "GRANT ALL ON app.* TO client@'%'", "GRANT ALL ON old.* TO client@'%'")
	l := &Lock{Open: func() *sql.DB { return mysql.OpenPool(s.SQL) }, Dialect: s.SQL.Dialect()}
	defer l.end()
	lock := func() {
		l.begin(t.Context(), testr.New(t))
		g.Eventually(l.held.Load, within).Should(BeTrue())
	}
	send := func(statement string) chan error {
		db, done := s.Client(t, "client", "x"), make(chan error, 1)
		go func() { _, err := db.ExecContext(t.Context(), statement); done <- err }()
		return done
	}
	waits := func(statement string) chan error {
		done := send(statement)
		g.Eventually(func() string {
			return s.Query(t, "SELECT COUNT(*) FROM information_schema.processlist WHERE STATE LIKE 'Waiting for % lock' AND INFO = '"+statement+"'")
		}, within).Should(Equal("1"))
		return done
	}
	const insert = "INSERT INTO app.kept VALUES ()"
	for _, statement := range []string{"ALTER TABLE old.t DROP PARTITION a", "TRUNCATE old.t", "DROP TABLE old.u", "DROP DATABASE old"} {
		lock()
		other, same := waits(insert), waits("INSERT INTO old.t VALUES ()")
		g.Eventually(send(statement), within).Should(Receive(Succeed()), statement)
		g.Eventually(other, within).Should(Receive(HaveOccurred()))
		g.Eventually(same, within).Should(Receive(HaveOccurred()))
	}
	lock()
	g.Expect(s.Query(t, "SELECT COUNT(*) FROM app.kept")).To(Equal("0"))
	write := waits(insert)
	l.end()
	g.Eventually(write, within).Should(Receive(Succeed()), "a waiting write continues once there is space")

	lock()
	write = waits("CREATE TABLE app.late (id SERIAL)")
	g.Expect(s.SQL.SetReadOnly(t.Context())).To(Succeed())
	l.end()
	g.Eventually(write, within).Should(Receive(HaveOccurred()), "no waiting write continues on a read-only server")
	g.Expect(s.Query(t, "SELECT COUNT(*) FROM information_schema.tables WHERE table_name = 'late'")).To(Equal("0"))
}
