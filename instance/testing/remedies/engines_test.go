package remedies

import (
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	. "github.com/onsi/gomega"

	"cnmsql.co/operator/instance/server/mysqld"
	"cnmsql.co/operator/instance/testing/mysqltest"
	"cnmsql.co/operator/internal/mysql/sqlconn"
)

// installer creates four permanent tables.
const installer = `CREATE TABLE search (id int PRIMARY KEY, body mediumtext, FULLTEXT (body)) ENGINE=MyISAM;
CREATE TABLE queue (id int, v int, PRIMARY KEY USING HASH (id)) engine = memory MAX_ROWS=25000;
INSERT INTO queue VALUES (1, 0), (2, 0);
CREATE TABLE cache (id int PRIMARY KEY) ENGINE=HEAP;
CREATE TEMPORARY TABLE scratch (id int) ENGINE=MEMORY;
CREATE TABLE altered (id int PRIMARY KEY);
ALTER TABLE altered ENGINE=MEMORY`

// install runs a script in a new database, up to its first error.
func install(t *testing.T, s *mysqltest.Server, database, script string) error {
	t.Helper()
	db := s.DB(t)
	defer db.Close()
	db.SetMaxOpenConns(1)
	for statement := range strings.SplitSeq("CREATE DATABASE "+database+"; USE "+database+";"+script, ";") {
		if _, err := db.ExecContext(t.Context(), statement); err != nil {
			return err
		}
	}
	return nil
}

// rewritten returns a script after the manual's command.
func rewritten(t *testing.T, script string) string {
	t.Helper()
	dir := t.TempDir()
	check(t, os.WriteFile(filepath.Join(dir, "schema.sql"), []byte(script), 0o600))
	command := advised(t, "applications.md", `(sed .* schema.sql > innodb.sql)`)
	mysqltest.Execute(t, mysqld.Command{Args: []string{"sh", "-c", `cd "$0" && ` + command, dir}})
	text, err := os.ReadFile(filepath.Join(dir, "innodb.sql"))
	check(t, err)
	return string(text)
}

func TestAnInstallerOfOtherEnginesGetsInnoDBOnEveryInstance(t *testing.T) {
	mysqltest.Extended(t)
	g, refusal := NewWithT(t), 3161
	if !mysqltest.IsMySQL(t) {
		refusal = 1290
	}
	mode := advised(t, "applications.md", mysqltest.Dialect(t).Name+" \\| `sql_mode: (.*)`")
	o := mysqltest.Options{PKI: mysqltest.NewPKI(t), Parameters: map[string]string{"sql_mode": mode}}
	// The replica has not got the parameter yet.
	primary, replica := startPrimary(t, o), mysqltest.Start(t, "replica", mysqltest.Options{PKI: o.PKI})
	usual := replica.Query(t, "SELECT @@global.sql_mode")
	g.Expect(usual).To(Equal(mode+",NO_ENGINE_SUBSTITUTION"), "the remedy must change no other mode")
	catchUp := func() {
		t.Helper()
		check(t, replica.Follow(t.Context(), primary.Source(o.PKI.Issue(t, "cnmsql-replication"))))
		want, err := primary.SQL.Read(t.Context())
		check(t, err)
		g.Eventually(func() bool {
			got, err := replica.SQL.Read(t.Context())
			check(t, err)
			g.Expect(got.Replication.SQLError).To(BeEmpty())
			return got.Executed.Equal(want.Executed)
		}, time.Minute).Should(BeTrue(), "the replica has the primary's transactions, and no others")
	}

	ownMode := "SET sql_mode = '" + usual + "';" + installer
	g.Expect(sqlconn.Errno(install(t, primary, "refused", ownMode))).To(BeEquivalentTo(refusal))
	check(t, install(t, primary, "substituted", installer))
	check(t, install(t, primary, "rewritten", rewritten(t, ownMode)))
	for i, stubborn := range []string{"ENGINE=MyISAM ROW_FORMAT=FIXED", "ENGINE=MEMORY SELECT 1 AS id"} {
		check(t, install(t, primary, "stubborn"+strconv.Itoa(i), rewritten(t, "CREATE TABLE t (id int PRIMARY KEY) "+stubborn)))
	}
	catchUp()
	for _, s := range []*mysqltest.Server{primary, replica} {
		for _, database := range []string{"substituted", "rewritten"} {
			engines := s.Query(t, "SELECT GROUP_CONCAT(engine ORDER BY table_name) FROM information_schema.tables WHERE table_schema = '"+database+"'")
			g.Expect(engines).To(Equal("InnoDB,InnoDB,InnoDB,InnoDB"), "%s on the %s", database, s.Name)
		}
	}

	check(t, replica.Supervisor.Stop(t.Context()))
	replica.Run(t)
	primary.Exec(t, "UPDATE substituted.queue SET v = 1", "UPDATE rewritten.queue SET v = 1")
	catchUp()
	g.Expect(replica.Query(t, "SELECT SUM(a.v + b.v) FROM substituted.queue a JOIN rewritten.queue b USING (id)")).To(Equal("4"))
}
