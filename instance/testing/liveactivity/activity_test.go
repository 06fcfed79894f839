package liveactivity

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"os/exec"
	"slices"
	"strings"
	"testing"
	"time"

	. "github.com/onsi/gomega"

	"cnmsql.co/operator/instance/testing/mysqltest"
	"cnmsql.co/operator/internal/mysql/activity"
)

// newReader runs the server's own client as root.
func newReader(t *testing.T, s *mysqltest.Server) *activity.Reader {
	t.Helper()
	g, d := NewWithT(t), mysqltest.Dialect(t)
	args := mysqltest.Command(s.Root, "usr/bin/"+d.Programs.Client, slices.Concat(d.Scripts().ClientOptions, d.Scripts().PipedOptions,
		[]string{"--socket=" + s.Socket, "--user=root", "--default-character-set=utf8mb4"}, activity.ClientArguments())...).Args
	c := exec.CommandContext(t.Context(), args[0], args[1:]...)
	in, inErr := c.StdinPipe()
	out, outErr := c.StdoutPipe()
	c.Stderr, c.Env = c.Stdout, []string{"MYSQL_PWD=" + mysqltest.Accounts.Root}
	g.Expect(errors.Join(inErr, outErr, c.Start())).To(Succeed())
	t.Cleanup(func() { c.Wait() })
	return activity.NewReader(d, in, out)
}

// await returns the first sample that passes a check. No query may fail.
func await(t *testing.T, r *activity.Reader, check func(Gomega, activity.Sample)) (s activity.Sample) {
	t.Helper()
	// InnoDB refreshes its transaction table only after 100 ms without a read.
	NewWithT(t).Eventually(func(g Gomega) {
		var err error
		if s, err = r.Read(); err != nil || s.Notes != nil {
			t.Fatal(err, s.Notes)
		}
		check(g, s)
	}, 15*time.Second, 150*time.Millisecond).Should(Succeed())
	return s
}

type session struct {
	*sql.Conn
	id int64
}

func open(t *testing.T, s *mysqltest.Server, statements ...string) (c session) {
	t.Helper()
	g := NewWithT(t)
	var err error
	c.Conn, err = s.DB(t).Conn(t.Context())
	g.Expect(err).NotTo(HaveOccurred())
	g.Expect(c.QueryRowContext(t.Context(), "SELECT CONNECTION_ID()").Scan(&c.id)).To(Succeed())
	t.Cleanup(func() {
		s.DB(t).ExecContext(context.WithoutCancel(t.Context()), fmt.Sprint("KILL ", c.id))
		c.Close()
	})
	for _, statement := range statements {
		g.Expect(c.ExecContext(t.Context(), statement)).Error().NotTo(HaveOccurred())
	}
	return c
}

// begin starts a statement that blocks, and returns its session's ID.
func begin(t *testing.T, s *mysqltest.Server, statement string) int64 {
	t.Helper()
	c := open(t, s)
	go c.ExecContext(t.Context(), statement)
	return c.id
}

func find(s activity.Sample, id int64) activity.Session {
	if n := slices.IndexFunc(s.Sessions, func(s activity.Session) bool { return s.ID == id }); n >= 0 {
		return s.Sessions[n]
	}
	return activity.Session{}
}

func waits(want ...activity.Wait) func(Gomega, activity.Sample) {
	return func(g Gomega, s activity.Sample) { g.Expect(s.Waits).To(ConsistOf(want)) }
}

func TestActivity(t *testing.T) {
	mysqltest.Extended(t)
	pki, mariadb := mysqltest.NewPKI(t), !mysqltest.IsMySQL(t)
	primary := mysqltest.Start(t, "primary", mysqltest.Options{PKI: pki, Parameters: map[string]string{
		"performance_schema_max_sql_text_length": "1024", "performance_schema_max_digest_length": "1024", "performance_schema_digests_size": "1000",
		"performance_schema_instrument": "wait/lock/metadata/sql/mdl=ON", "default_time_zone": "+05:00",
	}})
	o := mysqltest.Options{PKI: pki}
	if mariadb {
		o.Parameters = map[string]string{"performance_schema": "OFF"}
	}
	replica := mysqltest.Start(t, "replica", o)
	NewWithT(t).Expect(errors.Join(primary.SQL.OpenWrites(t.Context()), replica.Follow(t.Context(), primary.Source(pki.Issue(t, "cnmsql-replication"))))).To(Succeed())
	primary.Exec(t, "CREATE DATABASE shop", "CREATE TABLE shop.t (id INT PRIMARY KEY, n INT)", "INSERT INTO shop.t VALUES (1, 0), (2, 0)")
	onPrimary, onReplica := newReader(t, primary), newReader(t, replica)
	idle := func(g Gomega, s activity.Sample) { g.Expect(s.Sessions).To(BeEmpty()) }
	const update = "UPDATE shop.t SET n = n + 1 WHERE id = 1"

	t.Run("commits and statements are counted, and reading adds to neither", func(t *testing.T) {
		g, before := NewWithT(t), await(t, onPrimary, idle)
		primary.Exec(t, update, update, "BEGIN", "DELETE FROM shop.t", "ROLLBACK")
		after, err := onPrimary.Read()
		g.Expect(err).NotTo(HaveOccurred())
		g.Expect(after.Finished).To(ContainElement(And(HaveField("Text", HavePrefix("UPDATE")), HaveField("Calls", int64(2)))))
		g.Expect(after.Finished).NotTo(ContainElement(HaveField("Text", ContainSubstring("innodb_trx"))))
		g.Expect(await(t, newReader(t, primary), idle).Counters.Commits).To(Equal(before.Counters.Commits + 2))
	})
	t.Run("a prepared statement is counted once", func(t *testing.T) {
		g := NewWithT(t)
		statement, err := open(t, primary).PrepareContext(t.Context(), "SELECT SLEEP(?)")
		g.Expect(err).NotTo(HaveOccurred())
		defer statement.Close()
		await(t, onPrimary, idle)
		for range 7 {
			g.Expect(statement.ExecContext(t.Context(), 0)).Error().NotTo(HaveOccurred())
		}
		var calls int64
		await(t, onPrimary, func(g Gomega, s activity.Sample) {
			for _, d := range s.Finished {
				if d.Text == "" || strings.Contains(d.Text, "SLEEP") {
					calls += d.Calls
				}
			}
			g.Expect(calls).To(BeEquivalentTo(7))
		})
	})
	for _, holding := range []string{update, "SELECT * FROM shop.t LOCK IN SHARE MODE"} {
		t.Run("a row's queue waits for the idle holder", func(t *testing.T) {
			g, holder := NewWithT(t), open(t, primary, "BEGIN", holding).id
			open(t, primary, "BEGIN", "SELECT * FROM shop.t")
			s := find(await(t, onPrimary, waits(
				activity.Wait{Waiter: begin(t, primary, update), Blocker: holder, Lock: activity.RowLock},
				activity.Wait{Waiter: begin(t, primary, update), Blocker: holder, Lock: activity.RowLock},
			)), holder)
			g.Expect(s).To(And(HaveField("Idle", true), HaveField("Statement", holding), HaveField("Transaction.Seconds", BeNumerically("<", 3600))))
		})
	}
	for _, holding := range []string{update, "SELECT * FROM shop.t LOCK IN SHARE MODE"} {
		t.Run("awkward statements hide no wait", func(t *testing.T) {
			mysqltest.KeepAwkward(t, primary.DB(t))
			holder := open(t, primary, "BEGIN", holding).id
			s := await(t, onPrimary, waits(activity.Wait{Waiter: begin(t, primary, mysqltest.AwkwardComment+update), Blocker: holder, Lock: activity.RowLock}))
			NewWithT(t).Expect(find(s, holder).Transaction.RowsModified == 1).To(Equal(holding == update))
		})
	}
	t.Run("a reader waits behind DDL, which waits for a transaction", func(t *testing.T) {
		holder := open(t, primary, "BEGIN", "SELECT * FROM shop.t").id
		ddl := activity.Wait{Waiter: begin(t, primary, "ALTER TABLE shop.t ADD a INT"), Blocker: holder, Lock: activity.MetadataLock, Object: "shop.t"}
		await(t, onPrimary, waits(ddl))
		await(t, onPrimary, waits(ddl, activity.Wait{Waiter: begin(t, primary, "SELECT * FROM shop.t"), Blocker: ddl.Waiter, Lock: activity.MetadataLock, Object: "shop.t"}))
	})
	for _, instrumented := range []string{"YES", "NO"} {
		for _, lock := range []string{"LOCK TABLES shop.t READ", "FLUSH TABLES WITH READ LOCK"} {
			t.Run(lock+" with the instrument "+instrumented, func(t *testing.T) {
				primary.Exec(t, "UPDATE performance_schema.setup_instruments SET enabled = '"+instrumented+"' WHERE name LIKE '%/mdl'")
				// MariaDB reports this lock as SHARED_READ, like any reader's.
				tableLock := mariadb && lock == "LOCK TABLES shop.t READ"
				holder := open(t, primary, lock).id
				begin(t, primary, update)
				await(t, onPrimary, func(g Gomega, s activity.Sample) {
					g.Expect(s.Waits).To(ConsistOf(And(HaveField("Blocker", holder), HaveField("Probable", instrumented == "NO" || tableLock))))
				})
			})
		}
	}
	t.Run("a statement cannot end the result, and loses its password", func(t *testing.T) {
		const text = "SELECT SLEEP(60), 'é\tx\nend\nERROR 2013: \\\\', \"IDENTIFIED BY"
		id := begin(t, primary, text+" 'hunter2'\"")
		await(t, onPrimary, func(g Gomega, s activity.Sample) {
			g.Expect(find(s, id).Statement).To(And(HavePrefix(text[:len(text)-3]), Not(ContainSubstring("hunter2"))))
		})
	})
	for _, c := range []struct {
		read, write string
		lock        activity.Lock
	}{
		{"SELECT * FROM shop.t", "ALTER TABLE shop.t ADD b INT", activity.MetadataLock},
		{"SELECT * FROM shop.t LOCK IN SHARE MODE", update, activity.RowLock},
	} {
		t.Run("an applier waits for a reader's lock: "+string(c.lock), func(t *testing.T) {
			NewWithT(t).Eventually(func() error { _, err := replica.DB(t).Exec("SELECT * FROM shop.t"); return err }, time.Minute, time.Second).Should(Succeed())
			await(t, onReplica, idle)
			holder := open(t, replica, "BEGIN", c.read).id
			primary.Exec(t, c.write)
			await(t, onReplica, func(g Gomega, s activity.Sample) {
				g.Expect(s.Waits).To(ConsistOf(And(HaveField("Blocker", holder), HaveField("Lock", c.lock), HaveField("Probable", mariadb && c.lock == activity.MetadataLock))))
				g.Expect(find(s, s.Waits[0].Waiter).Kind).To(Equal(activity.Applier))
			})
		})
	}
	t.Run("a session that waits for an acknowledgement is committing", func(t *testing.T) {
		replica.Exec(t, "STOP REPLICA")
		NewWithT(t).Expect(primary.SQL.SetSemiSync(t.Context(), true, false, 1)).To(Succeed())
		defer primary.SQL.SetSemiSync(t.Context(), false, false, 0)
		id := begin(t, primary, update)
		await(t, onPrimary, func(g Gomega, s activity.Sample) { g.Expect(find(s, id)).To(HaveField("Committing", true)) })

		// An account statement keeps the grant lock while it waits. That must block neither top nor the manager.
		id = begin(t, primary, "CREATE USER waiting")
		await(t, onPrimary, func(g Gomega, s activity.Sample) { g.Expect(find(s, id).Seconds).To(BeNumerically(">=", 2)) })
		NewWithT(t).Expect(primary.SQL.Read(t.Context())).To(HaveField("SemiSync.Waiting", 1))
	})
	t.Run("a full server refuses a new reader with its error", func(t *testing.T) {
		primary.Exec(t, "SET GLOBAL max_connections = 10")
		NewWithT(t).Eventually(func() error { _, err := newReader(t, primary).Read(); return err }, time.Minute).Should(And(HaveOccurred(), HaveField("Number", 1040)))
		await(t, onPrimary, func(g Gomega, s activity.Sample) { g.Expect(s.Counters.Full()).To(BeTrue()) })
	})
	t.Run("a lost connection is an error", func(t *testing.T) {
		// The manager's connection for scrapes has the same database.
		replica.Exec(t, "KILL "+replica.Query(t, "SELECT id FROM information_schema.processlist WHERE user = 'root' AND db = 'information_schema'"))
		NewWithT(t).Expect(onReplica.Read()).Error().To(HaveOccurred())
	})
}
