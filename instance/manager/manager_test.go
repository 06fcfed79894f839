package manager

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/google/uuid"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/control/kube"
	"cnmsql.co/operator/instance/server/mysql"
	"cnmsql.co/operator/instance/server/mysqld"
	"cnmsql.co/operator/instance/testing/apitest"
	"cnmsql.co/operator/instance/testing/mysqltest"
	"cnmsql.co/operator/internal/protocol"
	"cnmsql.co/operator/internal/protocol/pki/pkitest"
	"cnmsql.co/operator/internal/testing/tier"
)

// small reduces a server's memory use and start time.
var small = map[string]string{
	"innodb_buffer_pool_size": "64M", "loose_innodb_redo_log_capacity": "32M", "max_connections": "60",
	"performance_schema_max_table_instances": "400", "performance_schema_max_thread_instances": "300", "table_open_cache": "200",
	"performance_schema_accounts_size": "10", "performance_schema_users_size": "10", "performance_schema_hosts_size": "10", "performance_schema_digests_size": "100",
	"performance_schema_events_waits_history_long_size": "10", "performance_schema_events_statements_history_long_size": "10",
	"performance_schema_events_stages_history_long_size": "10", "performance_schema_events_transactions_history_long_size": "10", "innodb_log_buffer_size": "1M",
}

func smallParameters(t *testing.T) map[string]string {
	t.Helper()
	if mysqltest.IsMySQL(t) {
		return small
	}
	return mysqltest.Small(t)
}

// cluster is a Cluster of real instance managers with real servers, each on its own address. The test acts as the
// operator.
type cluster struct {
	t         *testing.T
	number    int // in this process; part of the namespace's name and of the addresses
	root      string
	dir       string
	api       *apitest.Server
	authority *pkitest.Authority
	mode      api.ReplicationMode
	ports     map[string]uint16
	uid       string
}

// made counts the Clusters of this process.
var made atomic.Int32

func newCluster(t *testing.T, semiSync bool) *cluster {
	t.Helper()
	c := &cluster{t: t, root: mysqltest.Root(t), number: int(made.Add(1)), uid: "u"}
	if c.number > clusters {
		t.Fatalf("there are host names for %d Clusters", clusters)
	}
	dir, err := os.MkdirTemp("", "im") // short: the path of a socket has at most 107 characters
	c.must(err)
	c.dir = dir
	t.Cleanup(func() { _ = os.RemoveAll(dir) })
	spec := api.ClusterSpec{Instances: 3, MySQL: api.MySQLConfiguration{Parameters: smallParameters(t), Tuning: api.TuningV1}}
	if !mysqltest.IsMySQL(t) {
		spec.Flavor = api.FlavorMariaDB
	}
	if semiSync {
		enableSemiSync(&spec)
	}
	c.api = apitest.New(t, api.Cluster{ObjectMeta: metav1.ObjectMeta{Name: "c", Namespace: c.namespace(), UID: "u"}, Spec: spec})
	c.authority = pkitest.New(c.t, "c-ca")
	return c
}

func (c *cluster) namespace() string { return namespace(c.number) }

func enableSemiSync(s *api.ClusterSpec) {
	s.MinSyncReplicas = 1
	s.MySQL.SemiSync = &api.SemiSyncConfiguration{Enabled: new(true)}
}

func (c *cluster) must(err error) {
	c.t.Helper()
	if err != nil {
		c.t.Fatal(err)
	}
}

// issue writes the files that the kubelet mounts from a certificate's Secret.
func (c *cluster) issue(dir, name string, hosts ...string) {
	own := c.authority.Issue(c.t, pkitest.Leaf{CommonName: name, Hosts: hosts})
	c.write(dir, "tls.crt", string(own.Certificate))
	c.write(dir, "tls.key", string(own.Key))
	c.write(dir, "ca.crt", string(own.CA))
}

func (c *cluster) write(dir, name, content string) {
	c.must(os.MkdirAll(dir, 0o755))
	c.must(os.WriteFile(filepath.Join(dir, name), []byte(content), 0o644))
}

// member is one running manager.
type member struct {
	*manager
	server     *mysql.Server
	supervisor *mysqld.Supervisor
	c          *cluster
	signals    chan os.Signal
	ended      chan error
}

// start runs the manager of instance n, in a new Pod on the volume it had before.
func (c *cluster) start(n int) *member {
	c.t.Helper()
	name, address := fmt.Sprintf("c-%d", n), address(c.number, n)
	dir, root := filepath.Join(c.dir, name), c.root
	p := Paths{
		Data: filepath.Join(dir, "data"), Binlog: filepath.Join(dir, "none"), Run: filepath.Join(dir, "run"),
		ServerTLS: filepath.Join(dir, "tls"), MySQLTLS: filepath.Join(dir, "tls"), Replication: filepath.Join(dir, "replication"),
		Trust: filepath.Join(dir, "trust"), Credentials: filepath.Join(dir, "credentials"), Store: filepath.Join(c.dir, "secret"),
	}
	for _, d := range []string{p.Data, p.Run} {
		c.must(os.MkdirAll(d, 0o755))
	}
	c.issue(p.ServerTLS, name, name, name+"."+c.namespace()+".svc", "localhost")
	c.issue(p.Replication, api.SubjectReplication)
	for account, user := range map[string]string{
		"root": "root", "app": "app", "control": api.AccountControl, "replication": api.AccountReplication,
	} {
		c.write(filepath.Join(p.Credentials, account), "username", user)
		c.write(filepath.Join(p.Credentials, account), "password", account+"-secret")
	}
	e := Config{
		Cluster: "c", Namespace: c.namespace(), ClusterUID: c.uid, Instance: name, PodUID: uuid.NewString(), Paths: p, Listen: address, Mode: c.mode, ports: c.ports,
		Mysqld: func(args ...string) mysqld.Command {
			return mysqltest.MysqldWith(root, append(args, "--bind-address="+address)...)
		},
		Dialect: mysqltest.Dialect(c.t), Program: mysqltest.Programs(c.t),
		Watchdog: func() mysqld.Command {
			return mysqld.Command{Args: []string{"/proc/self/exe"}, Env: []string{beWatchdog + "=1"}}
		},
		Archiver: func() mysqld.Command {
			return mysqld.Command{Args: []string{"/proc/self/exe"}, Env: []string{beArchiver + "=1", "GOMAXPROCS=1", "GOMEMLIMIT=48MiB"}}
		},
		ArchiveReader: func() mysqld.Command {
			return mysqld.Command{Args: []string{"/proc/self/exe"}, Env: []string{beArchiveReader + "=1", "GOMAXPROCS=1", "GOMEMLIMIT=48MiB"}}
		},
	}
	c.api.SetPod(metav1.ObjectMeta{Name: name, UID: types.UID(e.PodUID)})
	client, err := kube.NewClient(c.api.Config(), e.Namespace, e.Cluster)
	c.must(err)
	m := &member{c: c, signals: make(chan os.Signal, 2), ended: make(chan error, 1)}
	guard, err := newWatchdog(e, mysqltest.Reaper(), mysqltest.Log(c.t, name))
	c.must(err)
	m.manager = assemble(e, client, mysqltest.Reaper(), guard, mysqltest.Log(c.t, name))
	m.server, m.supervisor = m.dbServer.SQL, m.dbServer.Supervisor
	go func() { m.ended <- m.run(m.signals) }()
	c.t.Cleanup(func() {
		m.signals <- syscall.SIGTERM
		m.signals <- syscall.SIGTERM
		select {
		case <-m.ended:
		case <-time.After(60 * time.Second):
			c.t.Errorf("%s does not end", name)
		}
		m.server.Close()
	})
	return m
}

// stop sends a signal and waits for the manager to exit.
func (m *member) stop() time.Duration {
	m.c.t.Helper()
	started := time.Now()
	m.signals <- syscall.SIGTERM
	if err := <-m.ended; err != nil {
		m.c.t.Errorf("%s ended: %v", m.Instance, err)
	}
	m.ended <- nil // for the end of the test
	return time.Since(started)
}

// await waits until the member's report satisfies want.
func (m *member) await(what string, within time.Duration, want func(protocol.Report) bool) protocol.Report {
	m.c.t.Helper()
	deadline := time.Now().Add(within)
	for {
		r := m.reporter.Report()
		if want(r) {
			return r
		}
		select {
		case err := <-m.ended:
			m.ended <- err // for the end of the test
			m.c.t.Fatalf("%s ended before it was %s: %v", m.Instance, what, err)
		default:
		}
		if time.Now().After(deadline) {
			said, err := json.Marshal(r)
			m.c.t.Fatalf("%s is not %s: %s %v", m.Instance, what, said, err)
		}
		time.Sleep(2 * time.Millisecond)
	}
}

func writable(r protocol.Report) bool { return r.Role.Name == "primary" && r.MySQL.Writable() }

func following(primary string) func(protocol.Report) bool {
	return func(r protocol.Report) bool {
		if r.MySQL == nil || r.MySQL.Replication == nil {
			return false
		}
		p := r.MySQL.Replication
		return p.Connected && p.SQLRunning && protocol.HostInstance(p.SourceHost) == primary && r.MySQL.SuperReadOnly
	}
}

// waitingForAcknowledgements reports whether the server is writable with semi-sync enabled.
func waitingForAcknowledgements(r protocol.Report) bool {
	return writable(r) && r.MySQL.SemiSync.SourceEnabled
}

// acknowledging matches a replica of this primary with semi-sync enabled.
func acknowledging(primary string) func(protocol.Report) bool {
	follows := following(primary)
	return func(r protocol.Report) bool { return follows(r) && r.MySQL.SemiSync.ReplicaEnabled }
}

func (c *cluster) transition(kind api.TransitionKind, from, to string) {
	c.api.Change(func(o *api.Cluster) {
		o.Status.PrimaryTransition = &api.PrimaryTransition{
			Attempt: uuid.NewString(), Kind: kind, From: from, To: to, Generation: o.Status.CurrentPrimaryGeneration + 1,
		}
	})
}

// bootstrap makes c-1 the first primary.
func (c *cluster) bootstrap() *member {
	c.t.Helper()
	c.api.Change(func(o *api.Cluster) { o.Status.InstanceNames = []string{"c-1"} })
	m := c.start(1)
	c.transition(api.TransitionBootstrap, "", "c-1")
	m.await("the first primary", 90*time.Second, writable)
	c.api.Change(func(o *api.Cluster) {
		o.Status.PrimaryTransition = nil
		o.Status.EstablishedAt = new(metav1.Now())
	})
	// Until its watch has delivered that, the instance stays Ready even without a server; see pace.RoutesHold.
	m.await("past the bootstrap", 30*time.Second, func(r protocol.Report) bool { return r.Role.Attempt == "" })
	return m
}

func (m *member) probe(path string) (int, string) {
	m.c.t.Helper()
	response, err := http.Get("http://" + net.JoinHostPort(m.Listen, "8080") + path)
	m.c.must(err)
	defer func() { _ = response.Body.Close() }()
	body, err := io.ReadAll(response.Body)
	m.c.must(err)
	return response.StatusCode, string(body)
}

func TestFirstInstanceServesResumesAndStops(t *testing.T) {
	t.Parallel()
	c := newCluster(t, false)
	m := c.bootstrap()
	s := c.api.Status()
	if s.CurrentPrimary != "c-1" || s.CurrentPrimaryGeneration != 1 || s.PromotionGTIDExecuted == "" || s.CurrentPrimaryServerUUID == "" {
		t.Errorf("claimed %+v", s)
	}
	for _, path := range []string{"/livez", "/startupz", "/readyz"} {
		if code, body := m.probe(path); code != http.StatusOK {
			t.Errorf("%s: %d %s", path, code, body)
		}
	}

	m.supervisor.Kill()
	died := time.Now()
	m.await("down", 30*time.Second, func(r protocol.Report) bool { return r.MySQL == nil })
	if code, body := m.probe("/readyz"); code == http.StatusOK {
		t.Errorf("ready without a server: %s", body)
	}
	m.await("writable again", 60*time.Second, writable)
	t.Logf("writable again %s after kill -9", time.Since(died).Round(time.Millisecond))

	// Only the watchdog acts on an expired deadline. A renewal moves the deadline, so set it again until the watchdog
	// has acted.
	first := m.supervisor.State().Pid
	m.await("killed", 10*time.Second, func(protocol.Report) bool {
		m.replication.Async.Watchdog.Arm(1)
		return m.supervisor.State().Pid != first
	})
	m.await("writable again", 60*time.Second, writable)
	t.Logf("watchdogs started: %d, last exit: %s", m.replication.Async.Watchdog.Starts(), m.supervisor.State().LastExit)

	// A configuration that mysqld rejects is reported while the server keeps running.
	restarts := m.supervisor.State().Restarts
	c.api.Change(func(o *api.Cluster) { o.Spec.MySQL.Parameters = map[string]string{"no_such_variable": "1"} })
	refused := m.await("refused", 10*time.Second, func(r protocol.Report) bool { return r.Server.ConfigError != "" })
	want := "MY-000067 unknown variable 'no_such_variable=1'."
	if !mysqltest.IsMySQL(t) {
		want = "unknown variable 'no_such_variable=1'" // after the program's path
	}
	if !strings.HasSuffix(refused.Server.ConfigError, want) || !writable(refused) || refused.Server.Restarts != restarts {
		t.Errorf("want %q and a server that keeps running: %+v", want, refused.Server)
	}
	// It also does not keep a killed server from restarting with its previous configuration.
	m.supervisor.Kill()
	m.await("killed", 10*time.Second, func(r protocol.Report) bool { return r.Server.Restarts > restarts })
	if r := m.await("writable again", 60*time.Second, writable); r.Server.ConfigHash == r.Server.WantedConfigHash || r.Server.ConfigError == "" {
		t.Errorf("it runs with what it refused: %+v", r.Server)
	}

	took := m.stop()
	if l := c.api.Lease(); l.Spec.HolderIdentity != nil {
		t.Errorf("held by %q", *l.Spec.HolderIdentity)
	}
	t.Logf("stopped in %s", took.Round(time.Millisecond))

	corrupted(c)

	// A new Pod starts on the same volume. An invalid spec is reported, and a corrected one is tried at once.
	c.api.Change(func(o *api.Cluster) { o.Spec.MySQL.Parameters = map[string]string{"innodb_page_size": "1"} })
	c.must(os.Remove(filepath.Join(c.dir, "c-1", "run", "my.cnf")))
	m = c.start(1)
	r := m.await("failing", 60*time.Second, func(r protocol.Report) bool { return r.Server.FailedStarts >= 2 })
	if r.Server.LastError == "" {
		t.Errorf("the reason is not reported: %+v", r.Server)
	}
	c.api.Change(func(o *api.Cluster) { o.Spec.MySQL.Parameters = smallParameters(t) })
	m.await("writable again", 60*time.Second, writable)
}

// corrupted starts a Pod on data that the server cannot read. The manager reports that, keeps retrying and wipes
// nothing.
func corrupted(c *cluster) {
	c.t.Helper()
	file := filepath.Join(c.dir, "c-1", "data", "data", "mysql.ibd")
	if !mysqltest.IsMySQL(c.t) {
		file = filepath.Join(filepath.Dir(file), "ibdata1")
	}
	whole, err := os.ReadFile(file)
	c.must(err)
	c.must(os.WriteFile(file, bytes.Repeat([]byte("?"), len(whole)), 0o640))
	m := c.start(1)
	r := m.await("failing", 60*time.Second, func(r protocol.Report) bool { return r.Server.FailedStarts >= 2 })
	if r.Provision != nil && r.Provision.LastError != "" {
		c.t.Errorf("it was initialized again: %+v", r.Provision)
	}
	if code, body := m.probe("/livez"); code != http.StatusOK {
		c.t.Errorf("restarting the container would not help: %d %s", code, body)
	}
	m.stop()
	if now, err := os.ReadFile(file); err != nil || now[0] != '?' {
		c.t.Errorf("the data were touched: %v", err)
	}
	c.t.Logf("reported for damaged data: %s", r.Server.LastError)
	c.must(os.WriteFile(file, whole, 0o640))
}

func TestInstancesJoinAndChangePrimary(t *testing.T) {
	inNamespaces(t)
	t.Parallel()
	for _, semiSync := range []string{"off", "switched on later"} {
		t.Run("semi-sync "+semiSync, func(t *testing.T) {
			if semiSync == "off" { // includes an outage of the API server
				tier.Slow(t)
			}
			t.Parallel()
			changeRoles(t, semiSync)
		})
	}
}

// outage simulates an API server outage, during which peer confirmations keep the primary writable.
func (c *cluster) outage(primary *member) {
	c.t.Helper()
	c.api.Hang(true)
	c.api.Disconnect()
	began := time.Now()
	primary.await("vouched for", 30*time.Second, func(r protocol.Report) bool { return r.Lease.Vouched })
	var stalled time.Time
	for last := time.Now(); time.Since(began) < 40*time.Second; last = time.Now() {
		time.Sleep(50 * time.Millisecond) // check throughout the outage
		r := primary.reporter.Report()
		if stood := time.Since(last); stood > 1500*time.Millisecond {
			c.t.Logf("the machine stalled for %s", stood)
			stalled = time.Now()
		}
		// A server that responds slowly has no state in the report for a moment.
		if r.Server.State == protocol.ServerRunning && (r.MySQL == nil || writable(r)) && !r.Lease.Fenced {
			continue
		}
		if time.Since(stalled) < 5*time.Second { // self-fencing may follow the stall by a moment
			c.t.Log("a primary is right to self-fence then; trying again")
			c.api.Hang(false)
			primary.await("the primary again", 60*time.Second, writable)
			c.outage(primary)
			return
		}
		c.t.Fatalf("%s into the outage: lease %+v, role %+v, server %+v", time.Since(began), r.Lease, r.Role, r.Server)
	}
	if r := primary.await("the primary still", 30*time.Second, writable); len(r.Lease.Peers) != 2 || r.Lease.RenewedAgoMillis < 30_000 {
		c.t.Errorf("lease %+v", r.Lease)
	}
	c.api.Hang(false)
	primary.await("renewing again", 30*time.Second, func(r protocol.Report) bool { return r.Lease.Held && !r.Lease.Vouched })
}

func changeRoles(t *testing.T, semiSync string) {
	c := newCluster(t, semiSync == "on")
	one := c.bootstrap()
	c.api.Change(func(o *api.Cluster) {
		o.Status.InstanceNames = []string{"c-1", "c-2", "c-3"}
		if semiSync != "off" {
			enableSemiSync(&o.Spec) // the first server is not restarted for this
		}
	})
	writable, following := writable, following
	if semiSync != "off" {
		writable, following = waitingForAcknowledgements, acknowledging
	}
	two, three := c.start(2), c.start(3)
	for _, m := range []*member{two, three} {
		m.await("a replica", 120*time.Second, following("c-1"))
	}

	switchover := func(from, to, third *member) {
		t.Helper()
		asked := time.Now()
		c.transition(api.TransitionSwitchover, from.Instance, to.Instance)
		to.await("the primary", 30*time.Second, writable)
		t.Logf("switchover to %s: writable after %s", to.Instance, time.Since(asked).Round(time.Millisecond))
		from.await("a replica of the new primary", 30*time.Second, following(to.Instance))
		third.await("a replica of the new primary", 30*time.Second, following(to.Instance))
		t.Logf("switchover to %s: all follow after %s", to.Instance, time.Since(asked).Round(time.Millisecond))
		c.api.Change(func(o *api.Cluster) { o.Status.PrimaryTransition = nil })
	}
	switchover(one, two, three)
	switchover(two, three, one)

	// The primary's server dies, and the operator promotes a replica at once.
	three.supervisor.Kill()
	three.await("down", 30*time.Second, func(r protocol.Report) bool { return r.MySQL == nil })
	died := time.Now()
	c.transition(api.TransitionFailover, "c-3", "c-1")
	one.await("the primary", 30*time.Second, writable)
	t.Logf("failover: writable after %s", time.Since(died).Round(time.Millisecond))
	for _, m := range []*member{two, three} {
		m.await("a replica of the new primary", 60*time.Second, following("c-1"))
	}
	c.api.Change(func(o *api.Cluster) { o.Status.PrimaryTransition = nil })
	if s := c.api.Status(); s.CurrentPrimaryGeneration != 4 {
		t.Errorf("generation %d", s.CurrentPrimaryGeneration)
	}
	for _, m := range []*member{one, two, three} {
		m.await("in the first history", 30*time.Second, func(r protocol.Report) bool { return r.MySQL != nil && r.MySQL.History == 1 })
	}
	if semiSync == "off" {
		c.outage(one)
		for _, m := range []*member{two, three} {
			m.await("watching the Cluster again", 30*time.Second, func(r protocol.Report) bool { return r.Role.IntentAgeMillis < 5000 })
		}
	}
	// The primary's Pod is stopped, and the operator switches over.
	go func() {
		time.Sleep(500 * time.Millisecond)
		c.transition(api.TransitionSwitchover, "c-1", "c-2")
	}()
	took := one.stop()
	two.await("the primary", 30*time.Second, writable)
	t.Logf("a stopping primary ended after %s", took.Round(time.Millisecond))
	if !strings.HasPrefix(*c.api.Lease().Spec.HolderIdentity, "c-2/") {
		t.Errorf("held by %q", *c.api.Lease().Spec.HolderIdentity)
	}
}
