package tablerestore

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	. "github.com/onsi/gomega"

	"cnmsql.co/operator/instance/replication/group"
	"cnmsql.co/operator/instance/testing/mysqltest"
	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/protocol"
)

func TestRestoreOnRealServers(t *testing.T) {
	w := newWorld(t)
	for _, c := range []struct {
		name string
		run  func(*testing.T, *world)
	}{
		{"dropped tables return once", droppedTablesReturnOnce},
		{"an earlier attempt still loads binary data", earlierAttemptStillLoadsBinaryData},
		{"a copy does not touch the original", copyDoesNotTouchTheOriginal},
		{"replace keeps the old tables", replaceKeepsTheOldTables},
		{"a database returns with its programs", databaseReturnsWithItsPrograms},
		{"names with quotes and dots", namesWithQuotesAndDots},
		{"bad input changes nothing", badInputChangesNothing},
		{"a locked table does not block the application", lockedTableDoesNotBlockTheApplication},
		{"an interruption after any write", interruptionAfterAnyWrite},
		{"a trigger under two names fires once", triggerUnderTwoNamesFiresOnce},
		{"replace accepts any trigger body", replaceAcceptsAnyTriggerBody},
		{"a failed restore keeps what a client created", failedRestoreKeepsWhatAClientCreated},
		{"tables are complete after every write", tablesAreCompleteAfterEveryWrite},
		{"replace names lost columns", replaceNamesLostColumns},
		{"replace under inserts issues no ID twice", replaceUnderInsertsIssuesNoIDTwice},
		{"replace keeps idle counters", replaceKeepsIdleCounters},
		{"triggers of a cascading parent return", triggersOfACascadingParentReturn},
		{"a cancelled restore leaves no placeholder or collation", cancelledRestoreLeavesNoPlaceholderOrCollation},
		{"heartbeat is shared with the user", heartbeatIsSharedWithTheUser},
		{"tables of a lax server", tablesOfALaxServer},
		{"a recovery to any write cleans up", recoveryToAnyWriteCleansUp},
	} {
		t.Run(c.name, func(t *testing.T) {
			w.backup.reset(t, shop...)
			w.live.reset(t, shop...)
			w.recoveries = 0
			c.run(t, w)
		})
	}
}

func earlierAttemptStillLoadsBinaryData(t *testing.T, w *world) {
	t.Helper()
	w.live.do(t, "DROP TABLE items, orders")
	job := w.job(t, protocol.RestoreJob{Tables: tables("orders", "items")})
	mysqltest.KeepAwkward(t, w.live.Client(t, job.Cluster.User, string(job.Cluster.Password)))
	NewWithT(t).Expect(w.restorer(t, job).run(t.Context())).To(HaveField("Published", true))
}

func droppedTablesReturnOnce(t *testing.T, w *world) {
	t.Helper()
	g, before := NewWithT(t), w.live.state(t)
	w.live.do(t, "DROP TABLE items, orders")
	result := w.restore(t, protocol.RestoreJob{Tables: tables("orders", "items")})
	g.Expect(result).To(Equal(protocol.RestoreResult{Published: true, BackupID: "b1", Tables: 2, Rows: 3, Warning: result.Warning}))
	g.Expect(result.Warning).To(ContainSubstring("`first`"), "its definer is root")
	g.Expect(w.live.state(t)).To(Equal(before))

	w.live.do(t, "DROP TABLE items, orders")
	recreated := w.job(t, protocol.RestoreJob{Tables: tables("orders", "items")})
	recreated.UID = "uid-2"
	again, err := w.restorer(t, recreated).run(t.Context())
	check(t, err)
	g.Expect(again.Warning).To(ContainSubstring("b1"))
	g.Expect(again).To(Equal(protocol.RestoreResult{Published: true, Warning: again.Warning}))
	g.Expect(w.recoveries).To(Equal(1))
	g.Expect(w.live.get(t, "SHOW TABLES FROM app")).To(Equal("customers"))
}

func copyDoesNotTouchTheOriginal(t *testing.T, w *world) {
	t.Helper()
	g := NewWithT(t)
	result := w.restore(t, protocol.RestoreJob{Tables: tables("orders", "items"), Into: "copy"})
	g.Expect(result.Warning).To(ContainSubstring("`buyer`"))
	w.live.do(t, "DELETE FROM app.customers WHERE id = 2", "INSERT INTO copy.orders VALUES (3, 9, 4)")
	g.Expect(w.live.get(t, "SELECT * FROM copy.orders")).To(Equal("1 1 10, 2 2 20, 3 9 50"))
	g.Expect(w.live.get(t, "SELECT * FROM app.orders")).To(Equal("1 1 10"))
	g.Expect(w.live.get(t, "SELECT TABLE_NAME, REFERENCED_TABLE_SCHEMA, REFERENCED_TABLE_NAME FROM information_schema.KEY_COLUMN_USAGE"+
		" WHERE TABLE_SCHEMA = 'copy' AND REFERENCED_TABLE_NAME IS NOT NULL")).To(Equal("items copy orders"))
	g.Expect(w.live.get(t, "SHOW CREATE DATABASE copy")).To(ContainSubstring("latin1"))
}

func replaceKeepsTheOldTables(t *testing.T, w *world) {
	t.Helper()
	g, before := NewWithT(t), w.live.state(t)
	w.live.do(t, "UPDATE orders SET total = 7", "CREATE TRIGGER newer AFTER DELETE ON orders FOR EACH ROW SET @a = 1")
	result := w.restore(t, protocol.RestoreJob{Tables: tables("orders", "items"), Replace: true})
	g.Expect(result.Warning).To(ContainSubstring("`newer`"))
	g.Expect(w.live.get(t, "SHOW TABLES FROM "+result.ReplacedIn)).To(Equal("items, orders"))
	w.live.do(t, "BEGIN", "DELETE FROM customers WHERE id = 2")
	g.Expect(w.live.get(t, "SELECT * FROM app.orders")).To(Equal("1 1 10"))
	g.Expect(w.live.get(t, "SELECT * FROM "+result.ReplacedIn+".orders")).To(Equal("1 1 7, 2 2 7"))
	w.live.do(t, "ROLLBACK", "DROP DATABASE "+result.ReplacedIn)
	g.Expect(w.live.state(t)).To(Equal(before))
}

func databaseReturnsWithItsPrograms(t *testing.T, w *world) {
	t.Helper()
	g := NewWithT(t)
	w.backup.do(t, "CREATE FUNCTION twice(n int) RETURNS int RETURN n * 2",
		"CREATE SQL SECURITY INVOKER VIEW z_inner AS SELECT total FROM orders", "CREATE VIEW a_outer AS SELECT total + 1 AS n FROM z_inner",
		"CREATE DEFINER = gone@localhost PROCEDURE tidy() DELETE FROM app.items",
		"CREATE EVENT nightly ON SCHEDULE EVERY 1 DAY STARTS '2037-01-01' DO DELETE FROM items",
		"CREATE TABLE t (id int)", "CREATE VIEW broken AS SELECT id FROM t", "DROP TABLE t",
		"SET character_set_client = latin1", "CREATE TRIGGER `\xe9` BEFORE UPDATE ON items FOR EACH ROW SET @e = '\xe9'", "SET character_set_client = utf8mb4")
	warned := []string{"`broken`", "`nightly`", "`tidy`", "`twice`", "`a_outer`"}
	if !mysqltest.IsMySQL(t) {
		warned = append(warned, "`old`")
		w.backup.do(t, "CREATE TABLE old (id int) WITH SYSTEM VERSIONING",
			"CREATE SEQUENCE seq START WITH 10 NOCACHE", "CREATE TABLE numbered (id int PRIMARY KEY DEFAULT NEXTVAL(seq))", "INSERT INTO numbered VALUES ()")
	}
	w.live.do(t, "DROP DATABASE app")
	if before := w.live.state(t); !mysqltest.IsMySQL(t) {
		_, err := w.restorer(t, w.job(t, protocol.RestoreJob{Databases: []string{"app"}, Into: "copy"})).run(t.Context())
		g.Expect(protocol.CauseOf(err)).To(Equal(protocol.CauseTableUnsupported), "%v", err)
		g.Expect(err).To(MatchError(And(ContainSubstring("`old` is system-versioned"), ContainSubstring("spec.skipUnsupported: true"))))
		g.Expect(w.live.state(t)).To(Equal(before))
	}
	result := w.restore(t, protocol.RestoreJob{Databases: []string{"app"}, Into: "copy", SkipUnsupported: true})
	g.Expect(result.Warning).NotTo(ContainSubstring("`z_inner`"))
	for _, name := range warned {
		g.Expect(result.Warning).To(ContainSubstring(name))
	}
	g.Expect(w.live.get(t, "SELECT copy.twice(n) FROM copy.a_outer")).To(Equal("22, 42"))
	g.Expect(w.live.get(t, "SELECT EVENT_SCHEMA, STATUS FROM information_schema.EVENTS")).To(Equal("copy DISABLED"))
	g.Expect(w.live.get(t, "SELECT DEFINER FROM information_schema.ROUTINES WHERE ROUTINE_NAME = 'tidy'")).To(Equal("gone@localhost"))
	w.live.do(t, "UPDATE copy.items SET id = 2")
	g.Expect(w.live.get(t, "SELECT CONVERT(@e USING utf8mb4), TRIGGER_NAME FROM information_schema.TRIGGERS WHERE EVENT_OBJECT_TABLE = 'items'")).To(Equal("é é"))
	if !mysqltest.IsMySQL(t) {
		w.live.do(t, "INSERT INTO copy.numbered VALUES ()")
		g.Expect(w.live.get(t, "SELECT id FROM copy.numbered")).To(Equal("10, 11"))
	}
}

func namesWithQuotesAndDots(t *testing.T, w *world) {
	t.Helper()
	for _, database := range []string{"d'b`\"é.x", `100%\`} {
		const table = "t.`'\\%s $1"
		name := flavor.Identifier(database) + "." + flavor.Identifier(table)
		data := []string{
			"CREATE DATABASE " + flavor.Identifier(database), "USE " + flavor.Identifier(database),
			"CREATE TABLE " + name + " (`i``d` int PRIMARY KEY, p int, KEY (p), CONSTRAINT `f``'k` FOREIGN KEY (p) REFERENCES " + name + " (`i``d`))",
			"INSERT INTO " + name + " VALUES (1, NULL), (2, 1)", "CREATE TRIGGER `t``'g` BEFORE INSERT ON " + name + " FOR EACH ROW SET NEW.p = 1",
		}
		w.backup.reset(t, data...)
		w.live.reset(t, data...)
		before := w.live.state(t)
		w.live.do(t, "DELETE FROM "+name+" WHERE p = 1")
		result := w.restore(t, protocol.RestoreJob{Tables: []protocol.TableName{{Database: database, Name: table}}, Replace: true})
		w.live.do(t, "DROP DATABASE "+result.ReplacedIn)
		NewWithT(t).Expect(w.live.state(t)).To(Equal(before))
		NewWithT(t).Expect(result.Warning).To(BeEmpty())
	}
}

func badInputChangesNothing(t *testing.T, w *world) {
	t.Helper()
	w.backup.do(t, "CREATE TABLE v (id int)", "CREATE DATABASE other", "CREATE TABLE other.items (id int)", "CREATE VIEW `sumsü` AS SELECT 1 AS n")
	w.live.do(t, "CREATE VIEW v AS SELECT 1 AS id")
	before := w.live.state(t)
	for _, c := range []struct {
		job   protocol.RestoreJob
		cause protocol.Cause
		names string
		// early is true if it must be refused before the recovery.
		early bool
	}{
		{protocol.RestoreJob{Tables: tables("items")}, protocol.CauseTableExists, "`app`.`items`", true},
		{protocol.RestoreJob{Tables: tables("v"), Replace: true}, protocol.CauseTableExists, "`app`.`v`", true},
		{protocol.RestoreJob{Tables: tables("orders"), Replace: true}, protocol.CauseReferencedTable, "of `app`.`items`", true},
		{protocol.RestoreJob{Tables: tables("Items")}, protocol.CauseTableNotFound, "`app`.`Items`", false},
		{protocol.RestoreJob{Tables: tables("sumsü")}, protocol.CauseTableUnsupported, "`app`.`sumsü`", false},
		{protocol.RestoreJob{Tables: tables("items"), Into: "sys"}, protocol.CauseTableUnsupported, "sys", true},
		{protocol.RestoreJob{Databases: []string{"none"}}, protocol.CauseTableNotFound, "`none`", false},
		{protocol.RestoreJob{Databases: []string{"other"}, Into: "app"}, protocol.CauseTableExists, "`app`.`items`", false},
		{protocol.RestoreJob{Databases: []string{"app", "other"}, Into: "both"}, protocol.CauseTableExists, "`both`.`items`", false},
	} {
		w.recoveries = 0
		_, err := w.restorer(t, w.job(t, c.job)).run(t.Context())
		if protocol.CauseOf(err) != c.cause || !strings.Contains(err.Error(), c.names) || c.early != (w.recoveries == 0) {
			t.Errorf("%+v: %s after %d recoveries: %v", c.job, protocol.CauseOf(err), w.recoveries, err)
		}
		NewWithT(t).Expect(w.live.state(t)).To(Equal(before))
	}

	w.live.do(t, "DROP TABLE items")
	r := w.restorer(t, w.job(t, protocol.RestoreJob{Tables: tables("items")}))
	r.afterWrite = func(statement string) {
		if strings.HasPrefix(statement, "loading") {
			w.live.do(t, "CREATE TABLE app.items AS SELECT 'new' AS v")
		}
	}
	_, err := r.run(t.Context())
	NewWithT(t).Expect(protocol.CauseOf(err)).To(Equal(protocol.CauseTableExists))
	NewWithT(t).Expect(w.live.get(t, "SELECT * FROM app.items")).To(Equal("new"))
}

func lockedTableDoesNotBlockTheApplication(t *testing.T, w *world) {
	t.Helper()
	g, holder := NewWithT(t), w.live.session(t)
	w.backup.do(t, "CREATE TABLE hot AS SELECT 1 AS n")
	w.live.do(t, "CREATE TABLE hot AS SELECT 2 AS n")
	check(t, holder.Exec(t.Context(), "BEGIN", "SELECT * FROM app.hot"))
	job := w.job(t, protocol.RestoreJob{Tables: tables("hot"), Replace: true})
	r := w.restorer(t, job)
	r.patience.lock = 0
	_, err := r.run(t.Context())
	g.Expect(protocol.CauseOf(err)).To(Equal(protocol.CauseTableLocked))

	r = w.restorer(t, job)
	r.progress = func(p protocol.Progress) {
		if strings.Contains(p.Step, "RENAME") {
			w.live.do(t, "INSERT INTO app.hot VALUES (3)")
			check(t, holder.Exec(t.Context(), "COMMIT"))
		}
	}
	result, err := r.run(t.Context())
	check(t, err)
	g.Expect(w.live.get(t, "SELECT * FROM app.hot")).To(Equal("1"))
	g.Expect(w.live.get(t, "SELECT * FROM "+result.ReplacedIn+".hot")).To(Equal("2, 3"))
}

// After a failover the new primary has a prefix of the writes, which is what a killed session leaves on one server.
func interruptionAfterAnyWrite(t *testing.T, w *world) {
	t.Helper()
	g, changed := NewWithT(t), append(slices.Clone(shop), "UPDATE orders SET total = 7")
	job := w.job(t, protocol.RestoreJob{Tables: tables("orders", "items"), Replace: true})
	w.live.reset(t, changed...)
	untouched, writes, r := w.live.state(t), 0, w.restorer(t, job)
	r.afterWrite = func(string) { writes++ }
	want, err := r.run(t.Context())
	check(t, err)
	restored, outcomes := w.live.state(t), map[bool]int{}
	for n := range 2 * writes {
		w.live.reset(t, changed...)
		ctx, evict := context.WithCancel(t.Context())
		left, evicted, last := n/2+1, n%2 == 1, ""
		r := w.restorer(t, job)
		r.afterWrite = func(statement string) {
			if left--; left == 0 && evicted {
				evict()
			} else if left == 0 {
				w.live.disconnect(t)
			}
			if left == 0 {
				last = statement
			}
		}
		got, err := r.run(ctx)
		if evict(); evicted {
			cleanUp := job
			cleanUp.CleanUp = true
			got, err = w.restorer(t, cleanUp).run(t.Context())
			outcomes[got.Published]++
		}
		at := fmt.Sprintf("evicted: %t, after %s", evicted, last)
		g.Expect(err).NotTo(HaveOccurred(), at)
		if evicted && !got.Published {
			g.Expect(w.live.state(t)).To(Equal(untouched), at)
			continue
		}
		g.Expect(got).To(Equal(want), at)
		g.Expect(w.live.state(t)).To(Equal(restored), at)
	}
	g.Expect(outcomes).To(HaveLen(2))
}

func TestRestoreContinuesOnAPrimaryThatLacksItsLastWrites(t *testing.T) {
	w, g := newWorld(t), NewWithT(t)
	w.backup.reset(t, shop...)
	w.backup.createBig(t, 15)
	replica := startServer(t, "replica", mysqltest.Options{PKI: w.live.PKI})
	check(t, replica.SQL.Execute(t.Context(), "SET GLOBAL read_only = ON"))
	check(t, replica.Follow(t.Context(), w.live.Source(w.live.PKI.Issue(t, "cnmsql-replication"))))
	job := w.job(t, protocol.RestoreJob{Databases: []string{"app"}})
	job.Cluster.Instances = append(job.Cluster.Instances, replica.Address())
	r, checkpoints, stage := w.restorer(t, job), 0, 0
	r.afterWrite = func(statement string) {
		switch {
		case strings.Contains(statement, "SET checkpoint") && stage == 0:
			checkpoints++
		case strings.HasPrefix(statement, "loading `app`.`big`") && stage == 0:
			check(t, replica.SQL.Execute(t.Context(), "STOP REPLICA"))
			stage++
		case strings.Contains(statement, "SET checkpoint") && stage == 1: // everything is done on the primary
			w.live.Supervisor.Kill()
			check(t, w.live.Supervisor.Stop(t.Context()))
			check(t, replica.SQL.Execute(t.Context(), "SET GLOBAL read_only = OFF"))
			stage++
		}
	}
	r.patience.replica = 10 * time.Minute
	result, err := r.run(t.Context())
	check(t, err)
	g.Expect(checkpoints).To(BeNumerically(">=", 3), "the load waits for the replica")
	g.Expect(stage).To(Equal(2))
	g.Expect(result.Warning).To(ContainSubstring(w.live.Address()))
	g.Expect(w.recoveries).To(Equal(1))
	for _, s := range []server{w.backup, replica} {
		g.Expect(s.get(t, "SELECT COUNT(*), SUM(LENGTH(v)) FROM app.big")).To(Equal("32768 32768000"))
		s.do(t, "DROP TABLE app.big")
	}
	g.Expect(replica.state(t)).To(Equal(w.backup.state(t)))
}

// createBig creates app.big with 2^doublings rows of 1000 bytes.
func (s server) createBig(t *testing.T, doublings int) {
	t.Helper()
	s.do(t, "CREATE TABLE app.big (id int AUTO_INCREMENT PRIMARY KEY, v varchar(1000))", "INSERT INTO app.big (v) VALUES (REPEAT('x', 1000))")
	for range doublings {
		s.do(t, "INSERT INTO app.big (v) SELECT v FROM app.big")
	}
}

func TestRestoreIntoAGroupKeepsItsTransactionLimit(t *testing.T) {
	mysqltest.Extended(t)
	g, o := NewWithT(t), mysqltest.NewGroup(t)
	w := &world{backup: startServer(t, "backup", mysqltest.Options{}), live: server{Server: mysqltest.StartMember(t, "live", o)}}
	account := mysqltest.Accounts.Replication
	member := group.NewSQL(group.SQLOptions{SQL: w.live.SQL, User: account.User, Password: func() (string, error) { return account.Password, nil }})
	check(t, member.Bootstrap(t.Context()))
	g.Eventually(member.Read, time.Minute).WithContext(t.Context()).Should(Satisfy((*protocol.MySQL).Writable))
	check(t, member.AdmitClients(t.Context()))
	w.live.db = w.live.DB(t)
	w.live.root = w.live.session(t)
	w.live.reset(t, append(slices.Clone(shop), "SET GLOBAL group_replication_transaction_size_limit = 2000000")...)
	w.backup.reset(t, append(slices.Clone(shop), "CREATE DATABASE other", "CREATE TABLE other.keyless AS SELECT 1 AS n")...)
	w.backup.createBig(t, 12)

	_, err := w.restorer(t, w.job(t, protocol.RestoreJob{Databases: []string{"other"}})).run(t.Context())
	g.Expect(protocol.CauseOf(err)).To(Equal(protocol.CauseTableUnsupported), "%v", err)
	result := w.restore(t, protocol.RestoreJob{Databases: []string{"app"}, Replace: true})
	g.Expect(result).To(And(HaveField("Rows", int64(4096+5)), HaveField("Warning", "")))
}
