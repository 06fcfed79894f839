package provision_test

import (
	"cmp"
	"context"
	"crypto/rand"
	"database/sql"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/onsi/gomega"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/provision"
	"cnmsql.co/operator/instance/storage/volume"
	"cnmsql.co/operator/instance/testing/mysqltest"
	"cnmsql.co/operator/internal/protocol"
	"cnmsql.co/operator/internal/replicacluster/source"
)

// sourceRootVariable names the root filesystem of the plain source, such as an older series. Default: the Cluster's.
const sourceRootVariable = "CNMSQL_SOURCE_ROOT"

// plainServer is a server with its flavor's default settings, outside any Cluster.
type plainServer struct {
	// access is that of the account migration, which has no privileges at first.
	access protocol.SourceAccess
	ca     string
	admin  *sql.DB
}

func startPlainServer(t *testing.T) *plainServer {
	t.Helper()
	g, pki, dir := gomega.NewWithT(t), mysqltest.NewPKI(t), t.TempDir()
	listener, err := (&net.ListenConfig{}).Listen(t.Context(), "tcp", "127.0.0.1:0")
	g.Expect(err).NotTo(gomega.HaveOccurred())
	address, _ := listener.Addr().(*net.TCPAddr)
	g.Expect(listener.Close()).To(gomega.Succeed())
	pair, data, cnf := pki.Issue(t, "plain"), filepath.Join(dir, "data"), filepath.Join(dir, "my.cnf")
	options := fmt.Sprintf("[mysqld]\ndatadir=%s\nport=%d\nsocket=s\nssl_ca=%s\nssl_cert=%s\nssl_key=%s\n", data, address.Port, pki.CA, pair.Cert, pair.Key) +
		"server_id=7\nlog_bin=binlog\nloose_mysqlx=OFF\ninnodb_buffer_pool_size=64M\nperformance_schema_error_size=0\nsecure_file_priv=" + dir + "\n"
	if !mysqltest.IsMySQL(t) {
		options = strings.Replace(options, "performance_schema_error_size=0", "innodb_log_file_size=16M", 1)
	}
	g.Expect(os.WriteFile(cnf, []byte(options), 0o600)).To(gomega.Succeed())
	g.Expect(os.Mkdir(data, 0o700)).To(gomega.Succeed())
	command := mysqltest.Mysqld(cmp.Or(os.Getenv(sourceRootVariable), mysqltest.Root(t)), cnf)
	accounts := provision.Accounts{
		Root: "plain", RootEverywhere: true, ReplicationSubject: "/CN=unused",
		Control: provision.Account{User: "admin", Password: "admin"}, Replication: provision.Account{User: "unused", Password: rand.Text()},
	}
	log := mysqltest.Log(t, "plain")
	p := provision.Plan{Dialect: mysqltest.Dialect(t), Reaper: mysqltest.Reaper(), Layout: volume.Layout{Data: data}, Log: log}
	g.Expect(p.Initialise(t.Context(), command, accounts)).To(gomega.Succeed())
	command.Output = func(line string) { log.Info(line) }
	process, err := mysqltest.Reaper().Start(command)
	g.Expect(err).NotTo(gomega.HaveOccurred())
	t.Cleanup(func() {
		_ = process.Kill()
		<-process.Gone()
	})
	s := &plainServer{ca: pki.CA, access: protocol.SourceAccess{
		Version: "1", Host: "127.0.0.1", Port: address.Port, User: "admin", Password: "admin", SSLMode: api.SSLVerifyIdentity, CA: readFile(t, pki.CA),
	}}
	s.admin = openSource(t, s.access)
	g.Eventually(func(ctx context.Context) error { return s.admin.PingContext(ctx) }).WithContext(t.Context()).WithTimeout(waitTimeout).Should(gomega.Succeed())
	s.access.User, s.access.Password = "migration", `m'i"g\r`
	s.exec(t, `CREATE USER migration IDENTIFIED BY 'm''i"g\\r'`, "DROP USER unused")
	return s
}

func (s *plainServer) exec(t *testing.T, statements ...string) {
	t.Helper()
	for _, statement := range statements {
		if _, err := s.admin.ExecContext(t.Context(), statement); err != nil {
			t.Fatalf("%s: %v", statement, err)
		}
	}
}

// prepare changes the settings that a default server needs to be a source.
func (s *plainServer) prepare(t *testing.T) {
	t.Helper()
	if mysqltest.IsMySQL(t) {
		var mode string
		if err := s.admin.QueryRowContext(t.Context(), "SELECT @@gtid_mode").Scan(&mode); err != nil {
			t.Fatal(err)
		}
		if mode == "OFF" {
			s.exec(t, "SET GLOBAL enforce_gtid_consistency = ON", "SET GLOBAL gtid_mode = OFF_PERMISSIVE", "SET GLOBAL gtid_mode = ON_PERMISSIVE", "SET GLOBAL gtid_mode = ON")
		}
		return
	}
	s.exec(t, "SET GLOBAL binlog_format = 'ROW'")
}

func openSource(t *testing.T, a protocol.SourceAccess) *sql.DB {
	t.Helper()
	db, err := source.Open(a)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = db.Close() })
	return db
}

func readSource(t *testing.T, a protocol.SourceAccess) protocol.SourceState {
	t.Helper()
	state, err := source.Read(t.Context(), openSource(t, a), mysqltest.Dialect(t), "west")
	if err != nil {
		t.Fatal(err)
	}
	return state
}

func readFile(t *testing.T, path string) string {
	t.Helper()
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

func reasons(problems []protocol.SourceProblem) []string {
	var out []string
	for _, p := range problems {
		out = append(out, string(p.Reason))
	}
	return out
}

func TestCheckAndReadAPlainServer(t *testing.T) {
	mysqltest.Extended(t)
	g, s := gomega.NewWithT(t), startPlainServer(t)
	want := source.Requirements{Server: mysqltest.Flavor(t), Seed: api.SeedDump, Instances: 3}
	check := func(change func(*protocol.SourceAccess)) []string {
		a := s.access
		change(&a)
		return reasons(source.Blocking(source.Check(t.Context(), a, want)))
	}
	same := func(*protocol.SourceAccess) {}
	otherCA := readFile(t, mysqltest.NewPKI(t).CA)
	g.Expect(check(func(a *protocol.SourceAccess) { a.Password = "wrong" })).To(gomega.ConsistOf(api.ReasonSourceAccessDenied))
	g.Expect(check(func(a *protocol.SourceAccess) { a.CA = otherCA })).To(gomega.ConsistOf(api.ReasonSourceTLS))
	g.Expect(check(func(a *protocol.SourceAccess) { a.CA, a.SSLMode = otherCA, api.SSLVerifyCA })).To(gomega.ConsistOf(api.ReasonSourceTLS))
	g.Expect(check(func(a *protocol.SourceAccess) { a.CA = "text" })).To(gomega.ConsistOf(api.ReasonSourceSecretInvalid))
	g.Expect(check(same)).To(gomega.ContainElement(api.ReasonSourcePrivileges))

	// The privileges to follow are enough for Read. They come through a role.
	follow, activate := "REPLICATION SLAVE, REPLICATION CLIENT", "SET DEFAULT ROLE follower TO migration"
	if !mysqltest.IsMySQL(t) {
		follow, activate = follow+", SLAVE MONITOR", "SET DEFAULT ROLE follower FOR migration"
	}
	s.prepare(t)
	_, err := source.Read(t.Context(), openSource(t, s.access), mysqltest.Dialect(t), "west")
	g.Expect(source.Problem(s.access, err).Reason).To(gomega.BeEquivalentTo(api.ReasonSourcePrivileges))
	s.exec(t, "CREATE ROLE follower", "GRANT "+follow+" ON *.* TO follower", "GRANT follower TO migration", activate, "CREATE DATABASE app")
	state := readSource(t, s.access)
	g.Expect(state.Executed.IsEmpty()).To(gomega.BeFalse())
	g.Expect(state).To(gomega.Equal(protocol.SourceState{ServerUUID: state.ServerUUID, Executed: state.Executed}))

	s.exec(t, "GRANT SELECT, SHOW VIEW, TRIGGER, EVENT, LOCK TABLES ON *.* TO follower", "CREATE TABLE app.old (id INT) ENGINE=MyISAM",
		"CREATE VIEW app.v AS SELECT 1", "SET GLOBAL binlog_format = 'MIXED'")
	want.Instances = 7
	g.Expect(check(same)).To(gomega.Equal([]string{api.ReasonSourceSettings, api.ReasonSourceEngines, api.ReasonSourceServerID}))
	s.exec(t, "ALTER TABLE app.old ENGINE=InnoDB", "SET GLOBAL binlog_format = 'ROW'")
	want.Instances = 3
	before := readSource(t, s.access).Executed
	for _, mode := range []api.SSLMode{api.SSLVerifyIdentity, api.SSLVerifyCA, api.SSLRequired, api.SSLDisabled} {
		g.Expect(check(func(a *protocol.SourceAccess) { a.SSLMode = mode })).To(gomega.BeEmpty(), "%s", mode)
	}
	g.Expect(readSource(t, s.access).Executed).To(gomega.Equal(before), "a check changes nothing")

	holder, err := s.admin.Conn(t.Context())
	g.Expect(err).NotTo(gomega.HaveOccurred())
	defer func() { _ = holder.Close() }()
	g.Expect(holder.ExecContext(t.Context(), "DO GET_LOCK('"+protocol.HandoverLock+"', 0)")).Error().To(gomega.Succeed())
	g.Expect(readSource(t, s.access).OtherSuccessor).To(gomega.BeTrue())
	g.Expect(holder.ExecContext(t.Context(), "DO GET_LOCK('"+protocol.SuccessorLock("west")+"', 0)")).Error().To(gomega.Succeed())
	s.exec(t, "SET GLOBAL read_only = ON", "SET GLOBAL require_secure_transport = ON")
	state = readSource(t, s.access)
	g.Expect([]bool{state.ReadOnly, state.HandsOver, state.Managed, state.Replicating}).To(gomega.Equal([]bool{true, true, true, false}))
	g.Expect(check(func(a *protocol.SourceAccess) { a.SSLMode = api.SSLDisabled })).To(gomega.HaveLen(1))

	// The server replicates from itself as an unknown user, so its receiver keeps connecting.
	change := "CHANGE MASTER TO MASTER_HOST = '127.0.0.1', MASTER_PORT = %d, MASTER_USER = 'nobody'"
	if mysqltest.IsMySQL(t) {
		change = "CHANGE REPLICATION SOURCE TO SOURCE_HOST = '127.0.0.1', SOURCE_PORT = %d, SOURCE_USER = 'nobody'"
	}
	s.exec(t, fmt.Sprintf(change, s.access.Port), "START REPLICA")
	g.Expect(readSource(t, s.access).Replicating).To(gomega.BeTrue())
	s.exec(t, "STOP REPLICA")
	g.Expect(readSource(t, s.access).Replicating).To(gomega.BeFalse())
}

func TestCheckNamesWhatADumpCannotCopy(t *testing.T) {
	mysqltest.Extended(t)
	g, s := gomega.NewWithT(t), startPlainServer(t)
	s.prepare(t)
	s.exec(t, "GRANT ALL ON *.* TO migration", "CREATE DATABASE app", "CREATE TABLE app.dropped (id INT)", "CREATE TABLE app.present (id INT)",
		"CREATE USER ageing IDENTIFIED BY 'a' PASSWORD EXPIRE INTERVAL 90 DAY",
		"GRANT SELECT ON app.dropped TO ageing", "GRANT SELECT ON app.present TO ageing", "DROP TABLE app.dropped")
	var blocking []string
	if mysqltest.IsMySQL(t) {
		s.exec(t, "CREATE USER special IDENTIFIED BY 'a'", "ALTER USER special IDENTIFIED BY 'b' RETAIN CURRENT PASSWORD")
	} else {
		s.exec(t, "CREATE TABLE app.special (id INT) WITH SYSTEM VERSIONING")
		blocking = []string{api.ReasonSourceEngines}
	}
	problems := source.Check(t.Context(), s.access, source.Requirements{Server: mysqltest.Flavor(t), Seed: api.SeedDump, Instances: 3})
	g.Expect(reasons(source.Blocking(problems))).To(gomega.Equal(blocking))
	expectNamed(t, fmt.Sprint(problems), "ageing", "app.dropped", "special")
	g.Expect(fmt.Sprint(problems)).NotTo(gomega.ContainSubstring("app.present"))
}
