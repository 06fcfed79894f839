package generate

import (
	"fmt"
	"slices"
	"strings"
)

type column struct {
	columnType
	number int
	name   string
}

func (c column) in(expression string) string { return strings.ReplaceAll(expression, "@", c.name) }

// table creates a table of random columns with its rows, and perhaps triggers and views.
func (g *generator) table() {
	database, types := g.pick(g.databases...), mySQLTypes
	if g.mariaDB {
		types = mariaDBTypes
	}
	name := database + "." + g.name("t")
	create := Statement{Text: "CREATE TABLE " + name + " (id int" + g.pick(" PRIMARY KEY", " AUTO_INCREMENT PRIMARY KEY", " NOT NULL UNIQUE", "")}
	var columns []column
	for range 2 + g.random.IntN(5) {
		c := column{types[g.random.IntN(len(types))], g.number(), g.name("c")}
		columns, create.parts = append(columns, c), append(create.parts, g.define(c)...)
	}
	create.tail = ")" + g.tableOptions()
	g.put(create)
	for _, c := range columns {
		g.derive(name, c)
	}
	// An application may choose its own time zone.
	session := g.sometimes(12, "time_zone = '+00:00'", "time_zone = '+05:45'")
	for id := range g.random.IntN(7) {
		g.put(Statement{Session: session, Text: fmt.Sprintf("INSERT IGNORE INTO %s SET id = %d", name, id*2), parts: g.assignments(columns)})
	}
	g.add(Data, "DELETE FROM %s WHERE id = 10", name) // leaves the counter ahead of the rows
	for _, c := range columns {
		if c.probe != "" {
			g.add(Probe, "SELECT id, %s FROM %s", c.in(c.probe), name)
		}
	}
	g.add(Probe, "INSERT IGNORE INTO %s () VALUES ()", name)
	for _, verb := range []string{"INSERT INTO %s SET id = 20", "INSERT IGNORE INTO %s SET id = 30"} {
		g.put(Statement{Kind: Probe, Text: fmt.Sprintf(verb, name), parts: g.assignments(columns)})
	}
	if session == "" { // InnoDB cannot find an index entry that was computed in another time zone.
		g.put(Statement{Kind: Probe, Text: "UPDATE IGNORE " + name + " SET id = 40", parts: g.assignments(columns), tail: " WHERE id = 2"})
		g.add(Probe, "DELETE FROM %s WHERE id = 4", name)
	}
	if g.oneIn(3) {
		g.triggers(database, name)
	}
	if g.oneIn(3) {
		g.views(name, columns[0].name)
	}
}

// define returns a column's definition, with its index and its constraint.
func (g *generator) define(c column) []part {
	definition := c.name + " " + g.pick(c.names...)
	switch {
	case len(c.literals) > 0 && g.oneIn(2):
		definition += g.pick(" NULL", " NOT NULL") + " DEFAULT " + g.pick(c.literals...)
	case len(c.literals) > 0 && g.oneIn(5):
		definition += " DEFAULT (COALESCE(" + g.pick(c.literals...) + "))"
	case strings.HasSuffix(definition, "timestamp") && g.oneIn(2):
		definition += " NOT NULL DEFAULT CURRENT_TIMESTAMP ON UPDATE CURRENT_TIMESTAMP"
	default:
		definition += " NULL"
	}
	parts := []part{{c.number, definition + g.sometimes(12, " INVISIBLE") + g.sometimes(6, " COMMENT 'it''s é\n DEFAULT 1,'")}}
	if c.key != "" && g.oneIn(3) {
		parts = append(parts, part{c.number, c.in(c.key)})
	}
	if len(c.literals) > 0 && g.oneIn(10) {
		parts = append(parts, part{c.number, g.sometimes(2, "CONSTRAINT "+g.name("k")+" ") + "CHECK (" + c.name + " >= " + g.pick(c.literals...) + ")"})
	}
	return parts
}

// derive may add a generated column or a functional index. If the server rejects that, the table remains.
func (g *generator) derive(table string, c column) {
	if len(c.derived) == 0 || g.oneIn(2) {
		return
	}
	d, name := c.derived[g.random.IntN(len(c.derived))], g.name("g")
	if !g.mariaDB && g.oneIn(3) {
		g.add(Data, "ALTER TABLE %s ADD KEY %s ((%s))", table, name, c.in(d.expression))
		return
	}
	key := ", ADD KEY (" + name + ")"
	g.add(Data, "ALTER TABLE %s ADD %s %s AS (%s) %s", table, name, d.result, c.in(d.expression), g.pick("VIRTUAL", "VIRTUAL"+key, "STORED", "STORED"+key))
}

func (g *generator) assignments(columns []column) (parts []part) {
	for _, c := range columns {
		parts = append(parts, part{c.number, c.name + " = " + g.pick(slices.Concat(c.literals, c.computed, []string{"DEFAULT"})...)})
	}
	return parts
}

func (g *generator) tableOptions() string {
	return g.sometimes(4, " COLLATE "+g.pick(collations...)) +
		g.sometimes(4, " ROW_FORMAT=COMPRESSED", " STATS_PERSISTENT=0", " AUTO_INCREMENT=1000", " COMMENT '\n) AUTO_INCREMENT=3 é'") +
		g.sometimes(100, " ENGINE=MyISAM", g.byFlavor("", " WITH SYSTEM VERSIONING")) +
		g.sometimes(6, " PARTITION BY HASH (id) PARTITIONS 2", " PARTITION BY KEY (id) PARTITIONS 2",
			" PARTITION BY RANGE (id) (PARTITION "+g.name("p")+" VALUES LESS THAN (3), PARTITION rest VALUES LESS THAN (25))",
			" PARTITION BY LIST (id % 2) SUBPARTITION BY HASH (id) SUBPARTITIONS 2 (PARTITION "+g.name("p")+" VALUES IN (NULL, 0, 1))")
}

// family creates tables with foreign keys, which may cross databases, form a cycle, or lack a parent row.
func (g *generator) family() {
	database := g.pick(g.databases...)
	parent, child, column := database+"."+g.name("t"), g.qualified("t"), g.name("c")
	actions := []string{"CASCADE", "SET NULL", "RESTRICT", "NO ACTION"}
	g.add(Data, "CREATE TABLE %s (id int PRIMARY KEY, other int)", parent)
	g.add(Data, "CREATE TABLE %s (id int PRIMARY KEY, %s int, %sFOREIGN KEY (%[2]s) REFERENCES %[4]s (id)%s%s)", child, column,
		g.sometimes(2, "CONSTRAINT "+g.name("k")+" "), parent, g.sometimes(2, " ON DELETE "+g.pick(actions...)), g.sometimes(2, " ON UPDATE "+g.pick(actions...)))
	g.add(Data, "INSERT INTO %s VALUES (1, NULL), (2, NULL), (3, 1)", parent)
	g.put(Statement{Session: "foreign_key_checks = 0", Text: "INSERT INTO " + child + " VALUES (1, 1), (2, 2), (3, " + g.pick("NULL", "99") + ")"})
	if g.oneIn(2) {
		g.add(Data, "ALTER TABLE %s ADD FOREIGN KEY (other) REFERENCES %s (id)", parent, g.pick(parent, child))
	}
	if g.oneIn(2) {
		g.triggers(database, parent)
	}
	g.add(Probe, "INSERT INTO %s VALUES (4, 77)", child)
	g.add(Probe, "UPDATE %s SET id = 7 WHERE id = 1", parent)
	g.add(Probe, "DELETE FROM %s WHERE id = 2", parent)
}

// chunked creates a table with enough rows to be read in several ranges of its primary key, and a spatial index.
func (g *generator) chunked() {
	keys := []derivation{
		{"bigint unsigned", "~0 - n DIV 3"},
		{"int(9) zerofill", "n"},
		{"varbinary(9)", "UNHEX(HEX(n * 92))"},
		{"varchar(9) COLLATE " + g.pick(collations...), "CONCAT(ELT(1 + n % 4, 'a', 'B', 'é', 'ß'), n DIV 9, ELT(1 + n % 3, '', ' ', '\t'))"},
		{"char(9) COLLATE latin1_german2_ci", "CONCAT(ELT(1 + n % 3, 'ä', 'ae', 'af'), n DIV 9)"},
	}
	const digits = "(SELECT 0 AS d UNION SELECT 1 UNION SELECT 2 UNION SELECT 3 UNION SELECT 4)"
	name, key := g.qualified("t"), keys[g.random.IntN(len(keys))]
	g.add(Data, "CREATE TABLE %s (%s %s, id int, p point NOT NULL%s, PRIMARY KEY (%[2]s%[5]s, id)%s)",
		name, g.name("c"), key.result, g.byFlavor(" /*!80003 SRID 0 */", ""), g.sometimes(5, " DESC"), g.sometimes(3, ", SPATIAL KEY (p)"))
	g.add(Data, "INSERT INTO %s SELECT %s, n, POINT(n, 1) FROM (SELECT a.d + 5 * b.d + 25 * c.d + 125 * e.d AS n FROM %s a, %[3]s b, %[3]s c, %[3]s e) s",
		name, key.expression, digits)
}

func (g *generator) sequence() {
	sequence, table := g.qualified("s"), g.qualified("t")
	g.add(Data, "CREATE SEQUENCE %s%s", sequence,
		g.pick("", " NOCACHE", " INCREMENT -3 CACHE 2", " MAXVALUE 2 CYCLE NOCACHE", " START 9223372036854775805", " AS tinyint unsigned"))
	g.add(Data, "CREATE TABLE %s (id int PRIMARY KEY, %s bigint DEFAULT (%s))", table, g.name("c"),
		fmt.Sprintf(g.pick("NEXTVAL(%s)", "NEXTVAL(%s)", "NEXTVAL(%s) - 1"), sequence))
	g.add(Data, "INSERT INTO %s (id) VALUES (1), (2)", table)
	g.add(Probe, "INSERT INTO %s (id) VALUES (3)", table)
	g.add(Probe, "SELECT NEXTVAL(%s)", sequence)
}
