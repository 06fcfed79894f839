package manager

import (
	"bytes"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/testing/mysqltest"
	"cnmsql.co/operator/internal/protocol"
)

// client runs mysql or mysqldump and returns its output.
func (c *cluster) client(program, socket, user, password string, input []byte, args ...string) []byte {
	c.t.Helper()
	argv := mysqltest.Command(c.root, "usr/bin/"+program, append([]string{"--no-defaults", "--socket=" + socket, "--user=" + user}, args...)...).Args
	var errs bytes.Buffer
	// The exit status is read from standard error, because the reaper of this process can collect the child first.
	command := exec.CommandContext(c.t.Context(), "sh", append([]string{"-c", `"$@"; echo " exit status $?" >&2`, "sh"}, argv...)...)
	command.Env, command.Stdin, command.Stderr = []string{"MYSQL_PWD=" + password}, bytes.NewReader(input), &errs
	out, err := command.Output()
	if !bytes.HasSuffix(errs.Bytes(), []byte(" exit status 0\n")) {
		c.t.Fatalf("%s: %v: %s", program, err, &errs)
	}
	return out
}

// plainDump is mysqldump --all-databases of a server without the internal accounts.
func (c *cluster) plainDump() []byte {
	s := mysqltest.Start(c.t, "plain", mysqltest.Options{})
	defer s.Supervisor.Hold(0)
	c.must(s.SQL.OpenWrites(c.t.Context()))
	s.Exec(c.t, "CREATE DATABASE data", "CREATE TABLE data.t (id INT PRIMARY KEY)", "CREATE DATABASE shop", "CREATE TABLE shop.t (id INT PRIMARY KEY)",
		"INSERT INTO shop.t VALUES (7)", "DROP USER cnmsql_control@localhost, cnmsql_replication")
	return c.client("mysqldump", s.Socket, "root", mysqltest.Accounts.Root, nil, "--all-databases", "--set-gtid-purged=OFF")
}

func TestAClusterSurvivesADumpOfAllDatabases(t *testing.T) {
	mysqltest.OnlyMySQL(t, "repair by a restart") // see TestAMariaDBClusterSurvivesADumpOfAllDatabases
	mysqltest.Extended(t)
	inNamespaces(t)
	t.Parallel()
	c := newCluster(t, false)
	dump := c.plainDump()
	one := c.bootstrap()
	c.api.Change(func(o *api.Cluster) {
		o.Status.InstanceNames = []string{"c-1", "c-2"}
		enableSemiSync(&o.Spec)
	})
	two := c.start(2)
	two.await("a replica", 120*time.Second, acknowledging("c-1"))
	one.await("semi-synchronous", 30*time.Second, waitingForAcknowledgements)

	c.client("mysql", one.paths().Socket(), "root", "root-secret", dump)
	r := one.await("repaired", 60*time.Second, func(r protocol.Report) bool {
		return len(r.Accounts.Repaired) == 2 && len(r.Accounts.Problems) == 0
	})
	if r.Server.Restarts > 0 || !r.MySQL.Writable() {
		t.Errorf("the repair disturbed the primary: %+v", r)
	}
	r = two.await("stopped by the dump", 60*time.Second, func(r protocol.Report) bool { return r.MySQL != nil && r.MySQL.Replication.Broken() })
	t.Logf("the replica: %s, accounts %+v", r.MySQL.Replication.SQLError, r.Accounts)

	// The status advises reinit, which replaces the volume. A clone does not finish while a commit waits for a replica.
	c.api.Change(func(o *api.Cluster) { o.Spec.MinSyncReplicas, o.Spec.MySQL.SemiSync = 0, nil })
	one.await("asynchronous", 30*time.Second, func(r protocol.Report) bool { return writable(r) && !r.MySQL.SemiSync.SourceEnabled })
	two.stop()
	c.must(os.RemoveAll(filepath.Join(c.dir, "c-2")))
	two = c.start(2)
	two.await("a replica again", 120*time.Second, following("c-1"))

	// A restart makes the dump's accounts take effect. docs/troubleshooting.md restores root and app.
	one.supervisor.Kill()
	one.await("down", 30*time.Second, func(r protocol.Report) bool { return r.MySQL == nil })
	one.await("the primary again", 60*time.Second, writable)
	c.client("mysql", one.paths().Socket(), api.AccountControl, "control-secret", []byte(`FLUSH PRIVILEGES;
ALTER USER root@localhost IDENTIFIED WITH caching_sha2_password BY 'root-secret';
CREATE USER IF NOT EXISTS app IDENTIFIED BY 'app-secret';
GRANT ALL ON app.* TO app;`))
	executed := one.reporter.Fresh(t.Context()).MySQL.Executed
	two.await("caught up", 60*time.Second, func(r protocol.Report) bool {
		return following("c-1")(r) && r.MySQL.Executed.Equal(executed) && len(r.Accounts.Problems) == 0
	})
	if got := c.client("mysql", two.paths().Socket(), "root", "root-secret", []byte("SELECT id FROM shop.t"), "-N"); string(got) != "7\n" {
		t.Errorf("the replica has %q", got)
	}
	c.client("mysql", one.paths().Socket(), "app", "app-secret", []byte("CREATE TABLE app.t (id INT PRIMARY KEY)"))

	// The damage is done just before a crash, so that only the repair at start is left.
	c.client("mysql", one.paths().Socket(), "root", "root-secret", []byte("DROP USER cnmsql_control@localhost"))
	one.supervisor.Kill()
	one.await("down", 30*time.Second, func(r protocol.Report) bool { return r.MySQL == nil })
	one.await("the primary after a repair", 90*time.Second, writable)
	two.await("repaired by a restart", 120*time.Second, func(r protocol.Report) bool {
		return following("c-1")(r) && len(r.Accounts.Repaired) > 0 && len(r.Accounts.Problems) == 0 && r.Role.Errant.IsEmpty()
	})
}
