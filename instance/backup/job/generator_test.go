package job_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
)

// generator invents settings and statements. The source may refuse any statement: only what it logs must be replayed.
// Statements are deterministic, because a session may log them as such.
type generator struct {
	*rand.Rand
	mysql bool
	// names counts the objects that need a new name, and keys the inserted rows.
	names, keys int
}

// tableNames is how many names the tables of a schema share, so that statements meet.
const tableNames = 4

func (g *generator) oneOf(choices ...string) string { return choices[g.IntN(len(choices))] }

func (g *generator) table() string { return fmt.Sprintf("t%d", g.IntN(tableNames)) }

func (g *generator) name(prefix string) string {
	g.names++
	return fmt.Sprintf("%s%d", prefix, g.names)
}

func (g *generator) serverSettings() map[string]string {
	settings := map[string]string{
		"innodb_default_row_format": g.oneOf("dynamic", "dynamic", "compact", "redundant"),
		"innodb_file_per_table":     g.oneOf("ON", "ON", "OFF"),
		"div_precision_increment":   g.oneOf("4", "9"),
		"default_week_format":       g.oneOf("0", "3"),
		"max_heap_table_size":       g.oneOf("16M", "16K"),
	}
	if !g.mysql {
		settings["old_mode"] = g.oneOf("", "UTF8_IS_UTF8MB3")
	}
	return settings
}

// statements are those of the nth session of a history. The first ones create the tables.
func (g *generator) statements(n int) []string {
	list := g.sessionSettings()
	if n < tableNames {
		name := fmt.Sprintf("t%d", n)
		return slices.Concat(list, []string{"SET sql_mode = ''"}, g.create(name), []string{g.insert(name)})
	}
	for range 1 + g.IntN(2) {
		list = append(list, g.ddl()...)
	}
	list = append(list, "BEGIN")
	for range 2 + g.IntN(4) {
		list = append(list, g.dml())
	}
	return append(list, g.oneOf("COMMIT", "COMMIT", "COMMIT", "ROLLBACK"))
}

func (g *generator) sessionSettings() []string {
	all := []string{
		"sql_mode = ''", "sql_mode = 'ANSI_QUOTES,NO_AUTO_VALUE_ON_ZERO'", "innodb_strict_mode = OFF", "foreign_key_checks = OFF",
		"time_zone = '+05:30'", "NAMES latin1", "binlog_format = MIXED", "binlog_row_image = MINIMAL", "binlog_row_image = NOBLOB",
		"explicit_defaults_for_timestamp = OFF", "auto_increment_increment = 7", "lc_time_names = 'de_DE'", "max_heap_table_size = 33554432",
	}
	if g.mysql {
		all = append(all, "binlog_transaction_compression = ON", "binlog_row_value_options = PARTIAL_JSON",
			"sql_generate_invisible_primary_key = ON", "restrict_fk_on_non_standard_key = OFF", "default_collation_for_utf8mb4 = utf8mb4_general_ci")
	} else {
		all = append(all, "system_versioning_alter_history = KEEP", "check_constraint_checks = OFF", "sql_if_exists = ON")
	}
	var list []string
	for _, setting := range all {
		if g.IntN(5) == 0 {
			list = append(list, "SET "+setting)
		}
	}
	return list
}

func (g *generator) column() string {
	return g.name("c") + " " + g.oneOf("int DEFAULT 5", "varchar(40) CHARACTER SET utf8 DEFAULT 'é'", "char(200)", "decimal(20, 10) DEFAULT 0.5",
		"timestamp NOT NULL DEFAULT '2020-02-02 02:02:02'", "enum('a', 'b') NOT NULL", "text", "json", "bit(3) DEFAULT 5",
		"varchar(40) AS (n / 7) STORED", "int AS (n + 1) VIRTUAL", "datetime(3) DEFAULT '2020-02-02'")
}

// create falls back on a plain table, so that later statements have one.
func (g *generator) create(name string) []string {
	parts := []string{"id int NOT NULL", "n int NOT NULL DEFAULT 0", "s varchar(60)"}
	for range g.IntN(3) {
		parts = append(parts, g.column())
	}
	parts = append(parts, g.oneOf("PRIMARY KEY (id)", "PRIMARY KEY (id)", "UNIQUE (id)", "KEY (id)"))
	options := []string{
		"", "ENGINE=InnoDB", "ENGINE=MyISAM", "ENGINE=MyISAM", "ENGINE=MEMORY", "ENGINE=HEAP", "ROW_FORMAT=COMPRESSED", "KEY_BLOCK_SIZE=3",
		"PARTITION BY HASH (id) PARTITIONS 2",
	}
	if !g.mysql {
		options = append(options, "ENGINE=Aria")
	}
	return []string{
		"CREATE TABLE " + name + " (" + strings.Join(parts, ", ") + ") " + g.oneOf(options...),
		"CREATE TABLE IF NOT EXISTS " + name + " (id int PRIMARY KEY, n int NOT NULL, s varchar(60))", g.insert(name),
	}
}

func (g *generator) ddl() []string {
	t, other := g.table(), g.table()
	switch g.IntN(13) {
	case 0, 1:
		return append([]string{"DROP TABLE " + t}, g.create(t)...)
	case 2, 3:
		return []string{"ALTER TABLE " + t + " ADD " + g.column()}
	case 4:
		return []string{"ALTER TABLE " + t + " " + g.oneOf("ADD INDEX (n)", "ADD FULLTEXT (s)", "FORCE", "MODIFY n bigint NOT NULL", "ADD CHECK (n >= 0)")}
	case 5:
		return []string{fmt.Sprintf("RENAME TABLE %[1]s TO swap, %[2]s TO %[1]s, swap TO %[2]s", t, other)}
	case 6:
		return []string{"TRUNCATE " + t, g.insert(t)}
	case 7:
		return []string{"CREATE TABLE " + g.name("like") + " LIKE " + t}
	case 8:
		return []string{"CREATE VIEW " + g.name("v") + " AS SELECT id, n / 3 AS third FROM " + t}
	case 9:
		return []string{"CREATE TRIGGER " + g.name("g") + " BEFORE UPDATE ON " + t + " FOR EACH ROW SET NEW.n = NEW.n + 100"}
	case 10:
		child := g.name("child")
		return []string{
			"CREATE TABLE " + child + " (id int PRIMARY KEY, FOREIGN KEY (id) REFERENCES " + t + " (id) ON DELETE CASCADE)",
			fmt.Sprintf("INSERT INTO %s VALUES (%d)", child, 1+g.IntN(g.keys)),
		}
	case 11:
		user := g.name("u")
		return []string{"CREATE USER " + user + " IDENTIFIED BY 'x'", "GRANT SELECT ON * TO " + user, "CREATE FUNCTION " + g.name("f") + "() RETURNS int RETURN 1"}
	}
	return []string{"FLUSH BINARY LOGS"}
}

func (g *generator) insert(table string) string {
	rows := slices.Repeat([]string{""}, 1+g.IntN(6))
	for i := range rows {
		g.keys++
		rows[i] = fmt.Sprintf("(%d, %d, %s)", g.keys, g.IntN(100), g.oneOf("NULL", "'é'", "2 / 3", "WEEK('2021-01-02')", "MONTHNAME('2021-03-02')", "FROM_UNIXTIME(86400)"))
	}
	return "INSERT INTO " + table + " (id, n, s) VALUES " + strings.Join(rows, ", ")
}

func (g *generator) dml() string {
	switch t := g.table(); g.IntN(5) {
	case 0, 1:
		return g.insert(t)
	case 2, 3:
		return fmt.Sprintf("UPDATE %s SET n = (n * 31 + %d) %% 1009 WHERE id %% 3 <> %d", t, g.IntN(100), g.IntN(3))
	default:
		return fmt.Sprintf("DELETE FROM %s WHERE id %% 4 = %d", t, g.IntN(4))
	}
}
