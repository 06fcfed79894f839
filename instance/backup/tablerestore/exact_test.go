package tablerestore

import (
	"slices"
	"strings"
	"testing"
	"time"

	. "github.com/onsi/gomega"

	"cnmsql.co/operator/instance/testing/mysqltest"
	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/protocol"
)

// deployment is a schema and a migration of it. MariaDB prints the names in a trigger's head as they were typed, and a
// Restore quotes them, so these do too.
type deployment struct{ release, migration []string }

const daily = " ON SCHEDULE EVERY 1 DAY STARTS '2037-01-01' "

// smallDeployment adds a table with a foreign key, changes a view and spoils a column.
var smallDeployment = deployment{
	release: []string{
		"CREATE DATABASE other", "CREATE TABLE other.users (id int AUTO_INCREMENT PRIMARY KEY)", "CREATE DATABASE app", "USE app",
		"CREATE TABLE orders (id int AUTO_INCREMENT PRIMARY KEY, total int, CONSTRAINT positive CHECK (total >= 0))",
		"INSERT INTO orders (total) VALUES (10), (20)",
		"CREATE TRIGGER `tax` BEFORE INSERT ON `orders` FOR EACH ROW SET NEW.total = NEW.total + 1",
		"CREATE VIEW totals AS SELECT total FROM orders",
		"CREATE FUNCTION price() RETURNS int RETURN 1",
	},
	migration: []string{
		"USE app", "CREATE TABLE refunds (id int PRIMARY KEY, o int, FOREIGN KEY (o) REFERENCES orders (id) ON DELETE CASCADE)",
		"INSERT INTO refunds VALUES (1, 1)", "ALTER VIEW totals AS SELECT total FROM orders JOIN refunds ON o = orders.id",
		"UPDATE orders SET total = 0", "INSERT INTO orders (total) VALUES (30)",
		"CREATE TRIGGER `audit` AFTER DELETE ON `refunds` FOR EACH ROW BEGIN /* why */ SET @a = ';;'; SET @b = 'é\\\\'; END",
		"DROP FUNCTION price", "CREATE FUNCTION price() RETURNS int RETURN 2", "GRANT EXECUTE ON FUNCTION price TO cashier",
	},
}

// fullDeployment adds, changes and drops every kind of object.
func fullDeployment(t *testing.T) deployment {
	t.Helper()
	d := deployment{
		release: append(slices.Clone(smallDeployment.release),
			"CREATE TABLE items (id int PRIMARY KEY, o int, u int, KEY (o), KEY (u),"+
				" CONSTRAINT buyer FOREIGN KEY (u) REFERENCES other.users (id), CONSTRAINT part FOREIGN KEY (o) REFERENCES orders (id))",
			"CREATE TRIGGER `mark` BEFORE INSERT ON `items` FOR EACH ROW SET @c = 1",
			"CREATE TABLE dropped AS SELECT 1 AS n", "CREATE VIEW report AS SELECT 1 AS n", "CREATE VIEW same AS SELECT total, price() AS p FROM totals",
			"CREATE PROCEDURE gone(a char(3)) SELECT a",
			"CREATE EVENT changed"+daily+"COMMENT ' DISABLE' DO SET @e = 1", "CREATE EVENT paused"+daily+"DISABLE DO SET @e = 2",
			"CREATE EVENT steady"+daily+"DO SET @e = 3"),
		migration: append(slices.Clone(smallDeployment.migration),
			"RENAME TABLE items TO `it's ``new`", "CREATE VIEW items AS SELECT id FROM `it's ``new`", "CREATE VIEW a_top AS SELECT total FROM same",
			"DROP TABLE dropped", "DROP VIEW report", "CREATE TABLE report AS SELECT 2 AS n", "ALTER TABLE orders ADD note int",
			"DROP PROCEDURE gone", "CREATE PROCEDURE added() SELECT 1", "GRANT EXECUTE ON PROCEDURE added TO cashier WITH GRANT OPTION",
			"SET character_set_client = latin1", "CREATE TRIGGER `latin` BEFORE UPDATE ON `orders` FOR EACH ROW SET @e = '\xe9'", "SET character_set_client = utf8mb4",
			"ALTER EVENT changed DO SET @e = 4", "ALTER EVENT paused ENABLE", "CREATE EVENT newer"+daily+"DO DELETE FROM orders",
			"ALTER DATABASE app COLLATE latin1_bin"),
	}
	if !mysqltest.IsMySQL(t) {
		oracle := func(statements ...string) []string {
			return slices.Concat([]string{"SET @mode = @@sql_mode, sql_mode = ORACLE"}, statements, []string{"SET sql_mode = @mode"})
		}
		const body = "CREATE PACKAGE BODY pack AS PROCEDURE p AS BEGIN NULL; END; END"
		d.release = slices.Concat(d.release, oracle("CREATE PACKAGE pack AS PROCEDURE p; END", body), []string{
			"CREATE SEQUENCE s NOCACHE", "CREATE TABLE numbered (id int PRIMARY KEY DEFAULT NEXTVAL(s))",
		})
		d.migration = slices.Concat([]string{"USE app"}, oracle("DROP PACKAGE pack", "CREATE PACKAGE pack AS END", body), d.migration, []string{
			"INSERT INTO numbered VALUES ()", "CREATE SEQUENCE s2 NOCACHE",
			"CREATE TABLE tickets (id int PRIMARY KEY DEFAULT NEXTVAL(s2), u int, KEY (u), CONSTRAINT holder FOREIGN KEY (u) REFERENCES other.users (id))",
			"CREATE TRIGGER `punch` BEFORE INSERT ON `tickets` FOR EACH ROW SET @c = 1",
			"CREATE TABLE history (id int) WITH SYSTEM VERSIONING", "ALTER DATABASE app COMMENT 'v2'",
		})
	}
	return d
}

func exactly(databases ...string) protocol.RestoreJob {
	return protocol.RestoreJob{Databases: databases, Replace: true, Exact: true}
}

// deploy returns the dumps from before and after the migration.
func (w *world) deploy(t *testing.T, d deployment) (before, after string) {
	t.Helper()
	w.resetBoth(t, d.release...)
	before = w.live.Dump(t, "app")
	w.live.do(t, d.migration...)
	return before, w.live.Dump(t, "app")
}

// undo runs the two clients of the printed command.
func (s server) undo(t *testing.T, result protocol.RestoreResult) error {
	t.Helper()
	_, err := s.undoOutput(t, result)
	return err
}

// undoOutput is undo, and also returns what the script prints.
func (s server) undoOutput(t *testing.T, result protocol.RestoreResult) (string, error) {
	t.Helper()
	script, err := s.Tool(t, "mysql", "", "-NBre", "SELECT script FROM "+result.ReplacedIn+".cnmsql_undo")
	check(t, err)
	return s.Tool(t, "mysql", script, "--comments", "--binary-mode")
}

func (s server) expectDump(t *testing.T, when, want string, more ...string) {
	t.Helper()
	NewWithT(t).Expect(s.Dump(t, append([]string{"app"}, more...)...)).To(BeComparableTo(want), when)
}

const cashierGrants = "SELECT Routine_name, Proc_priv FROM mysql.procs_priv WHERE User = 'cashier' ORDER BY 1"

func TestExactRestoreOnRealServers(t *testing.T) {
	w := newWorld(t)
	for _, c := range []struct {
		name string
		run  func(*testing.T, *world)
	}{
		{"a deployment is reverted, undone and repeated", deploymentIsRevertedUndoneAndRepeated},
		{"several databases return, also a dropped one", severalDatabasesReturn},
		{"routines keep their grants, however many databases there are", routinesKeepTheirGrants},
		{"dropped and replaced routines get their grants back", droppedRoutinesGetTheirGrantsBack},
		{"an invalid view stops neither the restore nor its undo", invalidViewStopsNothing},
		{"an open transaction stops the undo before any change", openTransactionStopsTheUndoBeforeAnyChange},
		{"replicated events get the status of their primary", replicatedEventsGetThePrimarysStatus},
		{"without exact the newer tables are named", newerTablesAreNamed},
		{"certain failures precede the recovery", certainFailuresPrecedeTheRecovery},
		{"a late schema change gets a copy too", lateSchemaChangeGetsACopy},
		{"an interruption leaves the old or the new state", interruptionLeavesTheOldOrTheNewState},
	} {
		t.Run(c.name, func(t *testing.T) {
			w.live.do(t, "DROP USER IF EXISTS cashier", "CREATE USER cashier IDENTIFIED BY 'Aa1-secret'")
			c.run(t, w)
		})
	}
}

func deploymentIsRevertedUndoneAndRepeated(t *testing.T, w *world) {
	t.Helper()
	g, d := NewWithT(t), fullDeployment(t)
	replica := startServer(t, "replica", mysqltest.Options{PKI: w.live.PKI})
	check(t, replica.SQL.Execute(t.Context(), "SET GLOBAL read_only = ON"))
	check(t, replica.Follow(t.Context(), w.live.Source(w.live.PKI.Issue(t, "cnmsql-replication"))))
	// The primary's dump shows that events run, and the replica's that they do not.
	dumps := func() []string {
		w.live.do(t, "INSERT INTO other.users VALUES ()")
		const last = "SELECT MAX(id) FROM other.users"
		g.Eventually(replica.root.Rows, "2m", "50ms").WithArguments(t.Context(), last).Should(Equal([][]string{{w.live.get(t, last)}}))
		return []string{w.live.Dump(t, "app"), replica.Dump(t, "app")}
	}
	w.resetBoth(t, d.release...)
	before := dumps()
	w.live.do(t, d.migration...)
	after, grants := dumps(), w.live.get(t, cashierGrants)

	client, r := w.live.session(t), w.restorer(t, w.job(t, exactly("app")))
	r.afterWrite = func(string) {
		check(t, client.Exec(t.Context(), "SET lock_wait_timeout = 1", "INSERT INTO other.users VALUES ()", "SELECT * FROM app.orders"))
	}
	result, err := r.run(t.Context())
	check(t, err)
	g.Expect(dumps()).To(BeComparableTo(before), result.Warning)
	g.Expect(result.Warning).To(And(ContainSubstring("`orders` from 3 to 4"), ContainSubstring("`changed`"), Not(ContainSubstring("Error"))))
	g.Expect(w.live.Client(t, "cashier", "Aa1-secret").ExecContext(t.Context(), "DO app.price()")).Error().NotTo(HaveOccurred())
	kept := w.live.Dump(t, result.ReplacedIn, "--hex-blob", "--skip-add-locks") // MariaDB's LOCK TABLES omits the sequence of a default.
	g.Expect(kept).NotTo(Or(ContainSubstring("`app`."), ContainSubstring("`other`.")), "the kept tables use no live ones")
	g.Expect(w.backup.Tool(t, "mysql", kept)).Error().NotTo(HaveOccurred(), "a dump of the kept tables loads")

	w.live.do(t, "INSERT INTO app.dropped VALUES (5)")
	check(t, w.live.undo(t, result))
	g.Expect(dumps()).To(BeComparableTo(after))
	g.Expect(w.live.get(t, cashierGrants)).To(Equal(grants))
	g.Expect(w.live.get(t, "SELECT n FROM "+result.ReplacedIn+"_2.dropped")).To(Equal("1, 5"))
	g.Expect(w.live.Dump(t, result.ReplacedIn+"_2")).NotTo(Or(ContainSubstring("`app`."), ContainSubstring("`other`.")))
	g.Expect(w.live.undo(t, result)).NotTo(Succeed())
	w.live.expectDump(t, "after a second undo", after[0])

	w.live.do(t, "DROP DATABASE "+result.ReplacedIn, "DROP DATABASE "+result.ReplacedIn+"_2", "DELETE FROM "+ledger)
	result = w.restore(t, exactly("app"))
	w.live.do(t, "USE other") // A session of MariaDB remembers the collation of its current database.
	w.live.do(t, d.migration...)
	g.Expect(w.live.undo(t, result)).NotTo(Succeed(), "the migration has run again")
	g.Expect(dumps()).To(BeComparableTo(after))
}

func severalDatabasesReturn(t *testing.T, w *world) {
	t.Helper()
	w.resetBoth(t, append(slices.Clone(smallDeployment.release), "CREATE DATABASE a_lost", "CREATE VIEW a_lost.v AS SELECT id FROM app.orders")...)
	before := w.live.Dump(t, "app", "other", "a_lost")
	w.live.do(t, "DROP DATABASE a_lost", "CREATE TABLE other.notes (o int, KEY (o), FOREIGN KEY (o) REFERENCES app.orders (id))")
	after := w.live.Dump(t, "app", "other")
	result := w.restore(t, exactly("app", "other", "a_lost"))
	w.live.expectDump(t, result.Warning, before, "other", "a_lost")
	check(t, w.live.undo(t, result))
	w.live.expectDump(t, "after the undo", after, "other")
}

// The Job's account gets its privileges on each of a few databases, but globally for many.
func routinesKeepTheirGrants(t *testing.T, w *world) {
	t.Helper()
	for _, databases := range [][]string{{"my_app"}, {"my_app", "b", "c", "d", "e", "f"}} {
		w.resetBoth(t)
		for _, name := range databases {
			w.backup.do(t, "CREATE DATABASE "+name, "CREATE PROCEDURE "+name+".Pay() DO 1")
		}
		w.live.do(t, "CREATE DATABASE my_app", "CREATE PROCEDURE my_app.pay() DO 2", "CREATE ROLE IF NOT EXISTS staff",
			"GRANT EXECUTE, ALTER ROUTINE ON PROCEDURE my_app.pay TO cashier, staff")
		result := w.restore(t, exactly(databases...))
		NewWithT(t).Expect(w.live.get(t, "SELECT User, Proc_priv FROM mysql.procs_priv WHERE Db = 'my_app' ORDER BY 1")).
			To(Equal("cashier Execute,Alter Routine, staff Execute,Alter Routine"), result.Warning)
	}
}

func droppedRoutinesGetTheirGrantsBack(t *testing.T, w *world) {
	t.Helper()
	g := NewWithT(t)
	w.resetBoth(t, "CREATE DATABASE app", "USE app", "CREATE USER IF NOT EXISTS clerk IDENTIFIED BY 'Aa1-secret'", "CREATE USER IF NOT EXISTS leaver IDENTIFIED BY 'Aa1-secret'",
		"CREATE PROCEDURE pay() DO 1", "CREATE FUNCTION price() RETURNS int RETURN 1", "CREATE FUNCTION tax() RETURNS int RETURN 1", "CREATE PROCEDURE same() DO 1",
		"GRANT EXECUTE ON PROCEDURE pay TO clerk, leaver", "GRANT EXECUTE ON FUNCTION price TO clerk WITH GRANT OPTION",
		"GRANT EXECUTE ON FUNCTION tax TO clerk", "GRANT EXECUTE ON PROCEDURE same TO clerk")
	w.live.do(t, "USE app", "DROP PROCEDURE pay", "DROP FUNCTION price", "DROP FUNCTION tax", "CREATE FUNCTION tax() RETURNS int RETURN 2",
		"REVOKE EXECUTE ON PROCEDURE same FROM clerk", "DROP USER leaver")
	const grants = "SELECT User, Routine_name, Proc_priv FROM mysql.procs_priv WHERE User IN ('clerk', 'leaver') ORDER BY 2"

	result := w.restore(t, exactly("app"))
	g.Expect(w.live.get(t, grants)).To(Equal("clerk pay Execute, clerk price Execute,Grant, clerk tax Execute"), result.Warning)
	g.Expect(w.live.Client(t, "clerk", "Aa1-secret").ExecContext(t.Context(), "CALL app.pay()")).Error().NotTo(HaveOccurred())
	g.Expect(w.live.get(t, "SELECT COUNT(*) FROM mysql.user WHERE User = 'leaver'")).To(Equal("0"), "a dropped account stays dropped")
	g.Expect(result.Warning).To(ContainSubstring("leaver"))

	printed, err := w.live.undoOutput(t, result)
	check(t, err)
	g.Expect(strings.ToLower(printed)).NotTo(ContainSubstring("nothing was undone"))
	g.Expect(w.live.get(t, grants)).To(BeEmpty())
}

func invalidViewStopsNothing(t *testing.T, w *world) {
	t.Helper()
	before, _ := w.deploy(t, smallDeployment)
	w.live.do(t, "CREATE VIEW broken AS SELECT id FROM refunds", "DROP TABLE refunds", "CREATE DEFINER = gone@localhost VIEW orphan AS SELECT id FROM orders")
	result := w.restore(t, exactly("app"))
	w.live.expectDump(t, result.Warning, before)
	g := NewWithT(t)
	g.Expect(w.live.get(t, "SELECT script FROM "+result.ReplacedIn+".cnmsql_undo")).To(ContainSubstring("VIEW `broken` AS"))
	g.Expect(w.live.undoOutput(t, result)).To(ContainSubstring("`app`.`broken`"))
	g.Expect(w.live.get(t, "SHOW TABLES FROM app")).To(Equal("orders, orphan, totals"))
}

func openTransactionStopsTheUndoBeforeAnyChange(t *testing.T, w *world) {
	t.Helper()
	before, after := w.deploy(t, smallDeployment)
	result, reader := w.restore(t, exactly("app")), w.live.session(t)
	// Dropping the restored triggers does not lock this table, so only the RENAME would wait for it.
	check(t, reader.Exec(t.Context(), "BEGIN", "SELECT * FROM "+result.ReplacedIn+".refunds"))
	NewWithT(t).Expect(w.live.undo(t, result)).NotTo(Succeed())
	w.live.expectDump(t, "after the refused undo", before)
	check(t, reader.Exec(t.Context(), "COMMIT"))
	check(t, w.live.undo(t, result))
	w.live.expectDump(t, "after the undo", after)
}

func replicatedEventsGetThePrimarysStatus(t *testing.T, w *world) {
	t.Helper()
	const replicated = daily + "DISABLE ON SLAVE DO SET @e = 1"
	w.backup.reset(t, "CREATE DATABASE app", "CREATE EVENT app.a"+replicated, "CREATE EVENT app.b"+replicated,
		flavor.CreateHeartbeatDatabase, flavor.CreateDisabledEventsTable)
	for record, want := range map[string]string{
		flavor.WriteDisabledEvents("", `[["app","a"]]`): "a DISABLED, b ENABLED",
		"DELETE FROM heartbeat.disabled_events":         "a ENABLED, b DISABLED", // an uncertain status changes nothing
	} {
		w.backup.do(t, record)
		w.live.reset(t, "CREATE DATABASE app", "CREATE EVENT app.a"+daily+"DO SET @e = 1")
		g := NewWithT(t)
		g.Expect(w.restore(t, exactly("app")).Warning).To(ContainSubstring("`b`"))
		g.Expect(w.live.get(t, "SELECT EVENT_NAME, STATUS FROM information_schema.EVENTS ORDER BY 1")).To(Equal(want), record)
	}
}

func newerTablesAreNamed(t *testing.T, w *world) {
	t.Helper()
	g, job := NewWithT(t), protocol.RestoreJob{Databases: []string{"app"}, Replace: true}
	w.deploy(t, smallDeployment)
	_, err := w.restorer(t, w.job(t, job)).run(t.Context())
	g.Expect(protocol.CauseOf(err)).To(Equal(protocol.CauseReferencedTable))
	g.Expect(err).To(MatchError(And(ContainSubstring("`refunds`"), ContainSubstring("exact"))))
	w.live.do(t, "DROP TABLE refunds", "CREATE TABLE coupons (id int)")
	g.Expect(w.restore(t, job).Warning).To(And(ContainSubstring("`app`.`coupons`"), Not(ContainSubstring("`orders`"))))
}

func certainFailuresPrecedeTheRecovery(t *testing.T, w *world) {
	t.Helper()
	refused := func(job protocol.RestoreJob, cause protocol.Cause, recoveries int, change ...string) {
		t.Helper()
		w.live.reset(t, slices.Concat(smallDeployment.release, change)...)
		before := w.live.state(t)
		w.recoveries = 0
		if _, err := w.restorer(t, w.job(t, job)).run(t.Context()); protocol.CauseOf(err) != cause || w.recoveries != recoveries {
			t.Errorf("%q: got %v after %d recoveries, want %s after %d", change, err, w.recoveries, cause, recoveries)
		}
		NewWithT(t).Expect(w.live.state(t)).To(Equal(before))
	}
	const kept = "cnmsql_replaced_0123456789abcdef"
	job := exactly("app")
	refused(job, protocol.CauseReferencedTable, 0, "CREATE TABLE other.notes (o int, FOREIGN KEY (o) REFERENCES app.orders (id))")
	refused(job, protocol.CauseTableExists, 0, "CREATE TABLE cnmsql_undo (id int)")
	refused(job, protocol.CauseTableExists, 0, "CREATE DATABASE "+kept, "CREATE TABLE "+kept+".t (id int)")
	refused(exactly("heartbeat"), protocol.CauseTableExists, 0, flavor.CreateHeartbeatDatabase, flavor.CreateHeartbeatTable)
	if mysqltest.IsMySQL(t) {
		refused(job, protocol.CauseTableLocked, 0, "ALTER DATABASE app READ ONLY = 1")
		w.live.do(t, "ALTER DATABASE app READ ONLY = 0")
		return
	}
	const versioned = "CREATE TABLE app.history (id int) WITH SYSTEM VERSIONING"
	w.backup.reset(t, "CREATE DATABASE app", versioned)
	for since, recoveries := range map[time.Duration]int{time.Hour: 0, -time.Hour: 1} {
		job.ArchiveWait, job.Source.Target = time.Second, protocol.Target{Kind: protocol.TargetTime, Time: time.Now().Add(since)}
		refused(job, protocol.CauseTableUnsupported, recoveries, versioned)
	}
}

func lateSchemaChangeGetsACopy(t *testing.T, w *world) {
	t.Helper()
	before, _ := w.deploy(t, smallDeployment)
	late := []string{"CREATE TABLE late (id int)", "ALTER VIEW totals AS SELECT 7 AS total"}
	r := w.restorer(t, w.job(t, exactly("app")))
	r.afterWrite = func(statement string) {
		if statement == "UPDATE "+ledger && len(late) > 0 { // the last before the swap
			w.live.do(t, late[0])
			late = late[1:]
		}
	}
	result, err := r.run(t.Context())
	check(t, err)
	w.live.expectDump(t, result.Warning, before)
	check(t, w.live.undo(t, result))
	NewWithT(t).Expect(w.live.get(t, "SELECT total, (SELECT COUNT(*) FROM late) FROM totals")).To(Equal("7 0"))
}

func interruptionLeavesTheOldOrTheNewState(t *testing.T, w *world) {
	t.Helper()
	g, job := NewWithT(t), w.job(t, exactly("app"))
	before, after := w.deploy(t, smallDeployment)
	untouched, outcomes := w.live.state(t), map[bool]int{}
	cleanUp := job
	cleanUp.CleanUp = true
	for n, stopped := 1, true; stopped; n++ {
		left, last := n, ""
		stopped = w.stopAfter(t, job, func(s string) bool {
			if !strings.HasPrefix(s, "reading") {
				left, last = left-1, s
			}
			return left == 0
		})
		if n%2 == 0 { // as a recovery to this point does
			g.Expect(CleanUpInherited(t.Context(), w.live.db)).Error().NotTo(HaveOccurred(), last)
		}
		result, err := w.restorer(t, cleanUp).run(t.Context())
		g.Expect(err).NotTo(HaveOccurred(), last)
		if outcomes[result.Published]++; result.Published {
			w.live.expectDump(t, last, before)
			g.Expect(result.Warning).NotTo(ContainSubstring("Error"), last)
			g.Expect(w.live.get(t, cashierGrants)).To(Equal("price Execute"), last)
			g.Expect(w.live.undo(t, result)).To(Succeed(), last)
			w.live.do(t, "DROP DATABASE "+result.ReplacedIn, "DROP DATABASE "+result.ReplacedIn+"_2", "DELETE FROM "+ledger)
		}
		w.live.expectDump(t, last, after)
		g.Expect(w.live.state(t)).To(Equal(untouched), last)
	}
	g.Expect(outcomes).To(HaveLen(2))
}
