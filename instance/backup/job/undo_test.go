package job_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/onsi/gomega"

	"cnmsql.co/operator/instance/backup/search"
	"cnmsql.co/operator/instance/testing/mysqltest"
	"cnmsql.co/operator/internal/protocol"
)

// resetShop creates orders, whose trigger would stamp each row that is written with SQL.
func (u *undoer) resetShop(t testing.TB) {
	t.Helper()
	u.do(t, "DROP DATABASE IF EXISTS app", "CREATE DATABASE app", "USE app",
		"CREATE TABLE orders (id int PRIMARY KEY, item varchar(20), code int UNIQUE, stamp varchar(9))",
		"INSERT INTO orders VALUES (1, 'tea', 10, 'old'), (2, 'coffee', 20, 'old'), (3, 'cocoa', 30, 'old')",
		"CREATE TRIGGER stamp BEFORE INSERT ON orders FOR EACH ROW SET NEW.stamp = 'today'")
}

const orders = "SELECT * FROM app.orders"

func TestUndo(t *testing.T) {
	mysqltest.Root(t)
	u := newUndoer(t, nil)
	for name, test := range map[string]func(*testing.T, *gomega.WithT){
		"keeps later writes, fires no trigger and can be undone": u.keepsLaterWrites,
		"reports conflicts, and skips them on request":           u.reportsConflicts,
		"copies the earlier rows":                                u.copiesEarlierRows,
		"continues after a lost session, and runs once":          u.survivesLostSessions,
		"is found with its rows and session":                     u.isFound,
	} {
		t.Run(name, func(t *testing.T) {
			u.resetShop(t)
			test(t, gomega.NewWithT(t))
		})
	}
}

func (u *undoer) keepsLaterWrites(t *testing.T, g *gomega.WithT) {
	t.Helper()
	mistake := u.commit(t, "DELETE FROM orders WHERE id = 1", "UPDATE orders SET item = 'x' WHERE id = 2", "INSERT INTO orders VALUES (9, 'y', 90, '')")
	u.do(t, "UPDATE orders SET item = 'milk' WHERE id = 3", "ANALYZE TABLE orders", "CREATE TABLE other (orders int)")
	damaged := u.get(t, orders)
	result, err := u.undo(t, mistake, protocol.Undo{}, "")
	check(t, err)
	g.Expect(result.Summary).To(gomega.Equal("undid `app`.`orders` (1 inserted, 1 updated, 1 deleted)"))
	g.Expect(u.get(t, orders)).To(gomega.Equal("1 tea 10 old\n2 coffee 20 old\n3 milk 30 old"))

	_, err = u.undo(t, mistake, protocol.Undo{}, "")
	g.Expect(err).To(gomega.MatchError(gomega.ContainSubstring("3 rows have changed since")), "a second undo")

	found := u.find(t)
	g.Expect(found.Statement).To(gomega.HaveSuffix("app.orders /* row events */"))
	g.Expect(found.Commit).To(gomega.BeTemporally("~", time.Now(), time.Hour))
	_, err = u.undo(t, found.GTID.String(), protocol.Undo{}, "")
	check(t, err)
	g.Expect(u.get(t, orders)).To(gomega.Equal(damaged))
}

// find returns the last transaction that changed the orders.
func (u *undoer) find(t *testing.T) protocol.Match {
	t.Helper()
	u.archive(t)
	archive, err := search.Open(t.Context(), u.destination)
	check(t, err)
	found, err := search.Find(t.Context(), archive, protocol.FindQuery{Table: "app.orders", Limit: 1})
	check(t, err)
	return found.Matches[0]
}

func (u *undoer) isFound(t *testing.T, g *gomega.WithT) {
	t.Helper()
	u.commit(t, "UPDATE orders SET item = 'x'", "DELETE FROM orders WHERE id = 1")
	found := u.find(t)
	g.Expect(found.Rows).To(gomega.Equal(protocol.RowCounts{Updated: 3, Deleted: 1}))
	if mysqltest.IsMySQL(t) || mysqltest.Flavor(t).Version.Major > 10 {
		g.Expect(fmt.Sprint(found.Session)).To(gomega.Equal(u.get(t, "SELECT CONNECTION_ID()")))
	}
}

func (u *undoer) reportsConflicts(t *testing.T, g *gomega.WithT) {
	t.Helper()
	mistake := u.commit(t, "UPDATE orders SET item = 'x'")
	u.do(t, "UPDATE orders SET item = 'X' WHERE id = 2")
	damaged := u.get(t, orders)
	result, err := u.undo(t, mistake, protocol.Undo{DryRun: true}, "")
	check(t, err)
	g.Expect(result.Summary).To(gomega.Equal("would undo `app`.`orders` (2 updated)"))
	g.Expect(result.Warning).To(gomega.HavePrefix("1 row has changed since: `app`.`orders` (2)."))
	_, err = u.undo(t, mistake, protocol.Undo{}, "")
	g.Expect(protocol.CauseOf(err)).To(gomega.Equal(protocol.CauseRowsChanged))
	g.Expect(u.get(t, orders)).To(gomega.Equal(damaged))

	_, err = u.undo(t, mistake, protocol.Undo{SkipConflicts: true}, "")
	check(t, err)
	g.Expect(u.get(t, orders)).To(gomega.Equal("1 tea 10 old\n2 X 20 old\n3 cocoa 30 old"))

	moved := u.commit(t, "UPDATE orders SET id = 7 WHERE id = 1")
	u.do(t, "UPDATE orders SET item = 'y' WHERE id = 7")
	_, err = u.undo(t, moved, protocol.Undo{SkipConflicts: true}, "")
	g.Expect(err).To(gomega.MatchError(gomega.ContainSubstring("changed its key")))
}

func (u *undoer) copiesEarlierRows(t *testing.T, g *gomega.WithT) {
	t.Helper()
	u.admit(t, "earlier")
	mistake := u.commit(t, "UPDATE orders SET item = 'x' WHERE id < 3", "DELETE FROM orders WHERE id = 1", "INSERT INTO orders VALUES (9, 'y', 90, '')")
	damaged := u.get(t, orders)
	result, err := u.undo(t, mistake, protocol.Undo{}, "earlier")
	check(t, err)
	g.Expect(result.Rows).To(gomega.BeEquivalentTo(2))
	g.Expect(u.rows(t, "earlier")).To(gomega.Equal("orders:\n1 tea 10 old\n2 coffee 20 old"))
	g.Expect(u.get(t, orders)).To(gomega.Equal(damaged))
	_, err = u.undo(t, mistake, protocol.Undo{}, "earlier")
	g.Expect(protocol.CauseOf(err)).To(gomega.Equal(protocol.CauseTableExists))
}

func (u *undoer) survivesLostSessions(t *testing.T, g *gomega.WithT) {
	t.Helper()
	intact := u.get(t, orders)
	transactions, err := protocol.ParseTransactions(u.commit(t, "DELETE FROM orders"))
	check(t, err)
	killedAt := map[string]bool{}
	u.observe = func(step string) {
		for session := range strings.Lines(u.get(t, "SHOW PROCESSLIST")) {
			if fields := strings.Fields(session); !killedAt[step] && fields[1] == protocol.RestoreUserPrefix+undoID {
				_, _ = u.client.ExecContext(t.Context(), "KILL "+fields[0]) // It may have ended.
			}
		}
		killedAt[step] = true
	}
	defer func() { u.observe = nil }()
	job := u.job(t, protocol.Undo{Transactions: transactions}, "")
	result, err := u.run(t, job)
	check(t, err)
	g.Expect(killedAt).To(gomega.HaveKey(protocol.StepPublishing))
	g.Expect(u.get(t, orders)).To(gomega.Equal(intact))

	u.do(t, "DELETE FROM orders")
	g.Expect(u.run(t, job)).To(gomega.Equal(result), "the same Job, started again")
	g.Expect(u.get(t, orders)).To(gomega.BeEmpty())
	u.do(t, "DELETE FROM cnmsql_restore.ledger")
}

// inexact is a transaction that cannot be undone exactly, with what precedes and follows it.
type inexact struct {
	before, mistake, after []string
	says                   string
}

func inexactUndos(t *testing.T) map[string]inexact {
	t.Helper()
	wipe, one := []string{"DELETE FROM orders"}, func(statement string) []string { return []string{statement} }
	items := func(rule string) string {
		return "CREATE TABLE items (id int PRIMARY KEY, o int, CONSTRAINT of_order FOREIGN KEY (o) REFERENCES orders (id)" + rule + ")"
	}
	all := map[string]inexact{
		"a later ALTER":    {nil, wipe, one("ALTER TABLE orders MODIFY item varchar(20) COMMENT 'new'"), "has DDL on `app`.`orders`"},
		"a later TRUNCATE": {nil, wipe, one("TRUNCATE app.orders"), "has DDL on"},
		"a later swap":     {one("CREATE TABLE n LIKE orders"), wipe, one("RENAME TABLE orders TO o, n TO orders"), "has DDL on"},
		"a later exchange": {
			[]string{"CREATE TABLE k (id int PRIMARY KEY)", "CREATE TABLE p (id int PRIMARY KEY) PARTITION BY HASH (id) PARTITIONS 1", "INSERT INTO k VALUES (1)"},
			one("DELETE FROM k"), one("ALTER TABLE p EXCHANGE PARTITION p0 WITH TABLE k"), "has DDL on `app`.`k`",
		},
		"DDL":              {nil, one("DROP TABLE orders"), nil, "is logged as a statement"},
		"statement format": {one("SET binlog_format = 'STATEMENT', SESSION sql_log_bin = 1"), wipe, one("SET binlog_format = 'ROW'"), "is logged as a statement"},
		"partial images":   {one("SET binlog_row_image = 'MINIMAL'"), wipe, one("SET binlog_row_image = 'FULL'"), "binlog_row_image"},
		"no key":           {one("CREATE TABLE k (a int, b int UNIQUE)"), one("INSERT INTO k VALUES (1, 1)"), nil, "has no primary key"},
		"a prefix key":     {one("CREATE TABLE k (a varchar(9), PRIMARY KEY (a(2)))"), one("INSERT INTO k VALUES ('abc')"), nil, "has no primary key"},
		"a unique value":   {nil, wipe, one("INSERT INTO orders VALUES (4, 'x', 10, '')"), "unique value"},
		"a later child":    {one(items(" ON DELETE CASCADE")), one("INSERT INTO orders (id) VALUES (4)"), one("INSERT INTO items VALUES (1, 4)"), "without their parent"},
		"a lost parent":    {[]string{items(""), "INSERT INTO items VALUES (1, 1)"}, one("DELETE FROM items"), wipe, "without their parent"},
	}
	if mysqltest.IsMySQL(t) {
		all["partial JSON"] = inexact{
			[]string{"CREATE TABLE k (id int PRIMARY KEY, j json)", `INSERT INTO k VALUES (1, JSON_ARRAY(1, REPEAT('x', 99)))`, "SET binlog_row_value_options = 'PARTIAL_JSON'"},
			one("UPDATE k SET j = JSON_SET(j, '$[0]', 2)"), one("SET binlog_row_value_options = ''"), "partial JSON",
		}
	}
	if !logsCascades(t) {
		cascading := []string{items(" ON DELETE SET NULL"), "INSERT INTO items VALUES (1, 1)"}
		all["a cascade"] = inexact{cascading, wipe, nil, "--tables app.items,app.orders --target-before-gtid"}
		all["a dropped cascade"] = inexact{cascading, wipe, one("ALTER TABLE items DROP FOREIGN KEY of_order"), "drops a constraint"}
	}
	return all
}

func logsCascades(t *testing.T) bool {
	t.Helper()
	return mysqltest.IsMySQL(t) && mysqltest.Flavor(t).Version.Major >= 9
}

func TestAnUndoThatCannotBeExactChangesNothing(t *testing.T) {
	mysqltest.Extended(t)
	u := newUndoer(t, nil)
	for name, c := range inexactUndos(t) {
		t.Run(name, func(t *testing.T) {
			g := gomega.NewWithT(t)
			u.resetShop(t)
			u.do(t, c.before...)
			mistake := u.commit(t, c.mistake...)
			u.archive(t) // What follows is not archived yet when the Job starts.
			u.do(t, c.after...)
			damaged := u.rows(t, "app")
			_, err := u.undo(t, mistake, protocol.Undo{SkipConflicts: true}, "")
			g.Expect(err).To(gomega.MatchError(gomega.ContainSubstring(c.says)))
			g.Expect(protocol.CauseOf(err)).To(gomega.BeElementOf(protocol.CauseNotUndoable, protocol.CauseRowsChanged))
			g.Expect(u.rows(t, "app")).To(gomega.Equal(damaged))
		})
	}
}

func TestAnUndoIsRefusedIfMySQLLeavesCascadesToInnoDB(t *testing.T) {
	mysqltest.Extended(t)
	if !logsCascades(t) {
		t.Skip("this server has no innodb_native_foreign_keys")
	}
	u := newUndoer(t, map[string]string{"innodb_native_foreign_keys": "ON"})
	u.resetShop(t)
	u.do(t, "CREATE TABLE items (id int PRIMARY KEY, o int, FOREIGN KEY (o) REFERENCES orders (id) ON DELETE CASCADE)", "INSERT INTO items VALUES (1, 1)")
	_, err := u.undo(t, u.commit(t, "DELETE FROM orders"), protocol.Undo{}, "")
	gomega.NewWithT(t).Expect(err).To(gomega.MatchError(gomega.ContainSubstring("does not log cascades")))
}

// BenchmarkUndo compares the undo of an UPDATE of 1,000,000 rows with that statement. With -short it has a tenth of them.
func BenchmarkUndo(b *testing.B) {
	rows := 1_000_000
	if testing.Short() {
		rows /= 10
	}
	u := newUndoer(b, map[string]string{"innodb_buffer_pool_size": "1G"})
	u.do(b, "CREATE DATABASE app", "USE app", "CREATE TABLE t (id int PRIMARY KEY, k int, c char(100), KEY (k))", "INSERT INTO t VALUES (1, 1, SHA2(1, 256))")
	for n := 1; n < rows; n *= 2 {
		u.do(b, fmt.Sprintf("INSERT INTO t SELECT id + %d, k + %[1]d, SHA2(id + %[1]d, 256) FROM t WHERE id + %[1]d <= %d", n, rows))
	}
	for b.Loop() {
		u.forgetArchivedLogs(b)
		began := time.Now()
		mistake := u.commit(b, "UPDATE t SET c = REVERSE(c)")
		b.ReportMetric(time.Since(began).Seconds(), "s/statement")
		u.forgetArchivedLogs(b)
		began = time.Now()
		u.observe = func(step string) { b.Logf("%5.1f s  %s", time.Since(began).Seconds(), step) }
		_, err := u.undo(b, mistake, protocol.Undo{}, "")
		check(b, err)
		b.ReportMetric(time.Since(began).Seconds(), "s/undo")
	}
}
