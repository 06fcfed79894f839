package activity

import (
	"fmt"
	"slices"
	"strings"

	"cnmsql.co/operator/internal/mysql/flavor"
)

// LargeRows is the number of rows from which a transaction or a table counts as large.
const LargeRows = 10000

const (
	// maxWriters limits the sessions whose tables are read, and maxTables the tables that are checked for a key.
	maxWriters = 64
	maxTables  = 20

	// hiddenKey is the clustered index that InnoDB gives a table without a primary key or a unique key on NOT NULL columns.
	// Its row in the persistent statistics can be read without a lock on the table.
	hiddenKey = "index_name = 'GEN_CLUST_INDEX' AND stat_name = 'size'"
)

// Table is a table's name.
type Table struct {
	Database string `json:"database"`
	Name     string `json:"name"`
}

func (t Table) String() string { return t.Database + "." + t.Name }

// UsedTable is a table that a session is working on.
type UsedTable struct {
	Table
	// Keyless is true if it is known to have no primary key and no unique key on NOT NULL columns.
	Keyless bool
}

// table reads two columns that are never NULL.
func (r row) table(column int) Table {
	if column+1 >= len(r) {
		return Table{}
	}
	return Table{unescape.Replace(r[column]), unescape.Replace(r[column+1])}
}

// AddTables sets the Tables of a sample. It returns an error only if the connection is lost.
func (r *Reader) AddTables(s *Sample) error {
	var ids []int64
	for _, c := range s.Sessions {
		large := c.Transaction != nil && c.Transaction.RowsModified >= LargeRows
		if (c.Kind == Applier || large) && len(ids) < maxWriters {
			ids = append(ids, c.ID)
		}
	}
	if len(ids) == 0 {
		return nil
	}
	got := &results{rows: map[string][]row{}}
	if err := r.client.query(got, limited(usedTables(r.queries.tableLocks, ids), maxSessions)); err != nil {
		return err
	}
	var checks []string
	for _, used := range got.rows["used"] {
		if check := keyCheck(used.table(1)); len(checks) < maxTables && !slices.Contains(checks, check) {
			checks = append(checks, check)
		}
	}
	if err := r.client.query(got, checks...); err != nil {
		return err
	}
	s.Tables = map[int64][]UsedTable{}
	for _, used := range got.rows["used"] {
		id, t := used.number(0), used.table(1)
		keyless := slices.ContainsFunc(got.rows["keyless"], func(k row) bool { return k.table(0) == t })
		s.Tables[id] = append(s.Tables[id], UsedTable{t, keyless})
	}
	for _, failure := range got.failed {
		s.Notes = append(s.Notes, "incomplete: "+failure.Error())
	}
	return nil
}

func usedTables(locks string, ids []int64) string {
	return `SELECT DISTINCT 'used', processlist_id, object_schema, object_name FROM ` + locks + ` l
		JOIN performance_schema.threads t ON t.thread_id = l.owner_thread_id
		WHERE object_schema <> 'mysql' AND processlist_id ` + in(ids) + " ORDER BY 2, 3, 4"
}

// keyCheck returns a row if a table has no key. The statistics of a partition are named table#p#partition, or with #P#.
func keyCheck(t Table) string {
	database, name := flavor.Quote(t.Database), flavor.Quote(t.Name)
	names := []string{"table_name = " + name}
	for _, mark := range []string{"#p", "#P"} {
		names = append(names, fmt.Sprintf("table_name > %s AND table_name < %s", flavor.Quote(t.Name+mark+"#"), flavor.Quote(t.Name+mark+"$")))
	}
	return fmt.Sprintf("SELECT 'keyless', %s, %s FROM mysql.innodb_index_stats WHERE database_name = %[1]s AND (%[3]s) AND %[4]s LIMIT 1",
		database, name, strings.Join(names, " OR "), hiddenKey)
}
