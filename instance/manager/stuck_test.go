package manager

import (
	"context"
	"database/sql"
	"net"
	"os"
	"path/filepath"
	"strconv"
	"testing"
	"time"

	driver "github.com/go-sql-driver/mysql"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/testing/mysqltest"
	"cnmsql.co/operator/internal/protocol"
	"cnmsql.co/operator/internal/testing/tier"
)

// client is an application's connections to an instance.
func (m *member) client() *sql.DB {
	m.c.t.Helper()
	o := driver.NewConfig()
	o.Net, o.Addr, o.User, o.Passwd, o.DBName = "tcp", net.JoinHostPort(m.Listen, strconv.Itoa(int(m.port(m.Instance)))), "app", "app-secret", "app"
	o.TLSConfig, o.Logger = "skip-verify", &driver.NopLogger{}
	connector, err := driver.NewConnector(o)
	m.c.must(err)
	db := sql.OpenDB(connector)
	m.c.t.Cleanup(func() { _ = db.Close() })
	return db
}

// The only acknowledging replica loses its data while an application writes. The commit that waits for it would block
// its re-clone until spec.mysql.semiSync.timeoutMillis expires.
func TestOnlyAcknowledgingReplicaIsReclonedWhileCommitsWait(t *testing.T) {
	tier.Slow(t)
	mysqltest.OnlyMySQL(t, "CLONE") // see TestACopyFinishesAlthoughCommitsWaitForTheJoiner
	inNamespaces(t)
	t.Parallel()
	c := newCluster(t, true)
	one := c.bootstrap()
	c.api.Change(func(o *api.Cluster) { o.Status.InstanceNames = []string{"c-1", "c-2"} })
	two := c.start(2)
	two.await("a replica", 120*time.Second, acknowledging("c-1"))
	app := one.client()
	for _, statement := range []string{"CREATE TABLE t (id INT PRIMARY KEY)", "INSERT INTO t VALUES (1)"} {
		if _, err := app.ExecContext(t.Context(), statement); err != nil {
			t.Fatal(err)
		}
	}
	two.stop()
	c.must(os.RemoveAll(filepath.Join(c.dir, "c-2", "data")))
	told := make(chan error, 1)
	go func() {
		_, err := app.ExecContext(context.WithoutCancel(t.Context()), "INSERT INTO t VALUES (2)")
		told <- err
	}()
	one.await("waiting for an acknowledgement", 30*time.Second, func(r protocol.Report) bool { return r.MySQL != nil && r.MySQL.SemiSync.Waiting > 0 })
	two = c.start(2)
	two.await("cloning without progress", 90*time.Second, func(r protocol.Report) bool { return r.Provision != nil && r.Provision.Stalled })
	select {
	case err := <-told:
		t.Fatalf("the commit returned before it was released: %v", err)
	default:
	}
	asked := time.Now()
	c.must(one.replication.Async.SetSemiSync(t.Context(), protocol.SemiSyncSettings{WaitFor: 1, Generation: 1, LetGo: true}))
	select {
	case err := <-told:
		if err == nil {
			t.Error("the client saw its commit succeed without an acknowledgement")
		}
	case <-time.After(time.Minute):
		t.Fatal("the client still waits")
	}
	two.await("a replica again", 120*time.Second, func(r protocol.Report) bool {
		if r.Provision != nil && r.Provision.Attempts > 1 {
			t.Fatalf("the clone has failed: %+v", r.Provision)
		}
		return acknowledging("c-1")(r)
	})
	t.Logf("cloned %s after the commit was released", time.Since(asked).Round(time.Millisecond))
	one.await("open", 10*time.Second, waitingForAcknowledgements)
	if n := one.replication.Async.Reasserts(); n != 0 {
		t.Errorf("%d reasserts", n)
	}
	if _, err := app.ExecContext(t.Context(), "INSERT INTO t VALUES (3)"); err != nil {
		t.Errorf("afterwards: %v", err)
	}
	var n int
	c.must(app.QueryRowContext(t.Context(), "SELECT COUNT(*) FROM t").Scan(&n))
	if n != 3 {
		t.Errorf("%d rows, want 3: a released commit is kept", n)
	}
}

// A replica receives a commit without acknowledging it, and reconnects. No later commit comes to acknowledge it with.
func TestUnacknowledgeableCommitIsReleased(t *testing.T) {
	mysqltest.Extended(t)
	mysqltest.OnlyMySQL(t, "releasing commits without a restart") // see package liveness
	inNamespaces(t)
	t.Parallel()
	c := newCluster(t, true)
	c.api.Change(func(o *api.Cluster) { o.Spec.Replication.Heartbeat = &api.HeartbeatConfiguration{Enabled: new(false)} })
	one := c.bootstrap()
	c.api.Change(func(o *api.Cluster) { o.Status.InstanceNames = []string{"c-1", "c-2"} })
	two := c.start(2)
	two.await("a replica", 120*time.Second, acknowledging("c-1"))
	app := one.client()
	_, err := app.ExecContext(t.Context(), "CREATE TABLE t (id INT PRIMARY KEY)")
	c.must(err)

	resume, err := two.replication.Async.Pause(t.Context())
	c.must(err)
	c.must(two.server.SetSemiSync(t.Context(), false, false, 0))
	result := make(chan error, 1)
	go func() {
		_, err := app.ExecContext(t.Context(), "INSERT INTO t VALUES (1)")
		result <- err
	}()
	before := one.await("waiting", 30*time.Second, func(r protocol.Report) bool { return r.MySQL != nil && r.MySQL.SemiSync.Waiting > 0 })
	two.await("ahead", 30*time.Second, func(r protocol.Report) bool { return !before.MySQL.Executed.Contains(r.MySQL.Held()) })
	resume()

	select {
	case err := <-result:
		if err == nil {
			t.Error("the client saw a commit succeed that was not acknowledged")
		}
	case <-time.After(90 * time.Second):
		t.Fatal("the commit still waits")
	}
	after := one.await("writable again", 60*time.Second, func(r protocol.Report) bool {
		return waitingForAcknowledgements(r) && !r.MySQL.Offline && !r.MySQL.Executed.Equal(before.MySQL.Executed)
	})
	_, err = one.client().ExecContext(t.Context(), "INSERT INTO t VALUES (2)")
	c.must(err)
	if after.Server.Restarts != 0 {
		t.Errorf("the server was restarted: %+v", after.Server)
	}
}
