package generate

import "fmt"

// program adds a view or a stored program, which keeps the settings of the session that created it.
func (g *generator) program(format string, args ...any) {
	g.put(Statement{Text: fmt.Sprintf(format, args...), Session: g.sometimes(2,
		"sql_mode = '"+g.pick(sqlModes...)+"'", "NAMES latin1", "NAMES utf8", "collation_connection = utf8mb4_bin", "time_zone = '+05:45'")})
}

func (g *generator) definer() string { return "DEFINER = " + g.pick(g.definers...) }

func (g *generator) security() string { return g.sometimes(3, " SQL SECURITY INVOKER") }

// body wraps a statement in what a reader of definitions could misread. It has no ";;", because mysqldump hangs on an
// event with that.
func (g *generator) body(statement string) string {
	return fmt.Sprintf(g.pick("%s", "BEGIN %s; END", "BEGIN -- it's\n%s; /* FOR EACH ROW; */ END", "l: BEGIN %s; END l", "/* first */ %s"), statement)
}

// triggers creates two whose order matters, and one that writes to another table.
func (g *generator) triggers(database, table string) {
	first, log, event := g.name("r"), g.qualified("t"), g.pick("INSERT", "UPDATE")
	g.program("CREATE %s TRIGGER %s.%s BEFORE %s ON %s FOR EACH ROW %s", g.definer(), database, first, event, table, g.body("SET NEW.id = NEW.id * 2"))
	g.program("CREATE %s TRIGGER %s.%s BEFORE %s ON %s FOR EACH ROW %s %s %s",
		g.definer(), database, g.name("r"), event, table, g.pick("PRECEDES", "FOLLOWS"), first, g.body("SET NEW.id = NEW.id + 1"))
	g.add(Data, "CREATE TABLE %s (id int AUTO_INCREMENT PRIMARY KEY, note blob)", log)
	g.program("CREATE %s TRIGGER %s.%s AFTER %s ON %s FOR EACH ROW %s", g.definer(), database, g.name("r"),
		g.pick("INSERT", "UPDATE", "DELETE"), table, g.body("INSERT INTO "+log+" (note) VALUES (CONCAT(CURRENT_USER(), "+g.text()+"))"))
}

func (g *generator) views(table, column string) {
	inner := g.qualified("v")
	g.program("CREATE %s%s VIEW %s AS SELECT id, %s, %s AS %s FROM %s WHERE id < 9%s", g.definer(), g.security(), inner, column,
		g.pick(g.text(), "x'ff'", "_latin1 x'e9'", "id / 3", "NOT id BETWEEN 1 AND 3", "'a' = 'A'"), g.name("c"), table, g.sometimes(2, " WITH CHECK OPTION"))
	g.program("CREATE %s%s VIEW %s AS %s", g.sometimes(3, "ALGORITHM = TEMPTABLE "), g.definer(), g.qualified("v"), fmt.Sprintf(g.pick(
		"SELECT * FROM %s", "SELECT COUNT(*), MAX(id) + 1 FROM %s", "WITH w AS (SELECT id FROM %s) SELECT id, RANK() OVER (ORDER BY id) AS r FROM w"), inner))
	g.add(Probe, "UPDATE %s SET id = 50 WHERE id = 99", inner)
}

func (g *generator) routines() {
	function, procedure := g.qualified("f"), g.qualified("p")
	g.program("CREATE %s FUNCTION %s(a varchar(20)) RETURNS varchar(99)%s DETERMINISTIC%s%s %s", g.definer(), function, g.sometimes(2, utf8mb4),
		g.security(), g.sometimes(3, " COMMENT 'it''s é'"), g.body("RETURN CONCAT(HEX(a), COLLATION(a), HEX("+g.text()+"), 1 || 0)"))
	g.program("CREATE %s PROCEDURE %s(%s decimal(5,2))%s %s", g.definer(), procedure, g.name("a"), g.security(),
		g.body("SELECT CURRENT_USER(), "+g.text()+" AS t"))
	g.program("CREATE %s VIEW %s AS SELECT %s('a') AS f", g.definer(), g.qualified("v"), function)
	g.add(Probe, "SELECT %s('é')", function)
	g.add(Probe, "CALL %s(1)", procedure)
}

// event creates one that is never due during a test.
func (g *generator) event() {
	g.program("CREATE %s EVENT %s ON SCHEDULE %s%s%s%s DO %s", g.definer(), g.qualified("e"),
		g.pick("AT '2037-07-01 02:30:00'", "EVERY '1:30' HOUR_MINUTE STARTS '2037-01-01' ENDS '2037-12-31'", "EVERY 1 QUARTER STARTS '2037-01-31'"),
		g.sometimes(2, " ON COMPLETION PRESERVE"), g.sometimes(3, " DISABLE"), g.sometimes(3, " COMMENT 'it''s é DISABLE'"), g.body("SET @a = "+g.text()))
}
