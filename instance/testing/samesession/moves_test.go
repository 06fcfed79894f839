package samesession

import (
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"cnmsql.co/operator/instance/testing/mysqltest"
	"cnmsql.co/operator/internal/proxy"
	"cnmsql.co/operator/internal/proxy/rolestream"
)

func (c *client) expect(t *testing.T, query, want string) {
	t.Helper()
	if got := c.must(t, query); got != want {
		t.Errorf("%s: got %q, want %q", query, got, want)
	}
}

// run runs a script that must succeed, and returns the last response.
func (c *client) run(t *testing.T, s script) (last response) {
	t.Helper()
	for _, commands := range s {
		last = c.start(commands)()[0]
		check(t, last.err)
	}
	return last
}

func (c *client) expectClosed(t *testing.T) {
	t.Helper()
	c.conn.SetReadDeadline(time.Now().Add(timeout))
	if _, err := io.Copy(io.Discard, c.in); errors.Is(err, os.ErrDeadlineExceeded) {
		t.Error("the connection is still open")
	}
}

func expectError(t *testing.T, err error, want uint16) {
	t.Helper()
	if number(err) != want || errors.Is(err, errSequence) {
		t.Errorf("got %v, want error %d", err, want)
	}
}

func movesToOtherGlobals(t *testing.T, a, b *server) {
	b.exec(t, "SET GLOBAL time_zone = '+05:00', sql_mode = 'ANSI', div_precision_increment = 1, autocommit = 0, sql_select_limit = 1, max_connections = 90")
	defer b.exec(t, "SET GLOBAL time_zone = DEFAULT, sql_mode = DEFAULT, div_precision_increment = DEFAULT, autocommit = 1, sql_select_limit = DEFAULT")
	keepsState(t, a, b)
}

func keepsState(t *testing.T, from, to *server) {
	s := startSidecar(t, from, proxy.Options{})
	c := open(t, s.address, app)
	const state = "SELECT CONCAT_WS(' ', @@time_zone, @@sql_mode, 1/3, @@autocommit, @@sql_select_limit, @@collation_connection, " +
		"@@optimizer_switch LIKE '%index_merge=off%', LAST_INSERT_ID(), DATABASE(), CURRENT_ROLE())"
	c.must(t, "SET ROLE reader; USE guarded; SET NAMES latin1; SET optimizer_switch = 'index_merge=off'; DO LAST_INSERT_ID(7)")
	want, row := c.must(t, state), c.run(t, do(prepare("SELECT CONCAT(?, COUNT(*)) FROM t"), execute(integer(4)))).rows[0]
	s.move(t, from, to)
	c.expect(t, state, want)
	c.expect(t, "SELECT CONCAT('127.0.0.1:', @@port)", to.address)
	if got := c.run(t, executeUntyped(integer(4))).rows[0]; !slices.Equal(got, row) {
		t.Errorf("the prepared statement returns %q, want %q", got, row)
	}
}

func movesFromOlderSeries(t *testing.T, a, _ *server) {
	mysqltest.Extended(t)
	roots := strings.Fields(os.Getenv("CNMSQL_OLDER_ROOTS"))
	if len(roots) == 0 {
		t.Skip("no older servers: CNMSQL_OLDER_ROOTS is not set")
	}
	for _, root := range roots {
		old := &server{Server: mysqltest.New(t, "old", mysqltest.Options{PKI: a.PKI})}
		socket := mysqltest.StartPlain(t, root, "--skip-networking=0", "--bind-address=127.0.0.1", fmt.Sprint("--port=", old.Port),
			"--ssl-ca="+a.PKI.CA, "--ssl-cert="+old.TLS.Cert, "--ssl-key="+old.TLS.Key)
		old.address, old.admin = fmt.Sprintf("127.0.0.1:%d", old.Port), mysqltest.Connect(t, socket, "root", "")
		old.createAccounts(t)
		t.Run("from", func(t *testing.T) { keepsState(t, old, a) })
	}
}

// keepsEveryVariable changes each variable that is a switch or a number.
func keepsEveryVariable(t *testing.T, a, b *server) {
	mysqltest.Extended(t)
	s, twin := startSidecar(t, a, proxy.Options{}), open(t, a.address, app)
	unmovable := strings.Fields("profiling sql_auto_is_null rand_seed1 rand_seed2 pseudo_thread_id")
	for _, row := range twin.query("SHOW SESSION VARIABLES").rows {
		name, value := string(row[1:1+row[0]]), string(row[2+row[0]:])
		other := map[string]string{"ON": "OFF", "OFF": "ON"}[value]
		if n, err := strconv.ParseFloat(value, 64); err == nil {
			other = fmt.Sprint(uint64(n) / 2)
			if n == 0 {
				other = "8388608"
			}
		}
		set, get := "SET SESSION "+name+" = "+other, "SELECT @@session."+name
		if other == "" || slices.Contains(unmovable, name) || twin.query(set).err != nil {
			continue
		}
		twin.run(t, reset)
		s.serve(a)
		c := open(t, s.address, app)
		c.must(t, set)
		want := c.query(get)
		s.move(t, a, b)
		if got := c.query(get); !got.equal(want) {
			t.Errorf("%s: got %v, want %v %s", set, got, want, s.swapLog(""))
		}
		c.quit()
	}
}

func lingersForDiagnostics(t *testing.T, a, b *server) {
	s := startSidecar(t, a, proxy.Options{Linger: time.Hour})
	c := open(t, s.address, app)
	c.must(t, "DO 1/0")
	d := s.drain(a, b)
	c.expect(t, "SHOW WARNINGS", "Warning")
	check(t, d.wait())
	c.must(t, "SELECT SQL_CALC_FOUND_ROWS 1 UNION SELECT 2 LIMIT 1")
	d = s.drain(b, a)
	c.expect(t, "SELECT FOUND_ROWS()", "2")
	check(t, d.wait())
}

// The server is about to be read-only, and a pool would keep a connection that only reports that.
func closesAfterAMissedDrain(t *testing.T, a, b *server) {
	const abortedConnection = 1152
	s := startSidecar(t, a, proxy.Options{})
	c := open(t, s.address, app)
	c.must(t, "BEGIN")
	s.drain(a, b)
	c.must(t, "DO 1")
	s.SetRoute(rolestream.Route{Phase: rolestream.RouteNoPrimary})
	expectError(t, c.query("COMMIT").err, abortedConnection)
	c.expectClosed(t)
}

func movesAfterCreatingASequence(t *testing.T, a, b *server) {
	mysqltest.OnlyMariaDB(t, "sequences")
	a.exec(t, "CREATE DATABASE wsequence")
	s := startSidecar(t, a, proxy.Options{})
	c := open(t, s.address, app)
	c.must(t, "CREATE SEQUENCE wsequence.s")
	s.move(t, a, b)
	c.expect(t, "SELECT 1", "1")
}

// Another session's FLUSH STATUS may clear the counters that reveal a session's state.
func survivesFlushStatus(t *testing.T, a, b *server) {
	a.exec(t, "CREATE DATABASE wflush", "CREATE PROCEDURE wflush.p() CREATE TEMPORARY TABLE tmp (i INT)")
	s := startSidecar(t, a, proxy.Options{})
	c := open(t, s.address, app)
	c.must(t, "CALL wflush.p()")
	a.exec(t, "FLUSH STATUS")
	s.move(t, a, b)
	c.expectClosed(t)
}

func translatesKill(t *testing.T, a, b *server) {
	s := startSidecar(t, a, proxy.Options{})
	target, idle, killer := open(t, s.address, app), open(t, s.address, app), open(t, s.address, app)
	stranger := open(t, s.address, identity{user: "other", password: password})
	remembered := target.must(t, "SELECT CONNECTION_ID()")
	cancel := func(id string) { killer.interrupt(t, target, q("KILL QUERY "+id)) }
	cancel(remembered)
	cancel(fmt.Sprint(target.id))
	s.move(t, a, b)
	cancel(fmt.Sprint(target.id))
	for _, kill := range []string{"KILL ", "KILL QUERY ", "KILL 0 + ", "DO 1; KILL "} {
		expectError(t, killer.query(kill+remembered).err, killDenied)
	}
	target.must(t, "DO 1")
	for _, c := range []*client{target, idle} { // idle is still between the servers
		expectError(t, stranger.query(fmt.Sprint("KILL ", c.id)).err, killDenied)
		killer.must(t, fmt.Sprint("KILL ", c.id))
		c.expectClosed(t)
	}
}

func appliesWaitTimeout(t *testing.T, a, b *server) {
	mysqltest.Extended(t)
	s := startSidecar(t, a, proxy.Options{})
	c := open(t, s.address, app)
	c.must(t, "BEGIN")
	s.drain(a, b)
	c.must(t, "SET wait_timeout = 2; COMMIT")
	c.expectClosed(t)
	s.awaitClosed(t, "wait_timeout")

	c, twin := open(t, s.address, app), open(t, b.address, app)
	c.must(t, "SET wait_timeout = 1")
	twin.must(t, "SET wait_timeout = 1")
	_, got := c.read()
	if _, want := twin.read(); number(got) != number(want) {
		t.Errorf("on a server: got %v, want %v", got, want)
	}
	c.expectClosed(t)
}

func closesWithItsServer(t *testing.T, a, _ *server) {
	s := startSidecar(t, a, proxy.Options{})
	c := open(t, s.address, app)
	a.exec(t, "KILL "+c.must(t, "SELECT CONNECTION_ID()"))
	c.expectClosed(t)
	s.awaitClosed(t, "server")
}

func leavesAFrozenServer(t *testing.T, a, b *server) {
	s := startSidecar(t, a, proxy.Options{})
	busy, idle := open(t, s.address, app), open(t, s.address, app)
	a.Hang(t)
	finish := busy.start(q("CREATE DATABASE wrepeated")[0])
	connected := make(chan error)
	arrive := func() {
		c, err := connect(s.address, app)
		if err == nil {
			c.quit()
		}
		connected <- err
	}
	go arrive()
	s.SetRoute(rolestream.Route{Phase: rolestream.RouteNoPrimary})
	go arrive()
	s.awaitCounter(t, "held")
	s.serve(b)
	check(t, errors.Join(<-connected, <-connected))
	if err := finish()[0].err; err == nil || number(err) != 0 {
		t.Errorf("a statement that may have run got %v, want only a closed connection", err)
	}
	idle.expectClosed(t)
	s.awaitClosed(t, "failover")
	open(t, s.address, app).expect(t, "SHOW DATABASES LIKE 'wrepeated'", "")
}
