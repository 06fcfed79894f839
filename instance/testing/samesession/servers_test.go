package samesession

import (
	"database/sql"
	"fmt"
	"testing"

	"cnmsql.co/operator/instance/testing/mysqltest"
	"cnmsql.co/operator/internal/mysql/flavor"
)

const password = "a password of over 20 bytes, é"

var app = identity{user: "app", password: password}

type server struct {
	*mysqltest.Server
	address string
	admin   *sql.DB
}

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// startServers starts two unrelated writable servers with the same accounts.
func startServers(t *testing.T) (a, b *server) {
	o := mysqltest.Options{PKI: mysqltest.NewPKI(t)}
	a, b = &server{Server: mysqltest.New(t, "a", o)}, &server{Server: mysqltest.New(t, "b", o)}
	for _, s := range []*server{a, b} {
		s.FromTemplate(t)
		s.Supervisor.Start()
	}
	writable, defaultRole := []string{flavor.OpenForWrites, flavor.AdmitClients}, "SET DEFAULT ROLE reader TO other"
	if !mysqltest.IsMySQL(t) {
		writable, defaultRole = []string{"SET GLOBAL read_only = OFF", "SET GLOBAL max_user_connections = 0"}, "SET DEFAULT ROLE reader FOR other"
	}
	for _, s := range []*server{a, b} {
		s.Run(t)
		s.address, s.admin = fmt.Sprintf("127.0.0.1:%d", s.Port), s.Control(t)
		s.exec(t, writable...)
		s.admin = s.DB(t)
		s.admin.SetMaxIdleConns(workers)
		s.exec(t, "SET GLOBAL innodb_flush_log_at_trx_commit = 0, sync_binlog = 0, local_infile = 1, max_allowed_packet = 33554432, interactive_timeout = 7777")
		s.createAccounts(t)
		s.exec(t, defaultRole)
	}
	return a, b
}

func (s *server) createAccounts(t *testing.T) {
	s.exec(t, "CREATE DATABASE guarded", "CREATE TABLE guarded.t (i INT PRIMARY KEY)", "CREATE ROLE reader", "GRANT SELECT ON guarded.* TO reader")
	for _, user := range []string{"app", "other"} {
		s.createUser(t, user, "")
		s.exec(t, "GRANT ALL ON `w%`.* TO "+user, "GRANT RELOAD ON *.* TO "+user, "GRANT reader TO "+user)
	}
}

func (s *server) createUser(t *testing.T, user, options string) {
	t.Helper()
	s.exec(t, fmt.Sprintf("CREATE USER %s IDENTIFIED BY '%s' %s", user, password, options))
}

func (s *server) exec(t *testing.T, statements ...string) {
	t.Helper()
	for _, text := range statements {
		if _, err := s.admin.Exec(text); err != nil {
			t.Fatalf("%s: %v", text, err)
		}
	}
}

// open connects for the rest of the test.
func open(t *testing.T, address string, who identity) *client {
	t.Helper()
	c, err := connect(address, who)
	check(t, err)
	t.Cleanup(func() { c.conn.Close() })
	return c
}

// must runs a query that must succeed, and returns its first value.
func (c *client) must(t *testing.T, text string) string {
	t.Helper()
	r := c.query(text)
	if r.err != nil {
		t.Fatalf("%s: %v", text, r.err)
	}
	return r.value()
}
