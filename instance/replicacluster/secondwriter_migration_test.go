package replicacluster_test

import (
	"cmp"
	"context"
	"database/sql"
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	. "github.com/onsi/gomega"

	"cnmsql.co/operator/instance/testing/mysqltest"
	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/mysql/gtid"
	"cnmsql.co/operator/internal/mysql/sqlconn"
	"cnmsql.co/operator/internal/protocol"
	"cnmsql.co/operator/internal/replicacluster/source"
	"cnmsql.co/operator/internal/testing/hostedtest"
)

const (
	// MariaDB's installation creates one for the host's name.
	dropRemoteRoot = "DELETE FROM mysql.user WHERE User = 'root' AND Host <> 'localhost'"
	insert         = "INSERT INTO app.t VALUES ()"
	heartbeat      = "UPDATE mysql.rds_heartbeat2 SET n = n + 1"
)

// oldServer is a hosted source with only read_only.
type oldServer struct {
	*WithT
	t       *testing.T
	d       *flavor.Dialect
	socket  string
	root    *sql.Conn
	db      *sql.DB
	cutover source.Cutover
	// bypass is the privilege that ignores read_only.
	bypass string
}

func execute(t *testing.T, c *sql.Conn, statements ...string) {
	t.Helper()
	for _, statement := range statements {
		if _, err := c.ExecContext(t.Context(), statement); err != nil {
			t.Fatalf("%s: %v", statement, err)
		}
	}
}

func (s *oldServer) exec(statements ...string) { execute(s.t, s.root, statements...) }

func (s *oldServer) login(user string) *sql.Conn {
	c, err := mysqltest.Connect(s.t, s.socket, user, "").Conn(s.t.Context())
	s.Expect(err).NotTo(HaveOccurred())
	s.t.Cleanup(func() { sqlconn.Discard(c) })
	return c
}

func (s *oldServer) read(confirmed source.Confirmed) protocol.SourceState {
	state, err := s.cutover.Read(s.t.Context(), s.db, source.Reader{
		Dialect: s.d, Confirmed: confirmed,
		Prepared: func(ctx context.Context, _ gtid.Set) (int, bool) {
			rows, err := sqlconn.Rows(ctx, s.root, "XA RECOVER")
			return len(rows), err == nil
		},
	})
	s.Expect(err).NotTo(HaveOccurred())
	return state
}

// waitsFor requires that exactly this name keeps the promotion waiting.
func (s *oldServer) waitsFor(name string) {
	s.t.Helper()
	s.Expect(s.read("").Obstacle).To(HaveField("Message", ContainSubstring(name)))
	s.Expect(s.read(source.Confirmed(name)).Obstacle).To(BeNil())
}

func (s *oldServer) proceeds() {
	s.t.Helper()
	s.Eventually(func() *protocol.SourceProblem { return s.read("").Obstacle }, 20*time.Second, "100ms").Should(BeNil())
}

// CNMSQL_SOURCE_ROOT selects another server, such as MySQL 5.7.
func TestACutoverProvesThatWritesHaveEnded(t *testing.T) {
	mysqltest.Extended(t)
	root := cmp.Or(os.Getenv("CNMSQL_SOURCE_ROOT"), mysqltest.Root(t))
	s := &oldServer{WithT: NewWithT(t), t: t, d: mysqltest.DialectAt(root), socket: mysqltest.StartPlain(t, root), bypass: "CONNECTION_ADMIN"}
	s.root = s.login("root")
	s.exec(dropRemoteRoot, "FLUSH PRIVILEGES")
	s.exec("CREATE DATABASE app", "CREATE TABLE app.t (id SERIAL)", "CREATE USER migration, app, rdsadmin@localhost",
		"GRANT SELECT, EVENT, REPLICATION SLAVE, REPLICATION CLIENT ON *.* TO migration", "GRANT ALL ON app.* TO app",
		"GRANT ALL ON *.* TO rdsadmin@localhost", "CREATE TABLE mysql.rds_heartbeat2 (n INT) ENGINE=InnoDB", "INSERT INTO mysql.rds_heartbeat2 VALUES (0)",
		"SET GLOBAL read_only = ON")
	var version string
	s.Expect(s.root.QueryRowContext(t.Context(), "SELECT VERSION()").Scan(&version)).To(Succeed())
	if s.d.IsMariaDB() {
		s.bypass = "READ_ONLY ADMIN"
		s.exec("GRANT SLAVE MONITOR, PROCESS ON *.* TO migration")
	} else if strings.HasPrefix(version, "5.") {
		s.bypass = "SUPER"
	}
	s.db = mysqltest.Connect(t, s.socket, "migration", "")
	s.db.SetMaxIdleConns(0)
	for _, part := range []struct {
		name string
		test func()
	}{
		{"sessions", s.sessions}, {"roles", s.roles}, {"proxies", s.proxies}, {"definers", s.definers}, {"prepared XA", s.preparedXA},
		{"missing privileges", s.missingPrivileges}, {"housekeeping", s.housekeeping}, {"later commits", s.laterCommits},
	} {
		t.Run(part.name, func(t *testing.T) {
			s.t, s.WithT = t, NewWithT(t)
			s.proceeds()
			part.test()
		})
	}
}

func TestACutoverSeesSessionsBesideAnAwkwardOneWithoutThePerformanceSchema(t *testing.T) {
	mysqltest.Extended(t)
	root := cmp.Or(os.Getenv("CNMSQL_SOURCE_ROOT"), mysqltest.Root(t))
	s := &oldServer{WithT: NewWithT(t), t: t, d: mysqltest.DialectAt(root), socket: mysqltest.StartPlain(t, root, "--performance-schema=OFF"), bypass: "SUPER"}
	s.root = s.login("root")
	s.exec(dropRemoteRoot, "FLUSH PRIVILEGES", "CREATE DATABASE app", "CREATE TABLE app.t (id SERIAL)", "CREATE USER migration, app, rdsadmin@localhost",
		"GRANT SELECT, EVENT, PROCESS, REPLICATION SLAVE, REPLICATION CLIENT ON *.* TO migration",
		"GRANT ALL ON *.* TO rdsadmin@localhost", "CREATE TABLE mysql.rds_heartbeat2 (n INT) ENGINE=InnoDB", "SET GLOBAL read_only = ON")
	if s.d.IsMariaDB() {
		s.bypass = "READ_ONLY ADMIN"
		s.exec("GRANT SLAVE MONITOR ON *.* TO migration")
	}
	s.db = mysqltest.Connect(t, s.socket, "migration", "")
	mysqltest.KeepAwkward(t, mysqltest.Connect(t, s.socket, "app", ""))
	s.proceeds()
	s.sessions()
}

func (s *oldServer) sessions() {
	privilege := strings.Replace(s.bypass, "CONNECTION_ADMIN", "SUPER", 1) + ", INSERT ON *.*"
	for _, end := range []string{"ALTER USER admin ACCOUNT LOCK", "REVOKE " + privilege + " FROM admin", "DROP USER admin"} {
		s.exec("CREATE USER admin", "GRANT "+privilege+" TO admin")
		s.waitsFor("admin@%")
		client := s.login("admin")
		s.exec(end)
		execute(s.t, client, insert)
		s.waitsFor("admin@%")
		sqlconn.Discard(client)
		s.proceeds()
		s.exec("DROP USER IF EXISTS admin")
	}
}

func (s *oldServer) roles() {
	if s.bypass == "SUPER" {
		s.t.Skip("the server has no roles")
	}
	s.exec("CREATE ROLE near, far", "GRANT "+s.bypass+" ON *.* TO far", "GRANT far TO near")
	s.proceeds()
	s.exec("GRANT near TO app")
	execute(s.t, s.login("app"), "SET ROLE near", insert)
	s.waitsFor("app@%")
	grant, revoke := "SET GLOBAL mandatory_roles = 'other, `near`@`%`'", "SET GLOBAL mandatory_roles = ''"
	if s.d.IsMariaDB() {
		grant, revoke = "GRANT near TO PUBLIC", "REVOKE near FROM PUBLIC"
	}
	s.exec("REVOKE near FROM app", grant)
	s.waitsFor("app@%, migration@%")
	s.exec(revoke, "DROP ROLE near, far")
}

func (s *oldServer) proxies() {
	s.exec("CREATE USER admin ACCOUNT LOCK", "GRANT "+s.bypass+" ON *.* TO admin", "GRANT PROXY ON admin TO app")
	s.waitsFor("app@%")
	s.exec("REVOKE PROXY ON admin FROM app", "DROP USER admin")
}

func (s *oldServer) definers() {
	s.exec("CREATE PROCEDURE app.save() "+insert, "CREATE PROCEDURE app.invoked() SQL SECURITY INVOKER "+insert, "CREATE DEFINER = app PROCEDURE app.own() "+insert)
	execute(s.t, s.login("app"), "CALL app.save()")
	s.waitsFor("app.save")
	s.exec("DROP PROCEDURE app.save", "SET GLOBAL event_scheduler = ON", "CREATE EVENT app.daily ON SCHEDULE AT NOW() + INTERVAL 1 DAY DO "+insert)
	s.waitsFor("app.daily")
	s.exec("SET GLOBAL event_scheduler = OFF")
}

func (s *oldServer) preparedXA() {
	client := s.login("root")
	execute(s.t, client, "XA START 'x'", insert, "XA END 'x'", "XA PREPARE 'x'")
	s.Expect(s.read("*").Obstacle).NotTo(BeNil())
	execute(s.t, client, "XA COMMIT 'x'")
}

func (s *oldServer) missingPrivileges() {
	s.exec("REVOKE SELECT ON *.* FROM migration")
	s.waitsFor("*")
	if s.d.IsMariaDB() {
		s.exec("GRANT SELECT ON *.* TO migration", "REVOKE PROCESS ON *.* FROM migration", "CREATE USER admin ACCOUNT LOCK", "GRANT ALL ON *.* TO admin")
		s.waitsFor("admin@%")
	} else {
		s.exec("SET GLOBAL super_read_only = ON")
		s.proceeds()
		s.exec("SET GLOBAL super_read_only = OFF")
	}
	s.exec("GRANT SELECT, PROCESS ON *.* TO migration")
}

func (s *oldServer) providerWrites() {
	execute(s.t, s.login("rdsadmin"), heartbeat, "FLUSH BINARY LOGS", "FLUSH PRIVILEGES", "ALTER USER rdsadmin@localhost IDENTIFIED BY ''",
		"SET binlog_format = 'STATEMENT'", heartbeat, "USE mysql", "UPDATE rds_heartbeat2 SET n = 0")
}

func (s *oldServer) housekeeping() {
	s.exec(insert)
	final := s.read("").Executed
	s.providerWrites()
	s.Expect(s.read("").Settled).To(HaveValue(Equal(final)))
	s.exec(insert, heartbeat)
	s.Expect(s.read("").Settled).To(BeNil())
}

func (s *oldServer) laterCommits() {
	for _, commit := range [][]string{
		{insert},
		{"BEGIN", heartbeat, insert, "COMMIT"},
		{"CREATE TABLE app.late (id INT)"},
		{"ALTER USER app IDENTIFIED BY ''"},
		{"SET binlog_format = 'STATEMENT'", "USE mysql", insert},
	} {
		h, running := source.History{Executed: s.read("").Executed, ServerIDs: []uint32{501}}, &source.Watch{}
		change := func(w *source.Watch) string {
			seen, err := w.Read(s.t.Context(), s.db, source.Reader{Dialect: s.d}, func(context.Context) (source.History, error) { return h, nil })
			s.Expect(err).NotTo(HaveOccurred())
			return seen.Change
		}
		s.Expect(change(running)).To(BeEmpty())
		s.replicateBack(&h)
		s.providerWrites()
		s.Expect([]string{change(running), change(&source.Watch{})}).To(HaveEach(BeEmpty()))
		execute(s.t, s.login("root"), commit...)
		s.providerWrites()
		s.replicateBack(&h)
		s.Expect([]string{change(running), change(running), change(&source.Watch{})}).NotTo(ContainElement(""), "%s", commit)
	}
}

// replicateBack logs a transaction of the promoted Cluster.
func (s *oldServer) replicateBack(h *source.History) {
	if s.d.IsMariaDB() {
		execute(s.t, s.login("root"), "SET server_id = 501", insert)
		return
	}
	id, err := gtid.Parse(fmt.Sprint("aaaaaaaa-aaaa-aaaa-aaaa-aaaaaaaaaaaa:", h.Executed.Count()))
	s.Expect(err).NotTo(HaveOccurred())
	execute(s.t, s.login("root"), "SET gtid_next = '"+id.String()+"'", insert)
	h.Executed = h.Executed.Union(id)
}

func TestOnlyTheCustomerDelaysTheCutoverOfAHostedService(t *testing.T) {
	mysqltest.Extended(t)
	for _, f := range hostedtest.All() {
		if f.Flavor != mysqltest.Dialect(t).Flavor {
			continue
		}
		t.Run(f.Name, func(t *testing.T) {
			s := &oldServer{WithT: NewWithT(t), t: t, d: mysqltest.Dialect(t), socket: mysqltest.StartPlain(t, mysqltest.Root(t))}
			s.root, s.db = s.login("root"), mysqltest.Connect(t, s.socket, "root", "")
			s.exec(dropRemoteRoot, "FLUSH PRIVILEGES", "CREATE DATABASE app", "CREATE TABLE app.t (id SERIAL)", "SET GLOBAL read_only = ON")
			s.waitsFor("root@localhost")
			s.cutover = source.Cutover{}
			s.exec(append(f.Setup, f.User("admin", "")...)...)
			if _, err := s.login("admin").ExecContext(t.Context(), insert); err == nil {
				s.waitsFor("admin@%")
			} else {
				s.proceeds()
			}
			s.exec(f.Background...)
			s.Expect(s.read("admin@*").Settled).NotTo(BeNil())
		})
	}
}
