package activity

import (
	"fmt"
	"slices"
	"strings"

	"cnmsql.co/operator/internal/mysql/flavor"
)

// exactTypes are the data types of which different values never sort as equal. Strings can, by their collation or beyond
// max_sort_length, and so can JSON and spatial values.
var exactTypes = []string{
	"tinyint", "smallint", "mediumint", "int", "bigint", "decimal", "float", "double", "bit",
	"date", "time", "datetime", "timestamp", "year",
}

type column struct {
	name                                            string
	sortsExactly, primary, autoIncrement, generated bool
}

// definition is a table without a key. It has no columns if they could not be read.
type definition struct {
	table       Table
	columns     []column
	partitioned bool
}

// hasBestKey reports whether no key should be added: the table has just got one, or it is partitioned and has the index
// that addKey would give it.
func (d definition) hasBestKey() bool {
	return slices.ContainsFunc(d.columns, func(c column) bool { return c.primary || c.autoIncrement && d.partitioned })
}

// addKey returns the statements that add an invisible primary key, on every supported version of both flavors. A table
// can have only one AUTO_INCREMENT column, so an existing one becomes the key. A partitioned table gets a plain index,
// because its primary key would have to include the partitioning columns.
//
// One ALTER TABLE ... ADD ... AUTO_INCREMENT PRIMARY KEY would corrupt the replicas. Each server numbers the rows in its
// own physical order, and later changes are applied by that number. ORDER BY fixes the order, but the server ignores it if
// the new table has a primary key, so that comes last. TestTheSuggestedKeyNumbersRowsAlikeOnAReplica shows both.
func (d definition) addKey() (statements []string) {
	if len(d.columns) == 0 {
		return nil
	}
	alter := "ALTER TABLE " + flavor.Identifier(d.table.Database) + "." + flavor.Identifier(d.table.Name) + " "
	if n := slices.IndexFunc(d.columns, func(c column) bool { return c.autoIncrement }); n >= 0 {
		return []string{alter + "ADD PRIMARY KEY (" + flavor.Identifier(d.columns[n].name) + ")"}
	}
	id, hash := d.unusedName("my_row_id"), d.unusedName("my_row_hash")
	number := fmt.Sprintf("ADD %s BIGINT UNSIGNED NOT NULL AUTO_INCREMENT INVISIBLE, ADD KEY %[1]s (%[1]s)", id)
	order, hashed := d.sortKeys()
	if len(hashed) > 0 {
		statements = append(statements, fmt.Sprintf("%sADD %s BINARY(32) AS (UNHEX(SHA2(CONCAT(%s), 256))) VIRTUAL INVISIBLE",
			alter, hash, strings.Join(hashed, ", ")))
		order, number = append(order, hash), number+", DROP "+hash
	}
	statements = append(statements, alter+number+", ALGORITHM=COPY, ORDER BY "+strings.Join(order, ", "))
	if d.partitioned {
		return statements
	}
	return append(statements, fmt.Sprintf("%sDROP KEY %s, ADD PRIMARY KEY (%[2]s)", alter, id))
}

// sortKeys returns the columns that can order the rows directly, and an expression that hashes each of the others.
func (d definition) sortKeys() (direct, hashed []string) {
	for _, c := range d.columns {
		switch name := flavor.Identifier(c.name); {
		case c.generated:
		case c.sortsExactly:
			direct = append(direct, name)
		default:
			hashed = append(hashed, "IFNULL(SHA2("+name+", 256), '-')")
		}
	}
	return direct, hashed
}

func (d definition) unusedName(name string) string {
	for slices.ContainsFunc(d.columns, func(c column) bool { return strings.EqualFold(c.name, name) }) {
		name += "_"
	}
	return name
}
