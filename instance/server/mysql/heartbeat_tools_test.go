package mysql_test

import (
	"context"
	"database/sql"
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/onsi/gomega"

	"cnmsql.co/operator/instance/testing/mysqltest"
	"cnmsql.co/operator/internal/mysql/flavor"
)

// stampedAgo is the age of the heartbeat that the tools read. It is large enough that only a correct reading gives it.
const stampedAgo = 100 * time.Second

// theToolsReadTheTable checks that tools for pt-heartbeat's table report the right lag from ours. They run on a replica
// with minimal privileges and a time zone far from UTC.
func theToolsReadTheTable(t *testing.T, p *pair) {
	id := p.a.Query(t, "SELECT @@global.server_id")
	number, err := strconv.ParseUint(id, 10, 32)
	must(t, err)
	p.a.Exec(t, "CREATE USER watcher@'%' IDENTIFIED BY 'secret'", "GRANT SELECT ON heartbeat.* TO watcher@'%'")
	stamped := time.Now().Add(-stampedAgo)
	p.a.Exec(t, flavor.Stamp(uint32(number), 1, stamped))
	p.caughtUp(t, p.a, p.b)
	must(t, p.b.SQL.AdmitClients(t.Context()))
	p.b.Exec(t, "SET GLOBAL time_zone = '+09:00'")
	defer p.b.Exec(t, "SET GLOBAL time_zone = 'SYSTEM'")
	defer stamp(t, p.a, 1)
	if at := stampOf(t, p.a, p.b); !at.Equal(stamped.Truncate(time.Microsecond)) {
		t.Errorf("stamped %s, read %s", stamped, at)
	}
	rightly := func(t *testing.T, who string, age, corrected time.Duration) {
		t.Helper()
		if real := time.Since(stamped); age < stampedAgo-corrected || age > real {
			t.Errorf("%s: the heartbeat of %s ago is %s old", who, real, age)
		}
	}
	t.Run("the statements of pt-heartbeat", func(t *testing.T) { statementsOfPTHeartbeat(t, p.b, id, rightly) })
	t.Run("the query of mysqld_exporter", func(t *testing.T) { queryOfMysqldExporter(t, p.b, id, rightly) })
	t.Run("pt-heartbeat --check", func(t *testing.T) { ptHeartbeatChecks(t, p.b, id, rightly) })
	t.Run("pt-heartbeat --monitor", func(t *testing.T) { ptHeartbeatMonitors(t, p.b, id, rightly) })
}

type judge func(t *testing.T, who string, age, corrected time.Duration)

// watcher opens a session that may only read the table.
func watcher(t *testing.T, s *mysqltest.Server) *sql.Conn {
	t.Helper()
	c, err := s.Client(t, "watcher", "secret").Conn(t.Context())
	must(t, err)
	t.Cleanup(func() { _ = c.Close() })
	return c
}

// The statements of pt-heartbeat --check --utc, in order.
func statementsOfPTHeartbeat(t *testing.T, s *mysqltest.Server, id string, rightly judge) {
	c := watcher(t, s)
	one := func(query string, into ...any) {
		t.Helper()
		if err := c.QueryRowContext(t.Context(), query).Scan(into...); err != nil {
			t.Fatalf("%s: %v", query, err)
		}
	}
	for _, statement := range []string{"SET @@SQL_QUOTE_SHOW_CREATE = 1/*!40101, @@SQL_MODE='NO_AUTO_VALUE_ON_ZERO'*/", "USE `heartbeat`"} {
		if _, err := c.ExecContext(t.Context(), statement); err != nil {
			t.Fatalf("%s: %v", statement, err)
		}
	}
	var table, definition string
	one("SHOW CREATE TABLE `heartbeat`.`heartbeat`", &table, &definition)
	// It treats ts as high-resolution if the column is text, and requires either server_id or id.
	for _, column := range []string{"`ts` varchar(26)", "`server_id` int unsigned NOT NULL", "`file` ", "`position` ", "`relay_master_log_file` ", "`exec_master_log_pos` "} {
		if !strings.Contains(definition, "\n  "+column) {
			t.Errorf("no column %s in %s", column, definition)
		}
	}
	if strings.Contains(definition, "`id`") {
		t.Errorf("the table has a column id, with which pt-heartbeat does not read it: %s", definition)
	}
	var there int
	one("SELECT 1 FROM `heartbeat`.`heartbeat` WHERE server_id='"+id+"' LIMIT 1", &there)
	if _, err := c.ExecContext(t.Context(), "SET time_zone='+0:00'"); err != nil {
		t.Fatal(err)
	}
	var ts float64
	var host, server string
	one("SELECT UNIX_TIMESTAMP(ts)/*!50038, @@hostname AS host*/, server_id FROM `heartbeat`.`heartbeat` WHERE server_id='"+id+"' LIMIT 1", &ts, &host, &server)
	if server != id {
		t.Errorf("the row is of server %s, not of %s", server, id)
	}
	rightly(t, "pt-heartbeat", time.Since(time.UnixMicro(int64(ts*1e6))), 0)
	// Without --utc it parses the text in the client's local time.
	var text string
	one("SELECT ts/*!50038, @@hostname AS host*/, server_id FROM `heartbeat`.`heartbeat` WHERE server_id='"+id+"' LIMIT 1", &text, &host, &server)
	if !regexp.MustCompile(`^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d\.\d{6}$`).MatchString(text) {
		t.Errorf("ts is %q", text)
	}
}

// The query of mysqld_exporter --collect.heartbeat --collect.heartbeat.utc. It leaves the session's time zone alone.
func queryOfMysqldExporter(t *testing.T, s *mysqltest.Server, id string, rightly judge) {
	rows, err := watcher(t, s).QueryContext(t.Context(), "SELECT UNIX_TIMESTAMP(ts), UNIX_TIMESTAMP(UTC_TIMESTAMP(6)), server_id from `heartbeat`.`heartbeat`")
	must(t, err)
	defer rows.Close()
	found := false
	for rows.Next() {
		var stored, now sql.RawBytes
		var server int
		must(t, rows.Scan(&stored, &now, &server))
		if strconv.Itoa(server) != id {
			continue
		}
		found = true
		then, err := strconv.ParseFloat(string(stored), 64)
		must(t, err)
		at, err := strconv.ParseFloat(string(now), 64)
		must(t, err)
		rightly(t, "mysqld_exporter", time.Duration((at-then)*1e9), 0)
	}
	must(t, rows.Err())
	if !found {
		t.Errorf("no row of server %s", id)
	}
}

// skew is what pt-heartbeat subtracts to allow for the heartbeat's arrival.
const skew = 500 * time.Millisecond

// ptHeartbeat runs pt-heartbeat and returns its output.
func ptHeartbeat(t *testing.T, s *mysqltest.Server, id string, args ...string) []string {
	t.Helper()
	command := mysqltest.PerconaTool(t, "pt-heartbeat", append([]string{
		"--host", "localhost", "--socket", s.Socket, "--user", "watcher", "--password", "secret",
		"--database", "heartbeat", "--master-server-id", id, "--utc", "--no-version-check",
	}, args...)...)
	var mu sync.Mutex
	var lines []string
	command.Output = func(line string) {
		mu.Lock()
		defer mu.Unlock()
		lines = append(lines, line)
	}
	process, err := s.Reaper.Start(command)
	must(t, err)
	defer func() { _ = process.Kill() }()
	ctx, cancel := context.WithTimeout(t.Context(), waitTimeout)
	defer cancel()
	exit, err := process.Wait(ctx)
	mu.Lock()
	defer mu.Unlock()
	if err != nil || exit.Code != 0 {
		t.Fatalf("pt-heartbeat: %s, %v:\n%s", exit, err, strings.Join(lines, "\n"))
	}
	return lines
}

func ptHeartbeatChecks(t *testing.T, s *mysqltest.Server, id string, rightly judge) {
	lines := ptHeartbeat(t, s, id, "--check")
	var seconds float64
	if n, err := fmt.Sscanf(lines[len(lines)-1], "%f", &seconds); n != 1 || err != nil {
		t.Fatalf("it says %q", lines)
	}
	rightly(t, "pt-heartbeat --check", time.Duration(seconds*1e9), skew+10*time.Millisecond) // it prints hundredths of a second
}

func ptHeartbeatMonitors(t *testing.T, s *mysqltest.Server, id string, rightly judge) {
	lines := ptHeartbeat(t, s, id, "--monitor", "--run-time", "3", "--interval", "0.5")
	told := regexp.MustCompile(`^(\d+\.\d\d)s \[ +\d+\.\d\ds, +\d+\.\d\ds, +\d+\.\d\ds \]$`)
	n := 0
	for _, line := range lines {
		m := told.FindStringSubmatch(strings.TrimSpace(line))
		if m == nil {
			continue
		}
		n++
		seconds, err := strconv.ParseFloat(m[1], 64)
		must(t, err)
		rightly(t, "pt-heartbeat --monitor", time.Duration(seconds*1e9), skew+10*time.Millisecond)
	}
	gomega.NewWithT(t).Expect(n).To(gomega.BeNumerically(">=", 2), "lines of a lag in %q", lines)
}
