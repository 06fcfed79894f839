package program_test

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/onsi/gomega"

	"cnmsql.co/operator/instance/provision"
	"cnmsql.co/operator/instance/server/mysqld"
	"cnmsql.co/operator/instance/server/program"
	"cnmsql.co/operator/instance/testing/mysqltest"
	"cnmsql.co/operator/internal/mysql/flavor"
)

// olderRootVariable names the root filesystem of an older MariaDB series, whose data the upgrade test then starts from.
const olderRootVariable = "CNMSQL_OLDER_MARIADB_ROOT"

func TestTheRecordedSeriesDecidesAboutAnUpgrade(t *testing.T) {
	const starts = "starts the server"
	version := flavor.Version{Major: 11, Minor: 8, Patch: 2}
	upgrader := program.Upgrader{Dialect: flavor.Server{Flavor: flavor.MariaDB}.Dialect(), Runner: program.Runner{Reaper: mysqltest.Reaper()}}
	for recorded, want := range map[string]string{
		"11.8 upgraded\n":  "",
		"10.11 upgraded\n": starts,
		"11.8 upgrading\n": starts,
		"12.0 upgrading\n": "spec.imageName: MariaDB 11.8.2 cannot downgrade data from 12.0: use 12.0 or newer",
		"garbage":          "cnmsql_version is damaged",
	} {
		g, dir := gomega.NewWithT(t), t.TempDir()
		g.Expect(os.WriteFile(filepath.Join(dir, "cnmsql_version"), []byte(recorded), 0o600)).To(gomega.Succeed())
		for range 2 { // a failed upgrade is repeated
			err := upgrader.Run(t.Context(), mysqld.Command{Args: []string{"/no/mariadbd"}}, dir, dir, version)
			switch want {
			case "":
				g.Expect(err).NotTo(gomega.HaveOccurred())
			case starts:
				g.Expect(err).To(gomega.MatchError(os.ErrNotExist), recorded)
			default:
				g.Expect(err).To(gomega.MatchError(gomega.ContainSubstring(want)))
			}
		}
	}
}

func TestAnUpgradeIsUnloggedAndGrantsNoReadOnlyAdmin(t *testing.T) {
	mysqltest.Extended(t)
	mysqltest.OnlyMariaDB(t, "mariadb-upgrade")
	g, v := gomega.NewWithT(t), mysqltest.Flavor(t).Version
	s := mysqltest.New(t, "a", mysqltest.Options{})
	current := s.Root
	if older := os.Getenv(olderRootVariable); older != "" {
		s.Root = older
	}
	for _, dir := range []string{s.Layout.Data, s.Layout.Binlog} {
		g.Expect(os.MkdirAll(dir, 0o750)).To(gomega.Succeed())
	}
	log := mysqltest.Log(t, "upgrade")
	plan := provision.Plan{Dialect: mysqltest.Dialect(t), Reaper: s.Reaper, Layout: s.Layout, Log: log}
	g.Expect(plan.Initialise(t.Context(), s.Command(), mysqltest.Accounts)).To(gomega.Succeed())
	s.Run(t)
	g.Expect(s.SQL.OpenWrites(t.Context())).To(gomega.Succeed())
	s.Exec(t, "CREATE DATABASE app", "CREATE TABLE app.t (id INT PRIMARY KEY)", "INSERT INTO app.t VALUES (7)", "CREATE VIEW app.v AS SELECT * FROM app.t",
		"CREATE USER dba", "GRANT SUPER ON *.* TO dba", "DROP TABLE mysql.help_relation")
	executed := s.Query(t, "SELECT @@gtid_binlog_pos")
	g.Expect(s.Supervisor.Stop(t.Context())).To(gomega.Succeed())

	s.Root = current
	upgrader := program.Upgrader{Dialect: mysqltest.Dialect(t), Runner: program.Runner{Reaper: s.Reaper, Program: mysqltest.Programs(t), Log: log}}
	g.Expect(upgrader.Run(t.Context(), s.Command(), s.Layout.Data, s.Dir, v)).To(gomega.Succeed())
	g.Expect(upgrader.Run(t.Context(), mysqld.Command{}, s.Layout.Data, s.Dir, v)).To(gomega.Succeed(), "the second start needs none")
	g.Expect(upgrader.Run(t.Context(), mysqld.Command{}, s.Layout.Data, s.Dir, flavor.Version{Major: 10, Minor: 6})).
		To(gomega.MatchError(gomega.ContainSubstring("cannot downgrade")))
	s.Run(t)
	g.Expect(s.Query(t, "SELECT @@gtid_binlog_pos")).To(gomega.Equal(executed))
	g.Expect(s.Query(t, "SELECT id FROM app.v")).To(gomega.Equal("7"))
	g.Expect(s.Query(t, "SELECT COUNT(*) FROM mysql.help_relation")).To(gomega.Equal("0"), "the upgrade creates missing system tables")
	g.Expect(s.Query(t, "SELECT GROUP_CONCAT(GRANTEE) FROM information_schema.USER_PRIVILEGES WHERE PRIVILEGE_TYPE = 'READ_ONLY ADMIN'")).
		To(gomega.Equal("'cnmsql_control'@'localhost'"))
}
