package liveactivity

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	. "github.com/onsi/gomega"

	"cnmsql.co/operator/instance/testing/mysqltest"
	"cnmsql.co/operator/internal/mysql/activity"
	"cnmsql.co/operator/internal/mysql/flavor"
)

// pair is a primary and its replica, with the database shop.
type pair struct{ primary, replica *mysqltest.Server }

func startPair(t *testing.T) pair {
	t.Helper()
	o := mysqltest.Options{PKI: mysqltest.NewPKI(t)}
	p := pair{mysqltest.Start(t, "primary", o), mysqltest.Start(t, "replica", o)}
	source := p.primary.Source(o.PKI.Issue(t, "cnmsql-replication"))
	NewWithT(t).Expect(errors.Join(p.primary.SQL.OpenWrites(t.Context()), p.replica.Follow(t.Context(), source))).To(Succeed())
	p.primary.Exec(t, "CREATE DATABASE shop", "CREATE TABLE shop.digits (n INT PRIMARY KEY)",
		"INSERT INTO shop.digits VALUES (0), (1), (2), (3), (4), (5), (6), (7), (8), (9)")
	return p
}

// numbers selects n from 0 to 9999.
const numbers = "SELECT a.n + 10 * b.n + 100 * c.n + 1000 * d.n n FROM shop.digits a, shop.digits b, shop.digits c, shop.digits d"

// sync waits until the replica has applied everything.
func (p pair) sync(t *testing.T) {
	t.Helper()
	wait, position := "WAIT_FOR_EXECUTED_GTID_SET", "gtid_executed"
	if !mysqltest.IsMySQL(t) {
		wait, position = "MASTER_GTID_WAIT", "gtid_binlog_pos"
	}
	query := fmt.Sprintf("SELECT %s('%s', 120)", wait, p.primary.Query(t, "SELECT @@global."+position))
	NewWithT(t).Expect(p.replica.Query(t, query)).To(Equal("0"))
}

// create makes a table whose statistics claim a number of rows, in each partition.
func (p pair) create(t *testing.T, name, definition string, rows int) {
	t.Helper()
	p.primary.Exec(t, "CREATE TABLE shop."+flavor.Identifier(name)+" "+strings.Replace(definition, "$", "STATS_AUTO_RECALC=0", 1))
	open(t, p.primary, "SET sql_log_bin = 0", fmt.Sprintf(
		"UPDATE mysql.innodb_table_stats SET n_rows = %d WHERE SUBSTRING_INDEX(table_name, '#', 1) = %s", rows, flavor.Quote(name)))
}

func keyless(t *testing.T, r *activity.Reader) *activity.Keyless {
	t.Helper()
	g := NewWithT(t)
	s, err := r.Read()
	g.Expect(errors.Join(err, r.AddKeyless(&s))).To(Succeed())
	g.Expect(s.KeylessProblem).To(BeEmpty())
	return s.Keyless
}

func named(name string) OmegaMatcher {
	return HaveField("Table", activity.Table{Database: "shop", Name: name})
}

func TestTheSuggestedKeyNumbersRowsAlikeOnAReplica(t *testing.T) {
	mysqltest.Extended(t)
	p := startPair(t)
	r := newReader(t, p.primary)
	// fill inserts two rows, which the replica stores in the other order.
	fill := func(t *testing.T, table, first, second string) {
		t.Helper()
		late := open(t, p.primary, "BEGIN", "INSERT INTO "+table+" VALUES "+first)
		p.primary.Exec(t, "INSERT INTO "+table+" VALUES "+second)
		p.sync(t)
		NewWithT(t).Expect(late.ExecContext(t.Context(), "COMMIT")).Error().NotTo(HaveOccurred())
	}
	for name, alter := range map[string]string{"plain": "", "ordered": ", ORDER BY v"} {
		t.Run("one statement does not: "+name, func(t *testing.T) {
			table := "shop." + name
			p.create(t, name, "(v INT) $", 0)
			fill(t, table, "(1)", "(2)")
			p.primary.Exec(t, "ALTER TABLE "+table+" ADD id BIGINT NOT NULL AUTO_INCREMENT INVISIBLE PRIMARY KEY"+alter)
			p.sync(t)
			query := "SELECT v FROM " + table + " WHERE id = 1"
			NewWithT(t).Expect(p.replica.Query(t, query)).NotTo(Equal(p.primary.Query(t, query)))
		})
	}
	for _, c := range []struct{ name, definition, first, second, id string }{
		{"numbers", "(v FLOAT, at TIMESTAMP NULL, b BIT(3)) $", "(2, NULL, 1)", "(1, NULL, 1)", "my_row_id"},
		{"case", "(n INT, v CHAR(3), e ENUM('a'), KEY (n)) $", "(1, 'a', 'a')", "(1, 'A', 'a')", "my_row_id"},
		{"long", "(v TEXT, u INT UNIQUE) $", "(CONCAT(REPEAT('x', 5000), 1), NULL)", "(CONCAT(REPEAT('x', 5000), 2), NULL)", "my_row_id"},
		{"json", "(v JSON, g POINT, b BLOB) $", "('[1]', POINT(1, 1), NULL)", "('[2]', POINT(1, 1), NULL)", "my_row_id"},
		{"generated", "(v VARCHAR(3), w INT AS (LENGTH(v)) VIRTUAL) $", "('b', DEFAULT)", "('a', DEFAULT)", "my_row_id"},
		{"we`ird 'é\\-.;x", "(v INT, `MY_ROW_ID` INT, `a``b 'c` TEXT, `NULL` INT) $", "(2, 0, '', 0)", "(1, 0, '', 0)", "my_row_id_"},
		{"parts", "(n INT, v CHAR(3)) $ PARTITION BY HASH (n) PARTITIONS 2", "(1, 'a')", "(1, 'A')", "my_row_id"},
		{"auto", "(id INT AUTO_INCREMENT, v INT, KEY (id)) $", "(NULL, 2)", "(NULL, 1)", "id"},
	} {
		t.Run(c.name, func(t *testing.T) {
			g, table := NewWithT(t), "shop."+flavor.Identifier(c.name)
			p.create(t, c.name, c.definition, activity.LargeRows)
			defer p.primary.Exec(t, "DROP TABLE "+table)
			fill(t, table, c.first, c.second)
			found := keyless(t, r).Tables
			g.Expect(found).To(HaveExactElements(named(c.name)))
			p.primary.Exec(t, found[0].Statements...)
			p.primary.Exec(t, "INSERT INTO "+table+" VALUES "+c.first) // the new column is invisible
			p.sync(t)
			query := fmt.Sprintf("SELECT GROUP_CONCAT(%s, SHA2(v, 256) ORDER BY %[1]s) FROM %s", c.id, table)
			g.Expect(p.replica.Query(t, query)).To(Equal(p.primary.Query(t, query)))
			open(t, p.primary, "SET sql_log_bin = 0", "UPDATE mysql.innodb_table_stats SET n_rows = 1000000 WHERE table_name <> 'digits'")
			g.Expect(keyless(t, r).Tables).To(BeEmpty())
		})
	}
}

func TestTables(t *testing.T) {
	mysqltest.Extended(t)
	p := startPair(t)
	onPrimary, onReplica := newReader(t, p.primary), newReader(t, p.replica)

	t.Run("only large tables without a key are found, the largest first", func(t *testing.T) {
		p.create(t, "keyed", "(v INT PRIMARY KEY) $", 1e6)
		p.create(t, "unique", "(v INT NOT NULL UNIQUE) $", 1e6)
		p.create(t, "small", "(v INT) $", activity.LargeRows-1)
		p.create(t, "parts", "(v INT) $ PARTITION BY HASH (v) PARTITIONS 4", activity.LargeRows/2)
		p.primary.Exec(t, "CREATE TABLE shop.log (v INT)", "INSERT INTO shop.log SELECT n FROM ("+numbers+") s, (SELECT 1 UNION SELECT 2 UNION SELECT 3) x",
			"ANALYZE TABLE shop.log")
		found := keyless(t, onPrimary)
		NewWithT(t).Expect(found.Tables).To(HaveExactElements(named("log"), And(named("parts"), HaveField("Rows", int64(2*activity.LargeRows)))))
		NewWithT(t).Expect(found.More).To(BeFalse())
	})
	t.Run("the search does not wait for DDL", func(t *testing.T) {
		open(t, p.primary, "LOCK TABLES shop.parts WRITE")
		open(t, p.primary, "BEGIN", "SELECT * FROM shop.log LIMIT 1")
		ddl := begin(t, p.primary, "ALTER TABLE shop.log COMMENT 'x'")
		await(t, onPrimary, func(g Gomega, s activity.Sample) { g.Expect(s.Waits).To(ContainElement(HaveField("Waiter", ddl))) })
		NewWithT(t).Expect(keyless(t, onPrimary).Tables).To(HaveEach(HaveField("Statements", Not(BeEmpty()))))
	})
	t.Run("DDL does not wait for a reader of the statistics", func(t *testing.T) {
		open(t, p.primary, "BEGIN", "SELECT * FROM mysql.innodb_table_stats, mysql.innodb_index_stats")
		open(t, p.primary, "SET lock_wait_timeout = 1, innodb_lock_wait_timeout = 1", "CREATE TABLE shop.a (v INT)", "ALTER TABLE shop.a FORCE",
			"RENAME TABLE shop.a TO shop.b", "TRUNCATE shop.b", "DROP TABLE shop.b")
	})
	t.Run("the list is limited", func(t *testing.T) {
		for n := range 4 {
			p.create(t, fmt.Sprint("more", n), "(v INT) $", 1e6)
		}
		NewWithT(t).Expect(keyless(t, onPrimary)).To(And(HaveField("Tables", HaveLen(5)), HaveField("More", true)))
	})
	for name, isKeyless := range map[string]bool{"keyed": false, "small": true, "parts": true} {
		t.Run("an applier works on the table "+name, func(t *testing.T) {
			p.primary.Exec(t, "INSERT INTO shop."+name+" VALUES (1)")
			p.sync(t)
			open(t, p.replica, "BEGIN", "SELECT * FROM shop."+name+" LOCK IN SHARE MODE")
			p.primary.Exec(t, "DELETE FROM shop."+name)
			await(t, onReplica, func(g Gomega, s activity.Sample) {
				g.Expect(onReplica.AddTables(&s)).To(Succeed())
				g.Expect(s.Notes).To(BeEmpty())
				g.Expect(s.Waits).To(HaveLen(1))
				g.Expect(s.Tables[s.Waits[0].Waiter]).To(HaveExactElements(And(named(name), HaveField("Keyless", isKeyless))))
			})
		})
	}
	t.Run("only a transaction that searches for rows locks any", func(t *testing.T) {
		inserts := open(t, p.primary, "BEGIN", "INSERT INTO shop.small VALUES (7)").id
		deletes := open(t, p.primary, "BEGIN", "DELETE FROM shop.log LIMIT 1").id
		await(t, onPrimary, func(g Gomega, s activity.Sample) {
			g.Expect(find(s, inserts).Transaction).To(And(Not(BeNil()), HaveField("RowsLocked", BeZero())))
			g.Expect(find(s, deletes).Transaction).To(And(Not(BeNil()), HaveField("RowsLocked", Not(BeZero()))))
		})
	})
	t.Run("an applier shows a statement that has not reached a row", func(t *testing.T) {
		p.primary.Exec(t, "CREATE TABLE shop.slow (v INT PRIMARY KEY)")
		p.sync(t)
		const insert = "INSERT INTO shop.slow VALUES (SLEEP(IF(@@read_only, 8, 0)))"
		open(t, p.primary, "SET binlog_format = STATEMENT", insert)
		await(t, onReplica, func(g Gomega, s activity.Sample) {
			var applier activity.Session
			g.Expect(onReplica.AddTables(&s)).To(Succeed())
			g.Expect(s.Sessions).To(ContainElement(And(HaveField("Kind", activity.Applier), HaveField("Statement", insert)), &applier))
			g.Expect(s.Tables[applier.ID]).To(HaveExactElements(named("slow")))
			if mysqltest.IsMySQL(t) {
				g.Expect(applier.Transaction).To(And(Not(BeNil()), HaveField("Seconds", BeNumerically("~", 4, 3))))
			}
		})
	})
	t.Run("an applier shows its DDL", func(t *testing.T) {
		p.sync(t)
		open(t, p.replica, "BEGIN", "SELECT * FROM shop.keyed")
		const ddl = "ALTER TABLE shop.keyed FORCE"
		p.primary.Exec(t, ddl)
		await(t, onReplica, func(g Gomega, s activity.Sample) {
			g.Expect(s.Sessions).To(ContainElement(And(HaveField("Kind", activity.Applier), HaveField("Statement", ddl))))
		})
	})
	t.Run("a large transaction that commits has its size, and others commit behind it", func(t *testing.T) {
		p.sync(t)
		p.replica.Exec(t, "STOP REPLICA")
		NewWithT(t).Expect(p.primary.SQL.SetSemiSync(t.Context(), true, false, 1)).To(Succeed())
		defer p.primary.SQL.SetSemiSync(t.Context(), false, false, 0)
		large := begin(t, p.primary, "INSERT INTO shop.keyed "+numbers)
		await(t, onPrimary, func(g Gomega, s activity.Sample) { g.Expect(find(s, large).Committing).To(BeTrue()) })
		small := begin(t, p.primary, "INSERT INTO shop.small VALUES (1)")
		await(t, onPrimary, func(g Gomega, s activity.Sample) {
			g.Expect(onPrimary.AddTables(&s)).To(Succeed())
			g.Expect(find(s, small).Committing).To(BeTrue(), "%+v", find(s, small))
			g.Expect(find(s, large)).To(HaveField("Transaction.RowsModified", int64(activity.LargeRows)))
			g.Expect(s.Tables[large]).To(ContainElement(named("keyed")))
		})
	})
}
