package querylog

import (
	"strings"
	"testing"
	"time"

	. "github.com/onsi/gomega"

	"cnmsql.co/operator/internal/protocol"
)

func TestStatementsStayText(t *testing.T) {
	imitation, old := ";\n"+executed("DROP TABLE t"), ";\n"+logEntry(time.Unix(1e9, 0), 9, 1, "DROP TABLE t")
	for name, tc := range map[string]struct {
		log       func(string) string
		statement string
	}{
		"several lines":                   {executed, "BEGIN\n  DO 1;\n\n# Time: now\nEND"},
		"lines of a header":               {executed, "use other;\nSET timestamp=1;\n# User@Host: x[x] @ y []"},
		"an entry in a string":            {executed, "SELECT 'it''s" + imitation + "'"},
		"an entry in a comment":           {executed, "SELECT 1 /*/" + imitation + "*/"},
		"a banner in a string":            {executed, `SELECT ";` + "\n" + banner + `"`},
		"an entry after an escaped quote": {executed, `SELECT 'it\'s` + old + "'"},
		"an entry in a rejected query":    {rejected, "SELEC '" + old + "'"},
		"quotes in comments":              {executed, "SELECT 1 /* ` */ # \"\n-- it's"},
		"an unclosed string":              {rejected, "SELECT 'a"},
		"NO_BACKSLASH_ESCAPES":            {executed, `SELECT 'C:\'`},
		"dollar quotes":                   {executed, "CREATE FUNCTION f AS $$ // it's $$"},
	} {
		t.Run(name, func(t *testing.T) {
			f := newFixture(t)
			f.write(tc.log(tc.statement) + executed("DO 1") + tc.log(tc.statement) + banner + executed("DO 2"))
			f.Expect(f.settle().statements).To(Equal([]string{tc.statement, "DO 1", tc.statement, "DO 2"}))
		})
	}
}

func TestStatementsAreEscapedTruncatedAndRedacted(t *testing.T) {
	f := newFixture(t)
	huge := "DO '" + strings.Repeat("x", 200_000) + ";\n" + executed("DO 1") + "'"
	f.write(executed("DO 'é\xff\x00\x1b'") + executed(huge) + executed("CREATE USER a IDENTIFIED BY 'secret'"))
	got := f.settle()
	f.Expect(got.statements).To(Equal([]string{`DO 'é\xff\x00\x1b'`, huge[:maxStatement], "CREATE USER a IDENTIFIED BY <redacted>"}))
	f.Expect(got.queries[1]).To(And(HaveField("TruncatedFrom", int64(len(huge))), HaveField("QuotedEntries", 1)))
}

func TestHeaderBecomesFields(t *testing.T) {
	f := newFixture(t)
	f.write("# User@Host: app[app] @ localhost []\n# Thread_id: 7  Schema: my shop  QC_hit: No\n" +
		"# Query_time: 2.500000  Lock_time: 0.250000  Rows_sent: 3  Rows_examined: 40\n#\n# explain: id\tselect_type\n#\n" +
		"use `my shop`;\nSET insert_id=4,timestamp=1000;\nDO 1;\n")
	f.Expect(f.settle().queries).To(Equal([]protocol.SlowQuery{{
		Start: time.Unix(1000, 0).UTC(), User: "app", Host: "localhost", Connection: 7, Database: "my shop", SQL: "DO 1",
		Seconds: 2.5, LockSeconds: 0.25, RowsSent: 3, RowsExamined: 40, Details: map[string]string{"QC_hit": "No"},
	}}))
}

func TestEntriesMayArriveByteByByte(t *testing.T) {
	f := newFixture(t)
	for _, c := range executed("DO 'a;\nb'") + banner + executed("DO 2") {
		f.write(string(c))
		f.pass(t.Context())
	}
	got := f.settle()
	f.Expect(got.statements).To(Equal([]string{"DO 'a;\nb'", "DO 2"}))
	f.Expect(got.dropped).To(BeZero())
}

func TestEntryCutByACrashHidesNoLaterOne(t *testing.T) {
	f := newFixture(t)
	f.write(strings.TrimSuffix(executed("DO 'a"), terminator) + banner + executed("DO 2"))
	f.Expect(f.settle().statements).To(HaveExactElements(HavePrefix("DO 'a"), "DO 2"))
}
