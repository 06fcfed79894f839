package proxy

import (
	"reflect"
	"slices"
	"strings"
	"testing"

	"cnmsql.co/operator/internal/mysql/sqltoken"
)

var examples = map[string]statementFacts{
	"UPDATE t SET row_count = 1, error_count = 2, note = 'ROW_COUNT()';": {},
	"UPDATE t SET transaction = 1, names = 2 /* FOUND_ROWS() */":         {},
	"select `row_count` ()":                             {Reads: usesRowCount, Selects: true},
	"DELETE FROM t; SELECT ROW_COUNT()":                 {Several: true, Selects: true},
	"DELETE FROM t; SELECT FOUND_ROWS()":                {Reads: FoundRows, Several: true, Selects: true},
	"SELECT SQL_CALC_FOUND_ROWS 1; SELECT FOUND_ROWS()": {Several: true, Selects: true, CountsRows: true},
	"SHOW COUNT(*) WARNINGS":                            {Reads: Warnings},
	"DO @@session.warning_count":                        {Reads: Warnings},
	"DO PREVIOUS VALUE FOR s":                           {Reads: LastValue},
	"CREATE TABLE t (a INT)":                            {CreatesTable: true},
	"CREATE /*!32302 TEMPORARY */ TABLE t (a INT)":      {ChangesTables: true},
	"SET TRANSACTION READ ONLY":                         {SetsTransaction: true},
	"SET @@transaction_isolation = 'SERIALIZABLE'":      {SetsTransaction: true},
	"SET SESSION TRANSACTION READ ONLY":                 {},
	"/*!40101 SET NAMES latin1 */":                      {SetsParsing: true},

	"SELECT time_zone, server_id FROM t FOR UPDATE": {Selects: true},
	"SET statement = 1, time_zone = 'UTC'":          {SetsParsing: true},
	"KILL 1":                                        {Kills: true},
	"USE a":                                         {Uses: true},
	"FLUSH STATUS":                                  {Flushes: true},
	"ROLLBACK TO s":                                 {Ends: true, Savepoint: true},
	"DO GET_LOCK('a', 1), get_lock(?, 1), release_lock": {Locks: 2},
	"DO RELEASE_LOCK('a')":                              {Locks: -1},
	"DO GET_LOCK('a', 1), RELEASE_ALL_LOCKS()":          {ReleasesAll: true},
	"PREPARE s FROM 'SELECT ''ROW_COUNT()'' a'":         {},
	"PREPARE s FROM 'SELECT ROW_' 'COUNT()'":            {Opaque: true, Reads: usesAllResults},
	"PREPARE s FROM 'SET rand_seed1 = 1'":               {Opaque: true, Reads: usesAllResults},
	"PREPARE s FROM @text":                              {Opaque: true, Reads: usesAllResults},
	"EXECUTE IMMEDIATE 'DO ?' USING 1":                  {Executes: true},
	"IF 1 THEN EXECUTE IMMEDIATE CONCAT('DO', ' 1')":    {Opaque: true, Reads: usesAllResults},
}

func scan(text string, size int) statementFacts {
	s := newStatementScanner(sqltoken.Mode{})
	for piece := range slices.Chunk([]byte(text), size) {
		s.Scan(piece, false)
	}
	s.Scan(nil, true)
	return s.statementFacts
}

func TestFactsComeFromCodeWhereverTheTextIsSplit(t *testing.T) {
	padding := "/*" + strings.Repeat(" KILL ", 30) + "*/"
	for text, want := range examples {
		for size := 1; size < 500; size++ {
			if got := scan(padding+text+padding, size); got != want {
				t.Fatalf("%s, in pieces of %d: got %+v, want %+v", text, size, got, want)
			}
		}
	}
}

func TestSetStatementChangesNoFact(t *testing.T) {
	for _, prefix := range []string{
		"SET STATEMENT max_statement_time=5 FOR ",
		"set statement time_zone = SUBSTRING('UTC' FROM 1 FOR 3), sql_mode = 'for' for ",
		"SET STATEMENT a=1 FOR SET STATEMENT server_id=2 FOR ",
	} {
		for text, want := range examples {
			if got := scan(prefix+text, 7); got != want {
				t.Errorf("%s: got %+v, want %+v", prefix+text, got, want)
			}
		}
		if k, ok := parseKill(sqltoken.Mode{}, prefix+"KILL 12"); !ok || k != (killStatement{ID: 12, Before: prefix + "KILL "}) {
			t.Errorf("%sKILL: got %+v, %v", prefix, k, ok)
		}
		if schema, ok := parseUse(sqltoken.Mode{}, prefix+"USE a"); !ok || schema != "a" {
			t.Errorf("%sUSE: got %q, %v", prefix, schema, ok)
		}
	}
}

func TestOnlyCertainTableChangesCount(t *testing.T) {
	for text, want := range map[string][]tableChange{
		"CREATE TEMPORARY TABLE IF NOT EXISTS a.`b c` (i INT)": {{Created: []tableName{{"a", "b c"}}}},
		`DO ';'; SET STATEMENT a=1 FOR DROP TABLE t, a."u";`:   {{}, {Dropped: []tableName{{"", "t"}, {"a", "u"}}}},
		"ALTER TABLE t FORCE; ALTER TABLE t FORCE, RENAME u":   {{Alters: true}, {}},
		"CREATE PROCEDURE p() BEGIN DO 1; DROP TABLE t; END":   nil,
		"DROP TABLE t /*!99999 , u */":                         nil,
		"USE a; DROP TABLE t":                                  nil,
	} {
		if got := parseTableChanges(sqltoken.Mode{}, text); !reflect.DeepEqual(got, want) {
			t.Errorf("%s: got %+v, want %+v", text, got, want)
		}
	}
}

func TestOnlyALiteralIsAConnectionID(t *testing.T) {
	for text, want := range map[string]bool{"KILL 12": true, "/* c */ kill query '12';": true, "KILL 12 + 1": false, "KILL @id": false, "KILL 12; KILL 13": false} {
		if k, ok := parseKill(sqltoken.Mode{}, text); ok != want || ok && k.ID != 12 {
			t.Errorf("%s: got %+v, %v", text, k, ok)
		}
	}
}

func FuzzScan(f *testing.F) {
	for text := range examples {
		f.Add(text, uint8(3))
	}
	f.Fuzz(func(t *testing.T, text string, size uint8) {
		facts := scan(text, int(size)+1)
		if k, ok := parseKill(sqltoken.Mode{}, text); ok && (!strings.HasPrefix(text, k.Before) || !strings.HasSuffix(text, k.After)) {
			t.Errorf("%q is split into %+v", text, k)
		}
		if len(text) <= margin && facts != scan(text, margin) {
			t.Errorf("the facts of %q depend on its pieces", text)
		}
		parseUse(sqltoken.Mode{}, text)
		parseTableChanges(sqltoken.Mode{}, text)
	})
}
