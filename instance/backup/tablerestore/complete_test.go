package tablerestore

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"

	. "github.com/onsi/gomega"
	"golang.org/x/sync/errgroup"

	"cnmsql.co/operator/instance/testing/mysqltest"
	"cnmsql.co/operator/internal/mysql/errno"
	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/mysql/sqlconn"
	"cnmsql.co/operator/internal/protocol"
)

// numbered creates tables t0, t1 and so on, whose columns get values from a counter, a default and a trigger.
func numbered(t *testing.T, count int) []string {
	t.Helper()
	all, value := []string{"CREATE DATABASE app", "USE app"}, "(UUID())"
	if !mysqltest.IsMySQL(t) {
		all, value = append(all, "CREATE SEQUENCE s"), "NEXTVAL(s)"
	}
	for i := range count {
		all = append(all, fmt.Sprintf("CREATE TABLE t%d (id int AUTO_INCREMENT PRIMARY KEY, n char(36) DEFAULT %s, fired int DEFAULT 0)", i, value),
			fmt.Sprintf("CREATE TRIGGER r%d BEFORE INSERT ON t%[1]d FOR EACH ROW SET NEW.fired = NEW.fired + 1", i))
	}
	return all
}

func (w *world) resetBoth(t *testing.T, statements ...string) {
	t.Helper()
	w.backup.reset(t, statements...)
	w.live.reset(t, statements...)
}

// expectNumbered checks the rows of a table of numbered, and of the one that it replaced.
func (w *world) expectNumbered(t *testing.T, result protocol.RestoreResult, table string) {
	t.Helper()
	rows := "SELECT * FROM app." + table
	if result.ReplacedIn != "" {
		rows += " UNION ALL SELECT * FROM " + result.ReplacedIn + "." + table
	}
	faults := w.live.get(t, "SELECT COUNT(*) - COUNT(DISTINCT id), COUNT(*) - COUNT(DISTINCT n), SUM(fired <> 1) FROM ("+rows+") AS u")
	NewWithT(t).Expect([]string{faults, result.Warning}).To(Equal([]string{"0 0 0", ""}))
}

func tablesAreCompleteAfterEveryWrite(t *testing.T, w *world) {
	t.Helper()
	for _, since := range []string{"DO 0", "DROP DATABASE app"} {
		w.resetBoth(t, numbered(t, 1)...)
		w.live.do(t, since)
		r := w.restorer(t, w.job(t, protocol.RestoreJob{Databases: []string{"app"}, Replace: true}))
		r.afterWrite = func(string) {
			if err := w.live.root.Exec(t.Context(), "INSERT INTO app.t0 VALUES ()"); !sqlconn.HasErrno(err, errno.NoSuchTable, errno.UnknownDatabase) {
				check(t, err)
			}
		}
		result, err := r.run(t.Context())
		check(t, err)
		if since != "DO 0" { // root's trigger is new
			NewWithT(t).Expect(result.Warning).To(ContainSubstring("`r0`"))
			result.Warning = ""
		}
		w.expectNumbered(t, result, "t0")
	}
}

func replaceUnderInsertsIssuesNoIDTwice(t *testing.T, w *world) {
	t.Helper()
	const count = 10
	w.resetBoth(t, numbered(t, count)...)
	client := w.live.session(t)
	writing, stop := context.WithCancel(t.Context())
	defer stop()
	var group errgroup.Group
	group.Go(func() error {
		for i := 0; writing.Err() == nil; i++ {
			if err := client.Exec(t.Context(), fmt.Sprintf("INSERT INTO app.t%d VALUES ()", i%count)); err != nil && !sqlconn.HasErrno(err, errno.Deadlock) {
				return err
			}
		}
		return nil
	})
	result := w.restore(t, protocol.RestoreJob{Databases: []string{"app"}, Replace: true})
	stop()
	check(t, group.Wait())
	for i := range count {
		w.expectNumbered(t, result, fmt.Sprint("t", i))
	}
}

func replaceKeepsIdleCounters(t *testing.T, w *world) {
	t.Helper()
	g := NewWithT(t)
	w.resetBoth(t, "CREATE DATABASE app", "USE app", "CREATE TABLE grown (id serial)", "CREATE TABLE late (id serial)",
		"CREATE TABLE truncated (id serial) AUTO_INCREMENT = 50", "CREATE TABLE spent (id tinyint AUTO_INCREMENT PRIMARY KEY)")
	w.live.do(t, "INSERT INTO grown VALUES (18000000000000000000)", "DELETE FROM grown", "TRUNCATE truncated", "INSERT INTO spent VALUES (127)")
	if !mysqltest.IsMySQL(t) {
		sequences := []string{"CREATE SEQUENCE down INCREMENT -5 NOCACHE", "CREATE SEQUENCE ring MAXVALUE 3 CYCLE NOCACHE"}
		w.backup.do(t, sequences...)
		w.live.do(t, append(sequences, slices.Repeat([]string{"DO NEXTVAL(down), NEXTVAL(ring)"}, 4)...)...)
	}
	r := w.restorer(t, w.job(t, protocol.RestoreJob{Databases: []string{"app"}, Replace: true}))
	late := []string{"INSERT INTO late VALUES (7)"}
	r.afterWrite = func(statement string) {
		if statement == "UPDATE "+ledger { // the last before the swap
			w.live.do(t, late...)
			late = nil
		}
	}
	result, err := r.run(t.Context())
	check(t, err)
	g.Expect(result.Warning).To(And(ContainSubstring("`spent`"), ContainSubstring("`late`"), Not(ContainSubstring("`grown`"))))
	for table, want := range map[string]string{"grown": "18000000000000000001", "late": "8", "truncated": "50", "spent": "1"} {
		w.live.do(t, "INSERT INTO "+table+" VALUES ()")
		g.Expect(w.live.get(t, "SELECT id FROM "+table)).To(Equal(want), table)
	}
	if !mysqltest.IsMySQL(t) {
		g.Expect(w.live.get(t, "SELECT NEXTVAL(down), NEXTVAL(ring)")).To(Equal("-21 2"))
	}
}

func triggersOfACascadingParentReturn(t *testing.T, w *world) {
	t.Helper()
	w.resetBoth(t, append(slices.Clone(shop), "CREATE TABLE notes (o int, KEY (o), FOREIGN KEY (o) REFERENCES orders (id) ON UPDATE CASCADE)",
		"ALTER TABLE orders ADD CONSTRAINT a CHECK (total < 999), ADD CONSTRAINT b CHECK (total <> 5) /*!80016 NOT ENFORCED */",
		"CREATE TRIGGER third BEFORE INSERT ON orders FOR EACH ROW SET NEW.total = NEW.total + 3")...)
	g, before := NewWithT(t), w.live.state(t)
	w.live.do(t, "DROP TRIGGER second")
	result := w.restore(t, protocol.RestoreJob{Databases: []string{"app"}, Replace: true})
	g.Expect(result.Warning).To(And(ContainSubstring("`second`"), Not(ContainSubstring("`third`"))), "only one of root's triggers is new")
	w.live.do(t, "DROP DATABASE "+result.ReplacedIn)
	g.Expect(w.live.state(t)).To(Equal(before))
	w.live.do(t, "INSERT INTO orders VALUES (3, 1, 4)")
	g.Expect(w.live.get(t, "SELECT total FROM orders WHERE id = 3")).To(Equal("53"))
}

func cancelledRestoreLeavesNoPlaceholderOrCollation(t *testing.T, w *world) {
	t.Helper()
	w.backup.reset(t, numbered(t, 1)...)
	w.live.reset(t, "CREATE DATABASE app COLLATE latin1_bin")
	g, job := NewWithT(t), w.job(t, protocol.RestoreJob{Databases: []string{"app"}})
	before := w.live.state(t)
	g.Expect(w.stopAfter(t, job, func(s string) bool { return strings.HasPrefix(s, "ALTER DATABASE") })).To(BeTrue())
	g.Expect(w.live.root.Exec(t.Context(), "SELECT NEXTVAL(app.s)")).NotTo(Succeed())
	job.CleanUp = true
	_, err := w.restorer(t, job).run(t.Context())
	check(t, err)
	g.Expect(w.live.state(t)).To(Equal(before))
	g.Expect(w.live.get(t, "SHOW CREATE DATABASE app")).To(ContainSubstring("latin1_bin"))
	if !mysqltest.IsMySQL(t) {
		_, err = w.restorer(t, w.job(t, protocol.RestoreJob{Tables: tables("t0")})).run(t.Context())
		g.Expect(protocol.CauseOf(err)).To(Equal(protocol.CauseTableNotFound))
	}
}

func heartbeatIsSharedWithTheUser(t *testing.T, w *world) {
	t.Helper()
	g := NewWithT(t)
	w.resetBoth(t, flavor.CreateHeartbeatDatabase, flavor.CreateHeartbeatTable, flavor.CreateDisabledEventsTable, flavor.CreateHeldEvents)
	w.backup.do(t, "CREATE TABLE heartbeat.pulse AS SELECT 60 AS n")
	job := w.job(t, protocol.RestoreJob{Tables: []protocol.TableName{{Database: "heartbeat", Name: "heartbeat"}}, Replace: true})
	_, err := w.restorer(t, job).run(t.Context())
	g.Expect(protocol.CauseOf(err)).To(Equal(protocol.CauseTableExists))
	g.Expect(w.restore(t, protocol.RestoreJob{Databases: []string{"heartbeat"}}).Tables).To(BeEquivalentTo(1))
	g.Expect(w.live.get(t, "SELECT n FROM heartbeat.pulse")).To(Equal("60"))
}

func tablesOfALaxServer(t *testing.T, w *world) {
	t.Helper()
	g, columns := NewWithT(t), make([]string, 40)
	for i := range columns {
		columns[i] = fmt.Sprintf("c%d char(255)", i)
	}
	w.backup.do(t, "SET innodb_strict_mode = OFF", "CREATE TABLE wide ("+strings.Join(columns, ", ")+")",
		"CREATE TABLE converted (id int) ROW_FORMAT=FIXED KEY_BLOCK_SIZE=3 COMMENT ' KEY_BLOCK_SIZE=3'", "SET innodb_strict_mode = ON")
	_, err := w.restorer(t, w.job(t, protocol.RestoreJob{Tables: tables("wide")})).run(t.Context())
	g.Expect(protocol.CauseOf(err)).To(Equal(protocol.CauseTableUnsupported))
	names := []string{"converted"}
	if mysqltest.IsMySQL(t) {
		w.backup.do(t, "CREATE TABLESPACE space", "CREATE TABLE spaced (id int) TABLESPACE space")
		names = append(names, "spaced")
	}
	// MySQL does not keep the ignored options.
	if result := w.restore(t, protocol.RestoreJob{Tables: tables(names...)}); !mysqltest.IsMySQL(t) {
		g.Expect(result.Warning).To(ContainSubstring("`converted`"))
	}
	g.Expect(w.live.get(t, "SHOW CREATE TABLE app.converted")).To(ContainSubstring("' KEY_BLOCK_SIZE=3'"))
}

func replaceNamesLostColumns(t *testing.T, w *world) {
	t.Helper()
	w.resetBoth(t, numbered(t, 1)...)
	w.live.do(t, "ALTER TABLE app.t0 ADD later int")
	result, err := w.restorer(t, w.job(t, protocol.RestoreJob{Databases: []string{"app"}, Replace: true})).run(t.Context())
	check(t, err)
	NewWithT(t).Expect(result.Warning).To(And(ContainSubstring("`app`.`t0`.`later`"), Not(ContainSubstring("fired"))))
}
