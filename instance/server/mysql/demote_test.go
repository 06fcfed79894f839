package mysql_test

import (
	"context"
	"database/sql"
	"errors"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/onsi/gomega"

	"cnmsql.co/operator/instance/server/mysql"
	"cnmsql.co/operator/instance/testing/mysqltest"
)

var demoteNow = mysql.DemoteOptions{DrainAfter: 0}

// unacknowledged starts a writable primary whose commits wait for an acknowledgement that never comes.
func unacknowledged(t *testing.T) *mysqltest.Server {
	t.Helper()
	s := mysqltest.Start(t, "alone", mysqltest.Options{})
	must(t, s.SQL.OpenWrites(t.Context()))
	s.Exec(t, "CREATE DATABASE app", "CREATE TABLE app.t (id INT PRIMARY KEY, v INT)",
		"CREATE USER client@'%' IDENTIFIED BY 'x'", "GRANT ALL ON app.* TO client@'%'")
	must(t, s.SQL.SetSemiSync(t.Context(), true, false, 1))
	return s
}

// client is one connection of an application.
func client(t *testing.T, s *mysqltest.Server) *sql.Conn {
	t.Helper()
	c, err := s.Client(t, "client", "x").Conn(t.Context())
	must(t, err)
	return c
}

// later runs statements in the background and yields the error of the last one.
func later(c *sql.Conn, statements ...string) <-chan error {
	done := make(chan error, 1)
	go func() {
		var err error
		for _, q := range statements {
			if _, err = c.ExecContext(context.Background(), q); err != nil {
				break
			}
		}
		done <- err
	}()
	return done
}

func TestNoCommitSucceedsWithoutAcknowledgement(t *testing.T) {
	mysqltest.OnlyMySQL(t, "way to end a commit's wait without answering its group")
	t.Parallel()
	g := gomega.NewWithT(t)
	s := unacknowledged(t)
	ctx := t.Context()
	// Only the leader of a commit group waits for the acknowledgement. The others wait for the leader.
	committing := func() string {
		return s.Query(t, "SELECT COUNT(*) FROM information_schema.processlist WHERE INFO IS NOT NULL AND ID <> CONNECTION_ID() AND USER IN ('client', 'cnmsql_control')")
	}

	// Set up a waiting autocommit, a waiting multi-statement transaction, the manager's own waiting writer, an open
	// transaction, and a statement that waits for a lock.
	waiter := later(client(t, s), "INSERT INTO app.t VALUES (1, 1)")
	long := later(client(t, s), "BEGIN", "INSERT INTO app.t VALUES (2, 1)", "COMMIT")
	stamp := make(chan error, 1)
	go func() { stamp <- s.SQL.Execute(context.Background(), "INSERT INTO app.t VALUES (3, 1)") }()
	g.Eventually(committing).WithTimeout(waitTimeout).Should(gomega.Equal("3"))
	g.Eventually(func() int { return read(t, s).SemiSync.Waiting }).WithTimeout(waitTimeout).Should(gomega.BeNumerically(">", 0))
	open := client(t, s)
	must(t, <-later(open, "BEGIN", "INSERT INTO app.t VALUES (4, 1)"))
	blocked := later(client(t, s), "INSERT INTO app.t VALUES (4, 2)")
	idle := client(t, s)
	must(t, <-later(idle, "DO 1"))

	// A client that keeps reconnecting.
	var answered atomic.Int64
	stop := make(chan struct{})
	pest := make(chan struct{})
	go func() {
		defer close(pest)
		db := s.Client(t, "client", "x")
		for i := 100; ; i++ {
			select {
			case <-stop:
				return
			default:
			}
			ctx, cancel := context.WithTimeout(context.Background(), 5*time.Second)
			if _, err := db.ExecContext(ctx, "INSERT INTO app.t VALUES (?, 1)", i); err == nil {
				answered.Add(1)
			}
			cancel()
		}
	}()

	began := time.Now()
	if err := s.SQL.Demote(ctx, mysql.DemoteOptions{DrainAfter: 200 * time.Millisecond}); err != nil {
		t.Fatal(err)
	}
	t.Logf("demoted after %v", time.Since(began))
	m := read(t, s)
	if m.Writable() || !m.SuperReadOnly {
		t.Errorf("the server is writable: %+v", m)
	}
	for name, done := range map[string]<-chan error{"the waiting commit": waiter, "the waiting transaction": long, "the blocked statement": blocked} {
		select {
		case err := <-done:
			if err == nil {
				t.Errorf("%s was answered OK", name)
			}
		case <-time.After(waitTimeout):
			t.Errorf("%s was not answered at all", name)
		}
	}
	must(t, <-stamp) // no client sees this result
	for name, c := range map[string]*sql.Conn{"the open transaction": open, "the idle client": idle} {
		if _, err := c.ExecContext(ctx, "COMMIT"); err == nil {
			t.Errorf("%s still has its connection", name)
		}
	}
	close(stop)
	<-pest
	if n := answered.Load(); n > 0 {
		t.Errorf("%d writes were answered OK while the server stepped down", n)
	}
	// Commits whose clients got no result exist, and are part of the handoff. So may the blocked statement be: killing
	// the open transaction unblocks it just before it is killed itself.
	if rows := s.Query(t, "SELECT GROUP_CONCAT(id ORDER BY id) FROM app.t WHERE id < 100"); rows != "1,2,3" && rows != "1,2,3,4" {
		t.Errorf("rows %s", rows)
	}
}

func TestIdlePrimaryStepsDownAtOnceAndKillsClients(t *testing.T) {
	t.Parallel()
	s := unacknowledged(t)
	idle := client(t, s)
	must(t, <-later(idle, "DO 1"))
	must(t, s.SQL.Demote(t.Context(), mysql.DemoteOptions{DrainAfter: 24 * time.Hour}))
	if _, err := idle.ExecContext(t.Context(), "DO 1"); err == nil {
		t.Error("the idle client still has its connection")
	}
	refused := byFlavor(t, "3032", "1203")
	if err := s.Client(t, "client", "x").PingContext(t.Context()); err == nil || !strings.Contains(err.Error(), refused) {
		t.Errorf("a client that reconnects gets: %v, want error %s", err, refused)
	}
	// If no commit was waiting, the source side stays enabled. A later step disables it.
	if !read(t, s).SemiSync.SourceEnabled {
		t.Error("semi-sync was disabled needlessly")
	}
	must(t, s.SQL.Demote(t.Context(), demoteNow)) // idempotent
	if !read(t, s).Offline {
		t.Error("clients are admitted")
	}
	must(t, s.SQL.AdmitClients(t.Context()))
	must(t, s.Client(t, "client", "x").PingContext(t.Context()))
	must(t, s.SQL.Demote(t.Context(), demoteNow))
	must(t, s.SQL.OpenWrites(t.Context()))
	if read(t, s).Offline {
		t.Error("a writable server refuses clients")
	}
}

func TestTransactionsMayFinishDuringDrain(t *testing.T) {
	t.Parallel()
	g := gomega.NewWithT(t)
	s := mysqltest.Start(t, "alone", mysqltest.Options{})
	must(t, s.SQL.OpenWrites(t.Context()))
	s.Exec(t, "CREATE DATABASE app", "CREATE TABLE app.t (id INT PRIMARY KEY, v INT)",
		"CREATE USER client@'%' IDENTIFIED BY 'x'", "GRANT ALL ON app.* TO client@'%'")
	slow := later(client(t, s), "INSERT INTO app.t SELECT 1, SLEEP(5)")
	g.Eventually(func() string {
		return s.Query(t, "SELECT COUNT(*) FROM information_schema.processlist WHERE STATE = 'User sleep'")
	}).WithTimeout(waitTimeout).Should(gomega.Equal("1"))
	must(t, s.SQL.Demote(t.Context(), mysql.DemoteOptions{DrainAfter: 20 * time.Second}))
	// Its client may be disconnected between the commit and the response.
	<-slow
	if n := s.Query(t, "SELECT COUNT(*) FROM app.t"); n != "1" {
		t.Errorf("%s rows: the transaction was ended", n)
	}
}

func TestFailedStepDownIsUndone(t *testing.T) {
	mysqltest.OnlyMySQL(t, "way to end a commit's wait without answering its group")
	t.Parallel()
	s := unacknowledged(t)
	ctx := t.Context()
	waiter := later(client(t, s), "INSERT INTO app.t VALUES (7, 1)")
	gomega.NewWithT(t).Eventually(func() int { return read(t, s).SemiSync.Waiting }).WithTimeout(waitTimeout).Should(gomega.BeNumerically(">", 0))
	// A session of the control account is not killed, and holds the lock that the statement waits for.
	holder := mysql.Open(mysql.Options{Dialect: mysqltest.Dialect(t), Socket: s.Socket, User: mysqltest.Accounts.Control.User, Password: func() (string, error) {
		return mysqltest.Accounts.Control.Password, nil
	}})
	defer holder.Close()
	held := make(chan error, 1)
	go func() { held <- holder.Execute(context.Background(), "INSERT INTO app.t SELECT 1, SLEEP(6)") }()
	gomega.NewWithT(t).Eventually(func() string {
		return s.Query(t, "SELECT COUNT(*) FROM information_schema.processlist WHERE STATE = 'User sleep'")
	}).WithTimeout(waitTimeout).Should(gomega.Equal("1"))

	short, cancel := context.WithTimeout(ctx, 2*time.Second)
	defer cancel()
	err := s.SQL.Demote(short, demoteNow)
	if !errors.Is(err, context.DeadlineExceeded) {
		t.Fatalf("demoted: %v", err)
	}
	// A killed statement may take a moment to end. The lock is held for longer than this timeout.
	gomega.NewWithT(t).Eventually(func() string {
		return s.Query(t, "SELECT COUNT(*) FROM information_schema.processlist WHERE STATE LIKE 'Waiting for%lock'")
	}).WithTimeout(2*time.Second).Should(gomega.Equal("0"), "statements that still wait for a lock")
	m := read(t, s)
	if m.ReadOnly || m.SuperReadOnly {
		t.Errorf("the failed step-down took effect: %+v", m)
	}
	// Demote had released the waiting commit. New commits wait again.
	if err := <-waiter; err == nil {
		t.Error("the waiting commit was answered OK")
	}
	if !m.SemiSync.SourceEnabled {
		t.Error("commits no longer wait for acknowledgements")
	}
	must(t, s.SQL.SetSemiSync(ctx, false, false, 0))
	if err := <-held; err != nil && !strings.Contains(err.Error(), "killed") {
		t.Log(err)
	}
	if m := read(t, s); m.ReadOnly || m.SuperReadOnly {
		t.Errorf("the failed step-down took effect later: %+v", m)
	}
}

func TestStepDownSucceedsAtConnectionLimit(t *testing.T) {
	t.Parallel()
	s := mysqltest.Start(t, "alone", mysqltest.Options{Parameters: map[string]string{"max_connections": "20"}})
	must(t, s.SQL.OpenWrites(t.Context()))
	s.Exec(t, "CREATE DATABASE app", "CREATE USER client@'%' IDENTIFIED BY 'x'", "GRANT ALL ON app.* TO client@'%'")
	read(t, s)
	db := s.Client(t, "client", "x")
	for refused := false; !refused; {
		_, err := db.Conn(t.Context())
		refused = err != nil
	}
	// Also take the connection that is reserved for administrators, as soon as the refused client has freed it.
	admin := s.DB(t)
	var root *sql.Conn
	gomega.NewWithT(t).Eventually(func() (err error) {
		root, err = admin.Conn(t.Context())
		return err
	}).WithTimeout(waitTimeout).Should(gomega.Succeed())
	defer root.Close()
	must(t, s.SQL.Demote(t.Context(), demoteNow))
}
