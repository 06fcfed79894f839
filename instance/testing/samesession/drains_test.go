package samesession

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/onsi/gomega"

	"cnmsql.co/operator/instance/testing/mysqltest"
	"cnmsql.co/operator/internal/proxy"
)

func (c *client) expectOn(t *testing.T, s *server) {
	t.Helper()
	c.expect(t, "SELECT CONCAT('127.0.0.1:', @@port)", s.address)
}

func (d *drain) awaitMoving(t *testing.T, sessions int) {
	t.Helper()
	gomega.NewWithT(t).Eventually(d.moving.Load, timeout).Should(gomega.BeEquivalentTo(sessions))
}

func extendsTheDrain(t *testing.T, a, b *server) {
	s := startSidecar(t, a, proxy.Options{})
	busy, idle := open(t, s.address, app), make([]*client, 20) // more than are inspected at once
	busy.must(t, "BEGIN")
	for i := range idle {
		idle[i] = open(t, s.address, app)
	}
	var d *drain
	t.Run("while the server stalls", func(t *testing.T) {
		a.Hang(t)
		d = s.drain(a, b)
		d.awaitMoving(t, len(idle))
	})
	d.awaitMoving(t, 0)
	busy.must(t, "COMMIT")
	for _, c := range idle {
		c.expectOn(t, b)
	}
}

func waitsForALock(t *testing.T, a, b *server) {
	const get, release, refused = "SELECT GET_LOCK('job', 0)", "SELECT RELEASE_LOCK('job')", "SELECT GET_LOCK('taken', 0)"
	open(t, a.address, app).expect(t, refused, "1")
	for name, tt := range map[string]struct{ before, during script }{
		"text":           {q(get), q("BEGIN", "COMMIT", release)},
		"prepared":       {do(prepare("SELECT GET_LOCK(?, 0)"), execute(text("job"))), prepared(release)},
		"nested":         {q(get, get), q(release, "DO RELEASE_LOCK('job')")},
		"all at once":    {q(get, get), q("DO RELEASE_ALL_LOCKS()")},
		"by a reset":     {q(get), reset},
		"after refusals": {do(q(refused), prepared(refused), q(get)), q("SELECT RELEASE_LOCK('taken')", "SELECT RELEASE_LOCK('free')", release)},
	} {
		t.Run(name, func(t *testing.T) {
			s := startSidecar(t, a, proxy.Options{Linger: time.Hour})
			c := open(t, s.address, app)
			c.run(t, tt.before)
			d := s.drain(a, b)
			d.awaitMoving(t, 1)
			c.expect(t, "SELECT IS_USED_LOCK('job') = CONNECTION_ID()", "1")
			c.run(t, tt.during)
			c.expectOn(t, b)
			d.awaitMoving(t, 0)
		})
	}
}

func inspectsAfterTheWaitForALock(t *testing.T, a, b *server) {
	s := startSidecar(t, a, proxy.Options{Linger: time.Millisecond})
	holder, refused := open(t, s.address, app), open(t, s.address, app)
	holder.must(t, "DO GET_LOCK('kept', 0)")
	refused.must(t, "DO GET_LOCK('kept', 0)")
	s.move(t, a, b)
	holder.expectClosed(t)
	s.awaitClosed(t, "lock")
	refused.expectOn(t, b)
}

func movesWithoutFormerState(t *testing.T, a, b *server) {
	const (
		create, drop     = "CREATE TEMPORARY TABLE tmp (i INT)", "DROP TABLE IF EXISTS tmp"
		allocate, free   = "PREPARE s FROM 'SELECT 1'", "DEALLOCATE PREPARE s"
		table, statement = "temporary_table", "sql_prepare"
	)
	for _, s := range []*server{a, b} {
		s.exec(t, "CREATE DATABASE wformer", "CREATE DATABASE wother", "CREATE PROCEDURE wformer.creates() "+create,
			"CREATE PROCEDURE wformer.renames() ALTER TABLE tmp RENAME kept",
			"CREATE PROCEDURE wformer.prepares() BEGIN "+allocate+"; EXECUTE s; "+free+"; END")
	}
	closed := do(prepared("DO 1"), com(comClose, ""))
	for name, tt := range map[string]struct {
		script script
		reason string
	}{
		"dropped":                  {q(drop, create, "ALTER TABLE tmp ADD KEY (i)", "DROP TEMPORARY TABLE `wformer`.`tmp`", create, drop), ""},
		"dropped in one command":   {q(create + "; DO '" + strings.Repeat("x", 20_000) + "'; " + drop), ""},
		"dropped when prepared":    {do(prepared(create), prepared(drop)), ""},
		"created twice":            {q(create, "CREATE TEMPORARY TABLE IF NOT EXISTS tmp (i INT)", drop), ""},
		"one of two dropped":       {q(create, "CREATE TEMPORARY TABLE kept (i INT)", drop, drop), table},
		"dropped elsewhere":        {q(create, "USE wother", drop), table},
		"dropped in a definition":  {q(create, "CREATE PROCEDURE p() BEGIN DO 1; "+drop+"; END"), table},
		"a failed drop":            {failing(q(create, "DO missing; "+drop)), table},
		"renamed":                  {q(create, "ALTER TABLE tmp RENAME kept", drop), table},
		"renamed by a routine":     {q(create, "CALL renames()", drop), table},
		"recreated by a routine":   {q(create, drop, "CALL creates()"), table},
		"deallocated":              {do(q(allocate, "EXECUTE s", allocate, free), closed, prepare("DO 2")), ""},
		"deallocated by a routine": {q("CALL prepares()"), ""},
		"another deallocated":      {failing(q(allocate, "DEALLOCATE PREPARE missing")), statement},
		"another closed":           {do(q(allocate), closed), statement},
		"another closed twice":     {do(q(allocate), closed, com(comClose, "")), statement},
		"another refused":          {do(q(allocate), failing(prepare("SELEC"))), statement},
		"another reset":            {do(prepare("DO 1"), reset, q(allocate)), statement},
		"another prepared again":   {do(q(allocate, create), prepared("SELECT * FROM tmp"), q(drop, create), execute(), q(drop)), statement},
		"closed before a reset":    {do(closed, reset, q(allocate)), statement},
		"a hidden setting":         {q("PREPARE s FROM 'SET rand_seed1 = 1'", "EXECUTE s", free), statement},
	} {
		t.Run(name, func(t *testing.T) {
			s := startSidecar(t, a, proxy.Options{})
			c := open(t, s.address, identity{user: "app", password: password, schema: "wformer"})
			for _, way := range [][2]*server{{a, b}, {b, a}} {
				for _, commands := range tt.script {
					if err := c.start(commands)()[0].err; !commands[0].fails {
						check(t, err)
					}
				}
				c.run(t, ping)
				if s.move(t, way[0], way[1]); tt.reason != "" {
					s.awaitClosed(t, tt.reason)
					c.expectClosed(t)
					return
				}
			}
			c.expectOn(t, a)
		})
	}
}

func readsPastSetStatement(t *testing.T, a, b *server) {
	mysqltest.OnlyMariaDB(t, "SET STATEMENT")
	const prefix = "SET STATEMENT max_statement_time=50 FOR "
	a.exec(t, "CREATE DATABASE wprefix")
	s := startSidecar(t, a, proxy.Options{})
	c, warned, target := open(t, s.address, app), open(t, s.address, app), open(t, s.address, app)
	c.run(t, prepare("SELECT 1"))
	for _, inner := range []string{
		"SELECT 1 AS time_zone, 2 AS server_id", "CREATE SEQUENCE wprefix.s", "EXECUTE IMMEDIATE 'DO 1'",
		"CREATE TEMPORARY TABLE wprefix.tmp (i INT)", "DROP TABLE wprefix.tmp",
	} {
		c.must(t, prefix+inner)
	}
	warned.must(t, "DO 1/0")
	s.move(t, a, b)
	c.run(t, execute())
	expectError(t, warned.query(prefix+"SHOW WARNINGS").err, aborted)
	target.expectOn(t, b)
	c.must(t, fmt.Sprint(prefix, "KILL ", target.id))
	target.expectClosed(t)
}
