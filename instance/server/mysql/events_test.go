package mysql_test

import (
	"context"
	"database/sql"
	"errors"
	"maps"
	"slices"
	"testing"
	"time"

	"github.com/onsi/gomega"

	"cnmsql.co/operator/instance/server/mysql"
	"cnmsql.co/operator/instance/testing/mysqltest"
	"cnmsql.co/operator/internal/testing/tier"
)

// TestScheduledEvents follows the events while two servers take turns as the primary.
func TestScheduledEvents(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	p := newPair(t)
	p.a.Exec(t, "CREATE TABLE app.ran (event VARCHAR(64), server INT UNSIGNED)", "CREATE DATABASE `d``b 'ü' x`")
	for _, part := range []struct {
		name string
		test func(*testing.T, *pair)
	}{
		{"without events nothing is written", withoutEventsNothingIsWritten},
		{"they run on the new primary as they were", eventsRunOnTheNewPrimary},
		{"and on the former one when it is promoted again", eventsRunWhereTheyRanBefore},
		{"a step-down aborts enabling them", stepDownAbortsEnabling},
	} {
		if !t.Run(part.name, func(t *testing.T) { part.test(t, p) }) {
			return
		}
	}
}

func withoutEventsNothingIsWritten(t *testing.T, p *pair) {
	before := all(t, p.a)
	keepEvents(t, p.a)
	if now := all(t, p.a); !now.Equal(before) {
		t.Errorf("written: %s", now.Minus(before))
	}
}

func keepEvents(t *testing.T, s *mysqltest.Server) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), waitTimeout)
	defer cancel()
	must(t, s.SQL.KeepEvents(ctx))
	if start := s.SQL.Dialect().Events.StartScheduler; start != "" {
		must(t, s.SQL.Execute(ctx, start))
	}
}

// schedule returns all columns of every scheduled event of a server.
func schedule(t *testing.T, s *mysqltest.Server) map[string]map[string]string {
	t.Helper()
	rows, err := s.DB(t).QueryContext(t.Context(), "SELECT * FROM information_schema.EVENTS")
	must(t, err)
	defer rows.Close()
	names, err := rows.Columns()
	must(t, err)
	out := map[string]map[string]string{}
	for rows.Next() {
		values, into, row := make([]sql.NullString, len(names)), make([]any, len(names)), map[string]string{}
		for i := range values {
			into[i] = &values[i]
		}
		must(t, rows.Scan(into...))
		for i, name := range names {
			row[name] = values[i].String
		}
		out[row["EVENT_NAME"]] = row
	}
	must(t, rows.Err())
	return out
}

// sameBut compares two schedules except in some columns.
func sameBut(t *testing.T, before, after map[string]map[string]string, except ...string) {
	t.Helper()
	if !slices.Equal(slices.Sorted(maps.Keys(before)), slices.Sorted(maps.Keys(after))) {
		t.Errorf("events %q, before %q", slices.Sorted(maps.Keys(after)), slices.Sorted(maps.Keys(before)))
	}
	for name, row := range before {
		for column, value := range row {
			if now := after[name][column]; now != value && !slices.Contains(except, column) {
				t.Errorf("%s of %s is %q, was %q", column, name, now, value)
			}
		}
	}
}

// pass switches the primary role from one server to the other.
func (p *pair) pass(t *testing.T, from, to *mysqltest.Server) {
	t.Helper()
	ctx := t.Context()
	must(t, from.SQL.Demote(ctx, demoteNow))
	p.caughtUp(t, from, to)
	must(t, to.SQL.ResetReplicaAll(ctx))
	must(t, to.SQL.SetSemiSync(ctx, true, false, 1))
	must(t, from.SQL.SetSemiSync(ctx, false, true, 0))
	must(t, from.Follow(ctx, to.Source(p.client)))
	must(t, to.SQL.OpenWrites(ctx))
	p.Eventually(func() int { return read(t, to).SemiSync.Clients }).WithTimeout(waitTimeout).Should(gomega.Equal(1))
}

func eventsRunOnTheNewPrimary(t *testing.T, p *pair) {
	p.semiSync(t)
	c := connection(t, p.a.DB(t))
	defer c.Close()
	const ran = " DO INSERT INTO app.ran VALUES ('x', @@server_id)"
	must(t, <-later(c,
		"CREATE USER 'o''dd `x`\"@é'@'%' IDENTIFIED BY 'x'", "GRANT SELECT, INSERT, EVENT ON *.* TO 'o''dd `x`\"@é'@'%'",
		"CREATE EVENT app.plain ON SCHEDULE EVERY 1 SECOND"+ran,
		"CREATE EVENT app.hourly ON SCHEDULE EVERY 1 HOUR STARTS CURRENT_TIMESTAMP - INTERVAL 30 MINUTE DO INSERT INTO app.ran VALUES ('hourly', 0)",
		"CREATE EVENT app.off ON SCHEDULE EVERY 1 SECOND DISABLE DO INSERT INTO app.ran VALUES ('off', 0)",
		"CREATE EVENT app.offlater ON SCHEDULE EVERY 1 HOUR"+ran,
		"CREATE EVENT app.done ON SCHEDULE AT CURRENT_TIMESTAMP ON COMPLETION PRESERVE DO INSERT INTO app.ran VALUES ('done', 0)",
		"CREATE EVENT app.dropped ON SCHEDULE EVERY 1 HOUR"+ran,
		"SET sql_mode = 'ANSI_QUOTES,NO_BACKSLASH_ESCAPES', time_zone = '+05:30'", "SET NAMES latin1 COLLATE latin1_german1_ci",
		"CREATE DEFINER = 'o''dd `x`\"@\xe9'@'%' EVENT \"d`b '\xfc' x\".\"we`ird 'n\"\"\xe4me\" ON SCHEDULE EVERY 1 HOUR STARTS '2031-01-01 00:00:00'"+
			" ON COMPLETION PRESERVE COMMENT 'c''\xf6' DO INSERT INTO app.ran VALUES ('a\\b\xe4', 0)",
	))
	p.Eventually(func() string { return schedule(t, p.a)["done"]["STATUS"] }).WithTimeout(waitTimeout).Should(gomega.Equal("DISABLED"))
	keepEvents(t, p.a)
	p.a.Exec(t, "ALTER EVENT app.offlater DISABLE", "DROP EVENT app.dropped")
	keepEvents(t, p.a)
	wanted := schedule(t, p.a)

	p.pass(t, p.a, p.b)
	before := schedule(t, p.b)
	if status := before["plain"]["STATUS"]; status == "ENABLED" {
		t.Fatal("a replica has events enabled: there is nothing to try")
	}
	keepEvents(t, p.b)
	after := schedule(t, p.b)
	sameBut(t, before, after, "STATUS", "ORIGINATOR", "LAST_ALTERED", "LAST_EXECUTED")
	for name, e := range wanted {
		if ran, runs := e["STATUS"] == "ENABLED", after[name]["STATUS"] == "ENABLED"; ran != runs {
			t.Errorf("%s: %s on the former primary, %s on the new one", name, e["STATUS"], after[name]["STATUS"])
		}
	}
	p.runsOn(t, p.b)
	if n := p.b.Query(t, "SELECT COUNT(*) FROM app.ran WHERE event IN ('hourly', 'off')"); n != "0" {
		t.Errorf("%s runs of events that are disabled or not due", n)
	}
	if n := p.b.Query(t, "SELECT COUNT(*) FROM app.ran WHERE event = 'done'"); n != "1" {
		t.Errorf("what was to run once has run %s times", n)
	}
}

// runsOn waits until the once-a-second event has run again on a server.
func (p *pair) runsOn(t *testing.T, s *mysqltest.Server) {
	t.Helper()
	runs := func() string { return s.Query(t, "SELECT COUNT(*) FROM app.ran WHERE server = @@server_id") }
	before := runs()
	p.Eventually(runs).WithTimeout(waitTimeout).ShouldNot(gomega.Equal(before))
}

func eventsRunWhereTheyRanBefore(t *testing.T, p *pair) {
	p.b.Exec(t, "ALTER EVENT app.off ENABLE", "ALTER EVENT app.hourly DISABLE")
	keepEvents(t, p.b)
	p.pass(t, p.b, p.a)
	keepEvents(t, p.a)
	now := schedule(t, p.a)
	for name, runs := range map[string]bool{"plain": true, "off": true, "hourly": false, "offlater": false, "done": false} {
		if status := now[name]["STATUS"]; runs != (status == "ENABLED") {
			t.Errorf("%s is %s", name, status)
		}
	}
	p.runsOn(t, p.a)
	p.caughtUp(t, p.a, p.b)
	if m := read(t, p.b); m.Replication.Broken() {
		t.Errorf("replication %+v", m.Replication)
	}
}

// The replica stays connected but does not acknowledge.
func stepDownAbortsEnabling(t *testing.T, p *pair) {
	p.pass(t, p.a, p.b)
	resume := p.a.Hang(t)
	defer resume()
	ended := make(chan error, 1)
	go func() { ended <- p.b.SQL.KeepEvents(t.Context()) }()
	p.Eventually(func() int { return read(t, p.b).SemiSync.Waiting }).WithTimeout(waitTimeout).Should(gomega.BeNumerically(">", 0))
	ctx, cancel := context.WithTimeout(t.Context(), 20*time.Second)
	defer cancel()
	if err := p.b.SQL.Demote(ctx, demoteNow); errors.Is(err, mysql.ErrCommitsInFlight) {
		p.b.Supervisor.Kill() // as the manager does
	} else {
		must(t, err)
	}
	select {
	case err := <-ended:
		if err == nil {
			t.Error("all events were enabled without an acknowledgement")
		}
	case <-time.After(waitTimeout):
		t.Error("it still waits")
	}
}

// The data predates the record.
func TestEventsWithoutRecordStayDisabled(t *testing.T) {
	t.Parallel()
	p := newPair(t)
	p.semiSync(t)
	p.a.Exec(t, "CREATE EVENT app.e ON SCHEDULE EVERY 1 HOUR DO DO 1", "CREATE EVENT app.off ON SCHEDULE EVERY 1 HOUR DISABLE DO DO 1")
	p.pass(t, p.a, p.b)
	keepEvents(t, p.b)
	keepEvents(t, p.b)
	for name, e := range schedule(t, p.b) {
		if e["STATUS"] == "ENABLED" {
			t.Errorf("%s was enabled", name)
		}
	}
	// From now on there is a record.
	p.b.Exec(t, "ALTER EVENT app.e ENABLE")
	keepEvents(t, p.b)
	p.pass(t, p.b, p.a)
	keepEvents(t, p.a)
	if now := schedule(t, p.a); now["e"]["STATUS"] != "ENABLED" || now["off"]["STATUS"] == "ENABLED" {
		t.Errorf("e is %s, off is %s", now["e"]["STATUS"], now["off"]["STATUS"])
	}
}

// A former primary and its clones have enabled events.
func TestReadOnlyServerRunsNoEventsAndLogsOnce(t *testing.T) {
	tier.Slow(t)
	mysqltest.OnlyMySQL(t, "scheduler that suspends itself")
	t.Parallel()
	p := &pair{WithT: gomega.NewWithT(t), a: mysqltest.Start(t, "a", mysqltest.Options{})}
	must(t, p.a.SQL.OpenWrites(t.Context()))
	p.a.Exec(t, "CREATE DATABASE app", "CREATE TABLE app.ran (event VARCHAR(64), server INT UNSIGNED)",
		"CREATE EVENT app.e ON SCHEDULE EVERY 1 SECOND DO INSERT INTO app.ran VALUES ('x', @@server_id)")
	p.runsOn(t, p.a)
	threads := func(name string) func() string {
		return func() string {
			return p.a.Query(t, "SELECT COUNT(*) FROM performance_schema.threads WHERE NAME LIKE '%"+name+"%'")
		}
	}
	// A run that the step-down aborts would add a log line of its own.
	p.a.Exec(t, "ALTER EVENT app.e ON SCHEDULE EVERY 1 SECOND STARTS CURRENT_TIMESTAMP + INTERVAL 10 SECOND")
	p.Eventually(threads("event_worker")).WithTimeout(waitTimeout).Should(gomega.Equal("0"))
	must(t, p.a.SQL.Demote(t.Context(), demoteNow))
	before := all(t, p.a)
	// The scheduler stops when the first event is due.
	gone := func(when string) {
		t.Helper()
		p.Eventually(threads("event_scheduler")).WithTimeout(waitTimeout).Should(gomega.Equal("0"))
		if n := p.a.Query(t, "SELECT COUNT(*) FROM performance_schema.error_log WHERE DATA LIKE 'Event Scheduler%'"); n != "1" {
			t.Errorf("%s: %s lines in the log", when, n)
		}
		if now := all(t, p.a); !now.Equal(before) {
			t.Errorf("%s: written %s", when, now.Minus(before))
		}
	}
	gone("after a step-down")
	stop, cancel := context.WithTimeout(t.Context(), waitTimeout)
	defer cancel()
	must(t, p.a.Supervisor.Stop(stop))
	p.a.Run(t)
	gone("after a restart")
	must(t, p.a.SQL.OpenWrites(t.Context()))
	p.runsOn(t, p.a)
}

// MariaDB's read_only stops neither a privileged definer nor the logged DROP EVENT of an expired event.
func TestAStepDownStopsMariaDBsEventScheduler(t *testing.T) {
	mysqltest.OnlyMariaDB(t, "event scheduler that ignores read_only")
	t.Parallel()
	p := &pair{WithT: gomega.NewWithT(t), a: mysqltest.Start(t, "a", mysqltest.Options{})}
	must(t, p.a.SQL.OpenWrites(t.Context()))
	definer := "CREATE DEFINER = " + mysqltest.Accounts.Control.User + "@localhost EVENT "
	p.a.Exec(t, "CREATE DATABASE app", "CREATE TABLE app.ran (event VARCHAR(64), server INT UNSIGNED)",
		definer+"app.e ON SCHEDULE EVERY 1 SECOND DO INSERT INTO app.ran VALUES ('x', @@server_id)",
		definer+"app.slow ON SCHEDULE AT CURRENT_TIMESTAMP + INTERVAL 2 SECOND DO BEGIN DO SLEEP(600); INSERT INTO app.ran VALUES ('slow', 0); END")
	keepEvents(t, p.a)
	p.runsOn(t, p.a)
	sleeping := func() string {
		return p.a.Query(t, "SELECT COUNT(*) FROM information_schema.PROCESSLIST WHERE INFO LIKE 'DO SLEEP%'")
	}
	p.Eventually(sleeping).WithTimeout(waitTimeout).Should(gomega.Equal("1"))
	must(t, p.a.SQL.Demote(t.Context(), demoteNow))
	before := all(t, p.a)
	if state := p.a.Query(t, "SELECT @@event_scheduler"); state != "OFF" || sleeping() != "0" {
		t.Errorf("the scheduler is %s, and %s events still run", state, sleeping())
	}
	if err := p.a.SQL.KeepEvents(t.Context()); err != nil && !errors.Is(err, mysql.ErrReadOnly) {
		t.Error(err)
	}
	if now := all(t, p.a); !now.Equal(before) {
		t.Errorf("written after the step-down: %s", now.Minus(before))
	}
}

// A restored or re-cloned server can have the server_id of the one that wrote the record.
func TestMariaDBEnablesEventsRecordedUnderItsOwnServerID(t *testing.T) {
	mysqltest.OnlyMariaDB(t, "reuse of its identity")
	t.Parallel()
	s := mysqltest.Start(t, "a", mysqltest.Options{})
	must(t, s.SQL.OpenWrites(t.Context()))
	s.Exec(t, "CREATE DATABASE app", "CREATE ROLE r", "CREATE DEFINER = r EVENT app.e ON SCHEDULE EVERY 1 HOUR DO DO 1")
	keepEvents(t, s)
	recorded := all(t, s)
	if keepEvents(t, s); !all(t, s).Equal(recorded) {
		t.Error("the server does not recognize its own record")
	}
	s.Exec(t, "ALTER DEFINER = r EVENT app.e DISABLE ON SLAVE", "UPDATE heartbeat.disabled_events SET server_uuid = CONCAT(@@server_id, '-1')")
	keepEvents(t, s)
	if e := schedule(t, s)["e"]; e["STATUS"] != "ENABLED" || e["DEFINER"] != "r@" {
		t.Errorf("event %v", e)
	}
}
