package group_test

import (
	"context"
	"database/sql"
	"fmt"
	"sync/atomic"
	"testing"
	"time"

	"github.com/onsi/gomega"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/replication/group"
	"cnmsql.co/operator/instance/testing/mysqltest"
	"cnmsql.co/operator/internal/protocol"
)

const (
	timeout = 3 * time.Minute
	poll    = 50 * time.Millisecond
	insert  = "INSERT INTO d.t VALUES ()"
)

// realMember is a real server.
type realMember struct {
	*mysqltest.Server
	sql *group.SQL
}

// realGroup is three servers, a, b and c.
type realGroup struct {
	a, b, c  realMember
	options  mysqltest.Options
	password atomic.Pointer[string]
	names    map[uint16]string
}

// newGroup starts the servers, but no group.
func newGroup(t *testing.T) *realGroup {
	g := &realGroup{options: mysqltest.NewGroup(t), names: map[uint16]string{}}
	g.password.Store(&mysqltest.Accounts.Replication.Password)
	g.a, g.b, g.c = g.start(t, "a"), g.start(t, "b"), g.start(t, "c")
	return g
}

func (g *realGroup) start(t *testing.T, name string) realMember {
	s := mysqltest.StartMember(t, name, g.options)
	g.names[uint16(s.Port)] = name
	return realMember{s, group.NewSQL(group.SQLOptions{
		SQL: s.SQL, User: mysqltest.Accounts.Replication.User,
		Password: func() (string, error) { return *g.password.Load(), nil },
		Instance: func(_ string, port uint16) string { return g.names[port] },
	})}
}

func (g *realGroup) all() []realMember { return []realMember{g.a, g.b, g.c} }

func (g *realGroup) seeds() []string { return []string{g.a.Address(), g.b.Address(), g.c.Address()} }

// form makes a the primary of all three, with the table d.t.
func (g *realGroup) form(t *testing.T) {
	t.Helper()
	must(t, g.a.sql.Bootstrap(t.Context()))
	g.a.await(t, "writable", (*protocol.MySQL).Writable)
	g.a.Exec(t, "CREATE DATABASE d", "CREATE TABLE d.t (i INT PRIMARY KEY AUTO_INCREMENT)")
	g.join(t, g.b)
	g.join(t, g.c)
}

func (g *realGroup) join(t *testing.T, m realMember) {
	t.Helper()
	must(t, m.sql.Join(t.Context(), g.seeds()))
	m.await(t, "ONLINE", func(s *protocol.MySQL) bool { return s.Group.Serves() })
}

func (m realMember) read(t *testing.T) *protocol.MySQL {
	t.Helper()
	s, err := m.sql.Read(t.Context())
	must(t, err)
	return s
}

func (m realMember) await(t *testing.T, what string, holds func(*protocol.MySQL) bool) *protocol.MySQL {
	t.Helper()
	var s *protocol.MySQL
	gomega.NewWithT(t).Eventually(func() (err error) {
		if s, err = m.sql.Read(t.Context()); err == nil && !holds(s) {
			err = fmt.Errorf("executed %s, group %+v", s.Executed, *s.Group)
		}
		return err
	}, timeout, poll).Should(gomega.Succeed(), "%s: %s", m.Name, what)
	return s
}

func (m realMember) awaitState(t *testing.T, state api.GroupMemberState) *protocol.MySQL {
	t.Helper()
	return m.await(t, string(state), func(s *protocol.MySQL) bool { return s.Group.State == state })
}

// session runs statements in a client's session that stays open.
func (m realMember) session(t *testing.T, statements ...string) *sql.Conn {
	t.Helper()
	conn, err := m.DB(t).Conn(t.Context())
	must(t, err)
	t.Cleanup(func() { _ = conn.Close() })
	for _, statement := range statements {
		_, err := conn.ExecContext(t.Context(), statement)
		must(t, err)
	}
	return conn
}

// backlog makes m receive transactions that a client's lock keeps it from applying.
func (m realMember) backlog(t *testing.T, primary realMember) {
	t.Helper()
	before := primary.read(t).Executed
	m.await(t, "caught up", func(s *protocol.MySQL) bool { return before.Minus(s.Executed).IsEmpty() })
	m.session(t, "LOCK TABLE d.t READ")
	for range 10 {
		primary.Exec(t, insert)
	}
	m.await(t, "a backlog", func(s *protocol.MySQL) bool { return s.Unapplied().Count() == 10 })
}

// readsDuring runs do, and fails if meanwhile a Read fails. It logs the slowest.
func (m realMember) readsDuring(t *testing.T, do func(context.Context) error) {
	t.Helper()
	began, done := time.Now(), make(chan error, 1)
	go func() { done <- do(t.Context()) }()
	var slowest time.Duration
	for {
		at := time.Now()
		m.read(t)
		slowest = max(slowest, time.Since(at))
		select {
		case err := <-done:
			must(t, err)
			t.Logf("took %s; the slowest read took %s", time.Since(began).Round(time.Millisecond), slowest)
			return
		case <-time.After(poll):
		}
	}
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// story runs parts in order, each from where the last one left the group.
func story(t *testing.T, g *realGroup, parts ...part) {
	for _, p := range parts {
		if !t.Run(p.name, func(t *testing.T) { p.run(t, g) }) {
			return
		}
	}
}

type part struct {
	name string
	run  func(*testing.T, *realGroup)
}
