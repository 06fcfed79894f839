package activity

import (
	"fmt"
	"slices"

	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/mysql/reserved"
)

// maxKeyless limits the tables that are named, and whose definitions are read.
const maxKeyless = 5

// Keyless is the result of a search for large tables that have no primary key and no unique key on NOT NULL columns. A
// replica may scan such a table for each row that a transaction updates or deletes.
type Keyless struct {
	// Tables are the largest, in order. More is true if there may be others.
	Tables []KeylessTable `json:"tables"`
	More   bool           `json:"more,omitempty"`
}

// KeylessTable is a large table without a key.
type KeylessTable struct {
	Table
	// Rows is InnoDB's estimate.
	Rows int64 `json:"rows"`
	// Statements add a key when they are run in order. They are absent if the table's definition could not be read.
	Statements []string `json:"statements,omitempty"`
}

// largestKeyless scans one row of InnoDB's persistent statistics for each table or partition, within the session's time
// limit. Unlike information_schema, that opens and locks no table. It misses tables with STATS_PERSISTENT=0.
func largestKeyless(limit int) string {
	return limited(fmt.Sprintf(`SELECT 'candidate', t.database_name, SUBSTRING_INDEX(REPLACE(t.table_name, '#P#', '#p#'), '#p#', 1) name,
		SUM(n_rows) total, MAX(REPLACE(t.table_name, '#P#', '#p#') LIKE '%%#p#%%')
		FROM mysql.innodb_table_stats t STRAIGHT_JOIN mysql.innodb_index_stats i
		ON i.database_name = t.database_name AND i.table_name = t.table_name AND %[1]s
		WHERE (n_rows >= %[2]d OR n_rows > 0 AND (t.table_name LIKE '%%#p#%%' OR t.table_name LIKE '%%#P#%%'))
		AND t.table_name NOT LIKE '#sql%%' AND t.database_name NOT IN %[3]s
		GROUP BY t.database_name, name HAVING total >= %[2]d ORDER BY total DESC, t.database_name, name`,
		hiddenKey, LargeRows, reserved.ServerSchemas().SQL()), limit)
}

// columns reads one table's definition.
func (q queries) columns(tag string, t Table) string {
	return limited(fmt.Sprintf(`%sSELECT %s, data_type, column_key = 'PRI', extra LIKE '%%auto_increment%%',
		extra LIKE '%%VIRTUAL GENERATED%%' OR extra LIKE '%%STORED GENERATED%%', column_name
		FROM information_schema.columns WHERE table_schema = %s AND table_name = %s ORDER BY ordinal_position`,
		q.noWait, flavor.Quote(tag), flavor.Quote(t.Database), flavor.Quote(t.Name)), maxRows)
}

// AddKeyless sets the Keyless or the KeylessProblem of a sample. It returns an error only if the connection is lost.
func (r *Reader) AddKeyless(s *Sample) error {
	got := &results{rows: map[string][]row{}}
	if err := r.client.query(got, largestKeyless(maxTables)); err != nil {
		return err
	}
	if len(got.failed) > 0 {
		s.KeylessProblem = got.failed[0].Error()
		return nil
	}
	candidates := got.rows["candidate"]
	found := &Keyless{Tables: []KeylessTable{}, More: len(candidates) == maxTables}
	for n, c := range candidates {
		if len(found.Tables) == maxKeyless {
			found.More = true
			break
		}
		tag, t := fmt.Sprint("column", n), c.table(0)
		if err := r.client.query(got, r.queries.columns(tag, t)); err != nil {
			return err
		}
		if d := (definition{t, columnsOf(got.rows[tag]), c.number(3) == 1}); !d.hasBestKey() {
			found.Tables = append(found.Tables, KeylessTable{Table: t, Rows: c.number(2), Statements: d.addKey()})
		}
	}
	s.Keyless = found
	return nil
}

func columnsOf(rows []row) (columns []column) {
	for _, r := range rows {
		columns = append(columns, column{
			name: unescape.Replace(r[len(r)-1]), sortsExactly: slices.Contains(exactTypes, r.text(0)),
			primary: r.number(1) == 1, autoIncrement: r.number(2) == 1, generated: r.number(3) == 1,
		})
	}
	return columns
}
