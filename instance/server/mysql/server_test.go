package mysql_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/onsi/gomega"

	"cnmsql.co/operator/instance/server/mysql"
	"cnmsql.co/operator/instance/testing/mysqltest"
	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/protocol"
)

const waitTimeout = 60 * time.Second

// read returns the facts, or fails the test.
func read(t testing.TB, s *mysqltest.Server) *protocol.MySQL {
	t.Helper()
	m, err := s.SQL.Read(t.Context())
	if err != nil {
		t.Fatalf("%s: %v", s.Name, err)
	}
	return m
}

// byFlavor chooses by the server under test.
func byFlavor[T any](t testing.TB, onMySQL, onMariaDB T) T {
	t.Helper()
	if mysqltest.IsMySQL(t) {
		return onMySQL
	}
	return onMariaDB
}

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func TestFactsAreReadOverTheOpenConnections(t *testing.T) {
	s := mysqltest.Start(t, "one", mysqltest.Options{})
	const sessions = "SELECT GROUP_CONCAT(ID ORDER BY ID) FROM information_schema.processlist WHERE USER = 'cnmsql_control'"
	spares := s.Query(t, sessions)
	for range 200 {
		read(t, s)
	}
	if after := s.Query(t, sessions); after != spares || strings.Count(spares, ",") != 4 {
		t.Errorf("the sessions are %s, and were %s; want the same five", after, spares)
	}

	t.Run("a server that hangs is an error in time", func(t *testing.T) {
		defer s.Hang(t)()
		ctx, cancel := context.WithTimeout(t.Context(), 200*time.Millisecond)
		defer cancel()
		if _, err := s.SQL.Read(ctx); err == nil {
			t.Error("a hung server was read")
		}
	})
	t.Run("settings for sessions do not change what is read", func(t *testing.T) {
		s.Exec(t, "SET GLOBAL sql_mode = 'ANSI_QUOTES,NO_BACKSLASH_ESCAPES,NO_ZERO_DATE,STRICT_ALL_TABLES'", "SET GLOBAL time_zone = '+05:00'")
		other := mysql.Open(mysql.Options{Dialect: mysqltest.Dialect(t), Socket: s.Socket, User: mysqltest.Accounts.Control.User, Password: func() (string, error) {
			return mysqltest.Accounts.Control.Password, nil
		}})
		defer other.Close()
		if _, err := other.Read(t.Context()); err != nil {
			t.Error(err)
		}
	})
}

func TestOpenWritesRespectsMayOpen(t *testing.T) {
	t.Parallel()
	var forbidden error
	s := mysqltest.Start(t, "one", mysqltest.Options{MySQL: mysql.Options{MayOpen: func() error { return forbidden }}})
	forbidden = errors.New("the lease is lost")
	if err := s.SQL.OpenWrites(t.Context()); !errors.Is(err, forbidden) {
		t.Fatalf("opened: %v", err)
	}
	if m := read(t, s); !m.ReadOnly || !m.SuperReadOnly {
		t.Fatalf("writable: %+v", m)
	}
	forbidden = nil
	must(t, s.SQL.OpenWrites(t.Context()))
	must(t, s.SQL.OpenWrites(t.Context()))
	if m := read(t, s); !m.Writable() {
		t.Fatalf("not writable: %+v", m)
	}
	must(t, s.SQL.SetReadOnly(t.Context()))
	must(t, s.SQL.SetReadOnly(t.Context()))
	if m := read(t, s); m.Writable() || !m.SuperReadOnly {
		t.Fatalf("writable: %+v", m)
	}
}

// A server thread may stall in the statement that makes the server writable. If the server is made read-only meanwhile,
// it must stay read-only.
func TestAbandonedOpenWritesDoesNotRunLate(t *testing.T) {
	t.Parallel()
	for name, closed := range map[string]func(*mysql.Server) error{
		"it is read-only": func(s *mysql.Server) error { return s.Demote(t.Context(), demoteNow) },
		"it is found read-only": func(s *mysql.Server) error {
			m, err := s.Read(t.Context())
			if err == nil && !m.Closed() {
				err = errors.New("it is writable")
			}
			return err
		},
	} {
		t.Run(name, func(t *testing.T) {
			s := mysqltest.Start(t, "one", mysqltest.Options{})
			late, deliver := lateWith(t, s, s.SQL.Dialect().Writes.Open)
			ctx, cancel := context.WithTimeout(t.Context(), time.Second)
			defer cancel()
			if err := late.OpenWrites(ctx); !errors.Is(err, context.DeadlineExceeded) {
				t.Fatalf("opened: %v", err)
			}
			must(t, closed(late))
			late.Close()
			deliver()
			if m := read(t, s); !m.Closed() {
				t.Errorf("opened later: %+v", m)
			}
		})
	}
}

func TestAbandonedAckCountChangeDoesNotRunLate(t *testing.T) {
	t.Parallel()
	s := mysqltest.Start(t, "one", mysqltest.Options{})
	names, most := mysqltest.Flavor(t).SemiSync, byFlavor(t, 2, 1)
	must(t, s.SQL.SetSemiSync(t.Context(), true, false, most))
	for _, c := range []struct {
		statement string
		source    bool
		waitFor   int
	}{
		{flavor.SetGlobal(names.WaitForReplicaCount, "1"), true, 1},
		{flavor.SetGlobal(names.SourceEnabled, "OFF"), false, 0},
	} {
		t.Run(c.statement, func(t *testing.T) {
			if c.source {
				mysqltest.OnlyMySQL(t, "acknowledgement count")
			}
			late, deliver := lateWith(t, s, c.statement)
			ctx, cancel := context.WithTimeout(t.Context(), time.Second)
			defer cancel()
			if err := late.SetSemiSync(ctx, c.source, false, c.waitFor); !errors.Is(err, context.DeadlineExceeded) {
				t.Fatalf("set: %v", err)
			}
			must(t, late.SetSemiSync(t.Context(), true, false, most))
			late.Close()
			deliver()
			if got := read(t, s).SemiSync; !got.SourceEnabled || got.WaitFor != most {
				t.Errorf("set later: %+v", got)
			}
		})
	}
}

// lateWith connects to a server through a proxy that delays one statement.
func lateWith(t *testing.T, s *mysqltest.Server, statement string) (late *mysql.Server, deliver func()) {
	t.Helper()
	socket, deliver := holdBack(t, s.Socket, statement)
	control := mysqltest.Accounts.Control
	return mysql.Open(mysql.Options{Dialect: mysqltest.Dialect(t), Socket: socket, User: control.User, Password: func() (string, error) { return control.Password, nil }}), deliver
}

// holdBack proxies a socket and delays one statement until deliver is called, even if its client has disconnected.
// deliver returns when all connections have closed.
func holdBack(t *testing.T, to, statement string) (socket string, deliver func()) {
	t.Helper()
	socket = filepath.Join(filepath.Dir(to), "way.sock")
	l, err := net.Listen("unix", socket)
	must(t, err)
	t.Cleanup(func() { _ = l.Close() })
	delivered := make(chan struct{})
	var answers sync.WaitGroup
	go func() {
		for {
			in, err := l.Accept()
			if err != nil {
				return
			}
			out, err := net.DialUnix("unix", nil, &net.UnixAddr{Name: to, Net: "unix"})
			if err != nil {
				_ = in.Close()
				continue
			}
			answers.Go(func() {
				_, _ = io.Copy(in, out)
				_, _ = io.Copy(io.Discard, out)
				_ = in.Close()
			})
			go func() {
				defer func() { _ = out.CloseWrite() }()
				text := make([]byte, 1<<16)
				for {
					n, err := in.Read(text)
					if err != nil {
						return
					}
					if bytes.Contains(text[:n], []byte(statement)) {
						<-delivered
					}
					_, _ = out.Write(text[:n])
				}
			}()
		}
	}()
	return socket, func() {
		close(delivered)
		answers.Wait()
	}
}

// The user sets super_read_only while a statement runs. The server is not read-only until that statement ends, whatever
// the variable shows. Its commit would be missing from the handoff.
func TestServerIsReadOnlyOnlyWithNoCommitInFlight(t *testing.T) {
	t.Parallel()
	g := gomega.NewWithT(t)
	s := mysqltest.Start(t, "one", mysqltest.Options{})
	must(t, s.SQL.OpenWrites(t.Context()))
	s.Exec(t, "CREATE DATABASE app", "CREATE TABLE app.t (id INT PRIMARY KEY)")
	holder, err := s.DB(t).Conn(t.Context())
	must(t, err)
	must(t, <-later(holder, "DO GET_LOCK('held', 0)"))
	writer, err := s.DB(t).Conn(t.Context())
	must(t, err)
	writes := later(writer, "INSERT INTO app.t SELECT GET_LOCK('held', 600)")
	state := func(like string) func() string {
		return func() string {
			return s.Query(t, "SELECT COUNT(*) FROM information_schema.processlist WHERE STATE LIKE '"+like+"'")
		}
	}
	g.Eventually(state("User lock")).WithTimeout(waitTimeout).Should(gomega.Equal("1"))
	person, err := s.Control(t).Conn(t.Context())
	must(t, err)
	closes := later(person, s.SQL.Dialect().Writes.Close)
	g.Eventually(state("Waiting for%lock")).WithTimeout(waitTimeout).Should(gomega.Equal("1"))
	before := read(t, s)
	t.Logf("while the statement runs: read_only %t, super_read_only %t", before.ReadOnly, before.SuperReadOnly)
	if before.Closed() {
		t.Error("the server counts as read-only with a commit in flight")
	}
	must(t, <-later(holder, "DO RELEASE_LOCK('held')"))
	must(t, <-writes)
	must(t, <-closes)
	after := read(t, s)
	if !after.Closed() || after.Executed.Equal(before.Executed) {
		t.Errorf("closed %t with %s, before %s", after.Closed(), after.Executed, before.Executed)
	}
}

// awkward are passwords that break option files, connection strings, shells and statements.
var awkward = []string{"a#b", "a'b", `a"b`, `a\\b`, `a\`, "a;b", "a b", " a ", "%p@/:?", "é", "日本", "a\tb", "--x", "`a`", "${a}$(b)", strings.Repeat("x", 32)}

func TestAwkwardPasswordsWorkForTheManagerAndForReplication(t *testing.T) {
	t.Parallel()
	g := gomega.NewWithT(t)
	pki := mysqltest.NewPKI(t)
	client := pki.Issue(t, "cnmsql-replication")
	source := mysqltest.Start(t, "source", mysqltest.Options{PKI: pki})
	replica := mysqltest.Start(t, "replica", mysqltest.Options{PKI: pki})
	must(t, source.SQL.OpenWrites(t.Context()))
	for _, password := range awkward {
		quoted := "'" + strings.NewReplacer(`\`, `\\`, `'`, `''`).Replace(password) + "'"
		// Not replicated: the replica's own manager would be locked out with its next connection.
		source.Exec(t, "SET SESSION sql_mode = '', sql_log_bin = 0", fmt.Sprintf("ALTER USER cnmsql_control@localhost IDENTIFIED BY %s", quoted),
			fmt.Sprintf("ALTER USER cnmsql_replication@'%%' IDENTIFIED BY %s", quoted))
		manager := mysql.Open(mysql.Options{Dialect: mysqltest.Dialect(t), Socket: source.Socket, User: "cnmsql_control", Password: func() (string, error) { return password, nil }})
		if err := manager.Ping(t.Context()); err != nil {
			t.Errorf("the manager with password %q: %v", password, err)
		}
		manager.Close()
		to := source.Source(client)
		to.Password = password
		// The previous source may still be sending.
		g.Eventually(func() error { return replica.Follow(t.Context(), to) }).WithTimeout(waitTimeout).Should(gomega.Succeed())
		g.Eventually(func() bool { return read(t, replica).Replication.Connected }).WithTimeout(waitTimeout).
			Should(gomega.BeTrue(), "replication with password %q", password)
	}
	stranger := source.Source(pki.Issue(t, "stranger"))
	stranger.Password = awkward[len(awkward)-1]
	g.Eventually(func() error { return replica.Follow(t.Context(), stranger) }).WithTimeout(waitTimeout).Should(gomega.Succeed())
	g.Eventually(func() int { return read(t, replica).Replication.IOErrno }).WithTimeout(waitTimeout).Should(gomega.Equal(1045), "a certificate with another subject")
	for _, password := range []string{"a\n", "a\x00b", strings.Repeat("x", 33), ""} {
		to := source.Source(client)
		to.Password = password
		err := replica.Follow(t.Context(), to)
		if err == nil || (password != "" && strings.Contains(err.Error(), password)) {
			t.Errorf("replication with password %q: %v", password, err)
		}
	}
}
