package config

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/go-logr/logr"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/server/mysqld"
	"cnmsql.co/operator/instance/testing/mysqltest"
	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/protocol"
)

// newConfigurer returns a Configurer whose directories do not exist.
func newConfigurer(t *testing.T, cluster func() *api.Cluster) *Configurer {
	t.Helper()
	server, err := flavor.Detect("8.4.3")
	if err != nil {
		t.Fatal(err)
	}
	return &Configurer{
		Options: Options{
			Port: api.PortMySQL, Cluster: cluster,
			Instance: "c-1", Paths: Paths{
				Data: "/data", Binlog: "/none", Run: "/run", Tmp: "/tmp", ServerTLS: "/tls", MySQLTLS: "/mysql-tls", Replication: "/replication", Credentials: "/credentials",
			},
		},
		server: &server,
	}
}

func TestInvalidSpecIsReportedWhileServerRuns(t *testing.T) {
	cluster := &api.Cluster{ObjectMeta: metav1.ObjectMeta{Name: "c", Namespace: "ns", ResourceVersion: "1", Generation: 1}, Spec: api.ClusterSpec{Instances: 3}}
	cluster.Default()
	c := newConfigurer(t, func() *api.Cluster { return cluster })
	wanted := c.Configuration().Wanted
	if now := c.Configuration(); wanted == "" || wanted == protocol.ConfigInvalid || now.Refused != "" {
		t.Fatalf("a valid one: %+v", now)
	}
	c.started(wanted)
	change := func(version string, parameters map[string]string) {
		cluster = cluster.DeepCopy()
		cluster.ResourceVersion, cluster.Spec.MySQL.Parameters = version, parameters
		cluster.Generation++
	}
	change("2", map[string]string{"expire_logs_days": "7"})
	if now := c.Configuration(); now.Running != wanted || now.Wanted != protocol.ConfigInvalid || !strings.Contains(now.Refused, "expire_logs_days") || now.Generation != 2 {
		t.Errorf("%+v", now)
	}
	change("3", nil)
	if now := c.Configuration(); now.Running != now.Wanted || now.Refused != "" || now.Generation != 3 {
		t.Errorf("fixed: %+v", now)
	}
}

func TestSemiSyncIsEnabledWithoutRestart(t *testing.T) {
	cluster := &api.Cluster{ObjectMeta: metav1.ObjectMeta{Name: "c", Namespace: "ns", ResourceVersion: "1"}, Spec: api.ClusterSpec{Instances: 3}}
	cluster.Default()
	c := newConfigurer(t, func() *api.Cluster { return cluster })
	c.started(c.Configuration().Wanted)
	cluster.ResourceVersion, cluster.Spec.MinSyncReplicas = "2", 1
	cluster.Spec.MySQL.SemiSync = &api.SemiSyncConfiguration{Enabled: new(true)}
	if now := c.Configuration(); now.Running != now.Wanted {
		t.Errorf("a restart is asked for: %+v", now)
	}
	c.trial.runs = true // keeps a validation from starting
	cluster.ResourceVersion, cluster.Spec.MySQL.Parameters = "3", map[string]string{"max_connections": "7"}
	if now := c.Configuration(); now.Running == now.Wanted {
		t.Errorf("the need for a restart is not reported: %+v", now)
	}
}

func TestScalingToAndFromOneInstanceNeedsNoRestart(t *testing.T) {
	for before, after := range map[int32]int32{1: 2, 2: 1} {
		cluster := &api.Cluster{ObjectMeta: metav1.ObjectMeta{Name: "c", Namespace: "ns", ResourceVersion: "1"}, Spec: api.ClusterSpec{Instances: before}}
		cluster.Default()
		c := newConfigurer(t, func() *api.Cluster { return cluster })
		c.started(c.Configuration().Wanted)
		c.trial.runs = true // keeps a validation from starting
		cluster.ResourceVersion, cluster.Spec.Instances = "2", after
		if now := c.Configuration(); now.Running != now.Wanted {
			t.Errorf("scaling from %d to %d asks for a restart: %+v", before, after, now)
		}
	}
}

// A later version may reject a setting that an earlier one accepted. An instance with data still starts in a new Pod,
// and reports what it omits. A new server is never initialized with only part of its settings.
func TestInstanceWithDataStartsWithoutRejectedSettings(t *testing.T) {
	cluster := &api.Cluster{ObjectMeta: metav1.ObjectMeta{Name: "c", Namespace: "ns", ResourceVersion: "1", Generation: 1}, Spec: api.ClusterSpec{Instances: 1}}
	cluster.Default()
	cluster.Spec.MySQL.Parameters = map[string]string{"expire_logs_days": "7", "max_allowed_packet": "128M"}
	cluster.Spec.MySQL.AdditionalConfigFiles = map[string]string{"a.cnf": "[mysqld]\nserver_id = 7\nmax_heap_table_size = 32M\n"}
	server, err := flavor.Detect("8.4.3")
	if err != nil {
		t.Fatal(err)
	}
	run := t.TempDir()
	c := &Configurer{
		Options: Options{
			Port: api.PortMySQL, Cluster: func() *api.Cluster { return cluster }, Log: logr.Discard(),
			Instance: "c-1", Mysqld: func(...string) mysqld.Command { return mysqld.Command{} },
			Paths: Paths{Data: "/data", Binlog: "/none", Run: run, Tmp: "/tmp", ServerTLS: "/tls", MySQLTLS: "/mysql-tls", Replication: "/replication", Credentials: "/credentials"},
		},
		server: &server,
	}
	if _, err := c.Prepare(t.Context()); err == nil {
		t.Error("the first server of a Cluster is initialized without the rejected settings")
	}
	cluster.Status.CurrentPrimary = "c-1"
	if _, err := c.Prepare(t.Context()); err != nil {
		t.Fatal(err)
	}
	text, err := os.ReadFile(filepath.Join(run, "my.cnf"))
	if err != nil {
		t.Fatal(err)
	}
	for setting, want := range map[string]bool{"expire_logs_days": false, "server_id = 7": false, "max_allowed_packet = 128M": true, "max_heap_table_size = 32M": true} {
		if got := strings.Contains(string(text), setting); got != want {
			t.Errorf("%s: %t", setting, got)
		}
	}
	if now := c.Configuration(); !strings.Contains(now.Refused, "expire_logs_days") || !strings.Contains(now.Refused, "server_id") {
		t.Errorf("the rejected settings are not reported: %+v", now)
	}
}

// A killed container leaves the lock file of its server's socket, with a PID that now belongs to another process.
func TestStaleSocketLockIsRemoved(t *testing.T) {
	cluster := &api.Cluster{ObjectMeta: metav1.ObjectMeta{Name: "c", Namespace: "ns", ResourceVersion: "1"}, Spec: api.ClusterSpec{Instances: 1}}
	cluster.Default()
	server, err := flavor.Detect("8.4.3")
	if err != nil {
		t.Fatal(err)
	}
	run := t.TempDir()
	c := &Configurer{
		Options: Options{
			Port: api.PortMySQL, Cluster: func() *api.Cluster { return cluster },
			Instance: "c-1", Mysqld: func(...string) mysqld.Command { return mysqld.Command{} },
			Paths: Paths{Data: "/data", Binlog: "/none", Run: run, Tmp: "/tmp", ServerTLS: "/tls", MySQLTLS: "/mysql-tls", Replication: "/replication", Credentials: "/credentials"},
		},
		server: &server,
	}
	lock := filepath.Join(run, "mysql.sock.lock")
	if err := os.WriteFile(lock, []byte("1\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	for range 2 { // the second time there is none
		if _, err := c.Prepare(t.Context()); err != nil {
			t.Fatal(err)
		}
		if _, err := os.Stat(lock); !errors.Is(err, fs.ErrNotExist) {
			t.Errorf("the lock is still there: %v", err)
		}
	}
}

// Changes since the Pod was created may need a different Pod, such as one with more memory. So a killed server restarts
// with its previous configuration, and with the current one only if that fails.
func TestKilledServerRestartsWithPreviousConfig(t *testing.T) {
	cluster := &api.Cluster{ObjectMeta: metav1.ObjectMeta{Name: "c", Namespace: "ns", ResourceVersion: "1"}, Spec: api.ClusterSpec{Instances: 1}}
	cluster.Default()
	server, err := flavor.Detect("8.4.3")
	if err != nil {
		t.Fatal(err)
	}
	paths := Paths{Data: t.TempDir(), Binlog: "/none", Run: t.TempDir(), Tmp: "/tmp", ServerTLS: "/tls", MySQLTLS: "/mysql-tls", Replication: "/replication", Credentials: "/credentials"}
	container := func() *Configurer {
		return &Configurer{
			Options: Options{
				Port: api.PortMySQL, Reaper: mysqltest.Reaper(), Cluster: func() *api.Cluster { return cluster }, Log: logr.Discard(),
				Instance: "c-1", Paths: paths, Mysqld: func(...string) mysqld.Command { return mysqld.Command{Args: []string{"/bin/true"}} },
			},
			server: &server,
		}
	}
	starts := func(c *Configurer, connections string) {
		t.Helper()
		if _, err := c.Prepare(t.Context()); err != nil {
			t.Fatal(err)
		}
		text, err := os.ReadFile(filepath.Join(paths.Run, "my.cnf"))
		if want := "max_connections = " + connections + "\n"; err != nil || !strings.Contains(string(text), want) {
			t.Errorf("%v, it lacks %q:\n%s", err, want, text)
		}
	}
	ask := func(connections string) {
		cluster.Spec.MySQL.Parameters = map[string]string{"max_connections": connections}
	}
	ask("111")
	c := container()
	starts(c, "111")
	ask("112")
	c.Answered()
	starts(c, "112") // provisioning is not complete, and the spec may be the cause
	state := filepath.Join(paths.Data, "cnmsql")
	if err := errors.Join(os.Mkdir(state, 0o750), os.WriteFile(filepath.Join(state, "state.json"), []byte(`{"state":"complete"}`), 0o600)); err != nil {
		t.Fatal(err)
	}
	c.Answered()
	ask("113")
	starts(c, "112")
	starts(container(), "112")
	starts(c, "113") // the previous server never accepted a connection
}

// Otherwise a whole server would be initialized and fail to start, with an error about a parameter that the user has
// since removed.
func TestInvalidSpecPreventsInitialization(t *testing.T) {
	cluster := &api.Cluster{ObjectMeta: metav1.ObjectMeta{Name: "c", Namespace: "ns", ResourceVersion: "1"}, Spec: api.ClusterSpec{Instances: 1}}
	cluster.Default()
	c := newConfigurer(t, func() *api.Cluster { return cluster })
	c.Paths.Data, c.Paths.Run, c.Reaper = t.TempDir(), t.TempDir(), mysqltest.Reaper()
	c.Mysqld = func(args ...string) mysqld.Command {
		const refuses = `! grep '^unknown_' "${1#--defaults-file=}"`
		return mysqld.Command{Args: append([]string{"/bin/sh", "-c", refuses, "mysqld"}, args...)}
	}
	state := filepath.Join(c.Paths.Data, "cnmsql")
	if err := errors.Join(os.Mkdir(state, 0o750), os.WriteFile(filepath.Join(state, "state.json"), []byte(`{"state":"initialising"}`), 0o600)); err != nil {
		t.Fatal(err)
	}
	for _, parameter := range []string{"max_connections", "unknown_one", "unknown_one", "unknown_other", "max_connections"} {
		cluster.Spec.MySQL.Parameters = map[string]string{parameter: "100"}
		_, err := c.Prepare(t.Context())
		if wrong := strings.HasPrefix(parameter, "unknown_"); wrong != (err != nil) || wrong && !strings.Contains(err.Error(), parameter) {
			t.Errorf("%s: %v", parameter, err)
		}
	}
}
