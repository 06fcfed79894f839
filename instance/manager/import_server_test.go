package manager

import (
	"bytes"
	"cmp"
	"database/sql"
	"fmt"
	"io"
	"net"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/onsi/gomega"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/intstr"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/testing/mysqltest"
	"cnmsql.co/operator/instance/testing/samedata/judge"
	"cnmsql.co/operator/internal/mysql/sqlconn"
	"cnmsql.co/operator/internal/protocol"
)

const (
	importTimeout = 5 * time.Minute
	// lastRow is in the last row of shop.items, and nowhere else.
	lastRow = "<last row>"
)

// oldServer is a server as Bitnami's charts install it. CNMSQL_SOURCE_ROOT selects another series than the Cluster's.
type oldServer struct {
	c      *cluster
	socket string
	root   *sql.DB
	// access leads through a proxy. While holding is set, that never delivers lastRow, and signals held instead.
	access  protocol.SourceAccess
	holding atomic.Bool
	held    chan struct{}
}

func (c *cluster) startOldServer() *oldServer {
	socket, port := mysqltest.StartBitnami(c.t, cmp.Or(os.Getenv("CNMSQL_SOURCE_ROOT"), c.root))
	s := &oldServer{c: c, socket: socket, root: mysqltest.Connect(c.t, socket, "root", ""), held: make(chan struct{}, 100)}
	s.access = protocol.SourceAccess{
		Version: "1", Name: "old", Host: "127.0.0.1", Port: s.proxy(port), User: "root", Password: mysqltest.BitnamiPassword, SSLMode: api.SSLDisabled,
	}
	s.exec("CREATE DATABASE shop", "CREATE USER app IDENTIFIED BY 'old'", "GRANT ALL ON shop.* TO app",
		"CREATE TABLE shop.items (id INT AUTO_INCREMENT PRIMARY KEY, name TEXT, price DECIMAL(8, 2), image BLOB, at TIMESTAMP NULL)",
		"INSERT INTO shop.items VALUES "+strings.Repeat(`(NULL, 'é''\\', 1.5, 0x00FF0A, '2020-02-02 02:02:02'), `, 200)+
			"(NULL, REPEAT('"+lastRow+"', 9), NULL, NULL, NULL)",
		"CREATE TABLE shop.orders (id INT PRIMARY KEY, item INT, FOREIGN KEY (item) REFERENCES shop.items (id))", "INSERT INTO shop.orders VALUES (1, 2)",
		"CREATE DEFINER = root@'%' VIEW shop.ids AS SELECT id FROM shop.items",
		"CREATE DEFINER = app PROCEDURE shop.one() SELECT 1",
		"CREATE DEFINER = app TRIGGER shop.shift BEFORE INSERT ON shop.orders FOR EACH ROW SET NEW.id = NEW.id + 100",
		"CREATE DEFINER = app EVENT shop.nightly ON SCHEDULE EVERY 1 DAY STARTS NOW() + INTERVAL 1 DAY DO DO 1")
	c.api.Change(func(o *api.Cluster) {
		o.Spec.Bootstrap = &api.BootstrapConfiguration{InitDB: &api.InitDBConfiguration{Import: &api.Import{BackupReference: api.BackupReference{Source: "old"}}}}
		o.Spec.ExternalClusters = []api.ExternalCluster{{Name: "old", ConnectionParameters: &api.ConnectionParameters{
			Host: s.access.Host, Port: new(intstr.FromInt(s.access.Port)), User: s.access.User, SSLMode: s.access.SSLMode,
		}}}
		o.Status.InstanceNames = []string{"c-1"}
	})
	return s
}

func (s *oldServer) exec(statements ...string) {
	s.c.t.Helper()
	for _, statement := range statements {
		_, err := s.root.ExecContext(s.c.t.Context(), statement)
		s.c.must(err)
	}
}

func (s *oldServer) text(query string) string {
	s.c.t.Helper()
	rows, err := sqlconn.Rows(s.c.t.Context(), s.root, query)
	s.c.must(err)
	return fmt.Sprint(rows)
}

// changes returns the counters of the statements that change a server, and its settings.
func (s *oldServer) changes() string {
	return s.text("SHOW GLOBAL STATUS WHERE Variable_name RLIKE '^Com_(insert|update|delete|replace|create|alter|drop|grant|revoke|flush|install)'") +
		s.text("SHOW GLOBAL VARIABLES")
}

func (s *oldServer) proxy(to int) (port int) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	s.c.must(err)
	s.c.t.Cleanup(func() { _ = listener.Close() })
	go func() {
		for {
			client, err := listener.Accept()
			if err != nil {
				return
			}
			go s.relay(client, to)
		}
	}()
	return listener.Addr().(*net.TCPAddr).Port
}

func (s *oldServer) relay(client net.Conn, port int) {
	defer client.Close()
	server, err := net.Dial("tcp", fmt.Sprint("127.0.0.1:", port))
	if err != nil {
		return
	}
	go func() {
		_, _ = io.Copy(server, client)
		_ = server.Close()
	}()
	for buffer := make([]byte, 1<<16); ; {
		n, err := server.Read(buffer)
		if err != nil {
			return
		}
		if s.holding.Load() && bytes.Contains(buffer[:n], []byte(lastRow)) {
			s.held <- struct{}{}
			_, _ = io.Copy(io.Discard, server)
			return
		}
		_, _ = client.Write(buffer[:n])
	}
}

// observeShop returns the output of the server's dump program, and the results of reading each table and view.
func (c *cluster) observeShop(socket, password string) judge.Observation {
	c.t.Helper()
	options := []string{"--skip-ssl"}
	if mysqltest.IsMySQL(c.t) {
		options = []string{"--set-gtid-purged=OFF", "--column-statistics=0", "--plugin-dir=" + filepath.Join(c.root, "usr/lib/mysql/plugin")}
	}
	db := mysqltest.Connect(c.t, socket, "root", password)
	db.SetMaxIdleConns(0)
	dump := func(args ...string) (string, error) {
		return string(c.client("mysqldump", socket, "root", password, nil, append(options, args...)...)), nil
	}
	seen, err := judge.Observe(c.t.Context(), judge.Server{Admin: db, Application: db, Dump: dump}, judge.Workload{Databases: []string{"shop"}})
	c.must(err)
	return seen
}

// overNetwork runs a statement in a new session.
func (m *member) overNetwork(user, password, statement string) error {
	db, err := sql.Open("mysql", fmt.Sprintf("%s:%s@tcp(%s:%d)/?tls=skip-verify", user, password, m.Listen, api.PortMySQL))
	m.c.must(err)
	defer db.Close()
	_, err = db.ExecContext(m.c.t.Context(), statement)
	return err
}

func sourceIsWritable(r protocol.Report) bool {
	return r.Provision != nil && r.Provision.Source != nil && (*r.Provision.Source)[0].Reason == api.ReasonSourceWritable
}

// awaitImport fails at once if a copy fails.
func (m *member) awaitImport() *protocol.Imported {
	m.c.t.Helper()
	return m.await("the first primary", importTimeout, func(r protocol.Report) bool {
		if p := r.Provision; p != nil && p.LastError != "" && p.Source == nil {
			m.c.t.Fatal(p.LastError)
		}
		return writable(r) && r.Recovered != nil
	}).Recovered.Imported
}

func TestServerImportGivesTheSameDumpAndLogins(t *testing.T) {
	mysqltest.Extended(t)
	inNamespaces(t)
	t.Parallel()
	g, c := gomega.NewWithT(t), newCluster(t, false)
	old := c.startOldServer()
	c.api.Change(func(o *api.Cluster) { o.Spec.Profile = api.ProfileProduction })
	one := c.start(1)
	c.must(os.RemoveAll(filepath.Join(one.Paths.Credentials, "app")))
	c.transition(api.TransitionBootstrap, "", "c-1")
	c.must(one.replicaCluster.SourceAccess.SetSourceAccess(old.access))
	one.await("refusing a writable source", importTimeout, sourceIsWritable)

	freeze := "SET GLOBAL read_only = ON"
	if mysqltest.IsMySQL(t) {
		freeze = "SET GLOBAL super_read_only = ON"
	}
	old.exec("SET GLOBAL event_scheduler = ON", freeze)
	before := old.changes()
	imported := one.awaitImport()
	t.Logf("%+v", imported)
	g.Expect(old.changes()).To(gomega.Equal(before), "the source is not changed")
	g.Expect(one.column("SHOW DATABASES LIKE 'app'")).To(gomega.BeEmpty())
	want, got := c.observeShop(old.socket, ""), c.observeShop(one.paths().Socket(), "root-secret")
	if old.text("SELECT VERSION() LIKE '5.7.%'") == "[[1]]" {
		want, got = judge.From57(want, got)
	}
	g.Expect(judge.Compare(want, got)).To(gomega.BeEmpty())
	native := old.text("SELECT plugin FROM mysql.user WHERE User = 'app'") == "[[mysql_native_password]]"

	// The source goes away, and the spec stays.
	old.exec("SHUTDOWN")
	c.must(one.replicaCluster.SourceAccess.SetSourceAccess(protocol.SourceAccess{}))
	c.api.Change(func(o *api.Cluster) {
		o.Status.PrimaryTransition, o.Status.EstablishedAt, o.Status.InstanceNames = nil, new(metav1.Now()), []string{"c-1", "c-2"}
	})
	two := c.start(2)
	two.await("a replica", importTimeout, acknowledging("c-1"))
	one.asRoot("INSERT INTO shop.orders VALUES (2, 2)")
	g.Eventually(func() []string { return two.column("SELECT id FROM shop.orders") }, importTimeout).Should(gomega.ConsistOf("1", "102"))
	g.Expect(one.overNetwork("root", mysqltest.BitnamiPassword, "DO 1")).NotTo(gomega.Succeed())
	if native && mysqltest.IsMySQL(t) && mysqltest.Flavor(t).Version.AtLeast(8, 4, 0) {
		g.Expect(imported.Warning).To(gomega.ContainSubstring("`app`@`%`"), "this series has no native passwords")
		return
	}
	g.Expect(one.overNetwork("app", "old", "SELECT * FROM shop.ids")).To(gomega.Succeed())
}

func TestServerImportStartsAgainAfterAnInterruption(t *testing.T) {
	mysqltest.Extended(t)
	inNamespaces(t)
	t.Parallel()
	g, c := gomega.NewWithT(t), newCluster(t, false)
	old := c.startOldServer()
	old.exec("SET GLOBAL event_scheduler = OFF", "SET GLOBAL read_only = ON")
	old.holding.Store(true)
	c.api.Change(func(o *api.Cluster) {
		o.Spec.EnableSuperuserAccess, o.Spec.Bootstrap.InitDB.Secret = true, &corev1.LocalObjectReference{Name: "app"}
		o.Spec.Replication.Heartbeat = &api.HeartbeatConfiguration{Enabled: new(false)}
	})
	m := c.start(1)
	c.transition(api.TransitionBootstrap, "", "c-1")
	awaitHalf := func() {
		c.must(m.replicaCluster.SourceAccess.SetSourceAccess(old.access))
		g.Eventually(old.held, importTimeout).Should(gomega.Receive())
		g.Expect(net.Dial("tcp", net.JoinHostPort(m.Listen, "3306"))).Error().To(gomega.HaveOccurred(), "half the data is never served")
	}
	awaitHalf()
	m = m.inNewPod(1)
	awaitHalf()

	old.exec("SET GLOBAL read_only = OFF", "INSERT INTO shop.items () VALUES ()")
	m.await("aborting the copy", importTimeout, sourceIsWritable)
	old.holding.Store(false)
	c.api.Change(func(o *api.Cluster) { o.Spec.Import().AllowWritableSource = true })
	g.Expect(m.awaitImport().WritesAllowed).To(gomega.BeTrue())
	g.Expect(c.api.Status().PromotionGTIDExecuted).NotTo(gomega.BeEmpty())
	g.Expect(m.column("SELECT COUNT(*) FROM shop.items")).To(gomega.ConsistOf("202"))
	g.Expect(m.column("SELECT STATUS FROM information_schema.EVENTS")).To(gomega.ConsistOf("DISABLED"), "it did not run on the source")
	g.Expect(m.overNetwork("app", "app-secret", "CALL shop.one()")).To(gomega.Succeed())
	g.Expect(m.overNetwork("root", "root-secret", "DO 1")).To(gomega.Succeed())
}
