package job

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"cnmsql.co/operator/instance/backup/format"
	"cnmsql.co/operator/instance/backup/repository"
	"cnmsql.co/operator/instance/testing/mysqltest"
	"cnmsql.co/operator/internal/mysql/binlog"
	"cnmsql.co/operator/internal/mysql/gtid"
	"cnmsql.co/operator/internal/protocol"
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// mounted is the directory of the store's Secret for an empty directory store.
func mounted(t *testing.T) (string, protocol.Destination) {
	dir := t.TempDir()
	d := protocol.Destination{Store: protocol.Store{Directory: t.TempDir()}, Cluster: "demo", Namespace: "a", ArchiveID: "uid"}
	text, err := json.Marshal(d)
	must(t, errors.Join(err, os.WriteFile(filepath.Join(dir, protocol.ArchiveFile), text, 0o600)))
	return dir, d
}

func askText(t *testing.T, dir, query string) (a protocol.Answer) {
	t.Helper()
	var out bytes.Buffer
	err := run(t.Context(), dir, strings.NewReader(query), &out)
	must(t, json.Unmarshal(out.Bytes(), &a))
	if (err != nil) != (a.Failure != nil) {
		t.Fatalf("error %v with the answer %s", err, &out)
	}
	return a
}

func ask(t *testing.T, dir string, q protocol.Query) protocol.Answer {
	t.Helper()
	text, err := json.Marshal(q)
	must(t, err)
	return askText(t, dir, string(text))
}

func TestABadQueryOrAMissingStoreIsAnsweredWithAFailure(t *testing.T) {
	dir, _ := mounted(t)
	for _, tc := range []struct{ dir, query, want string }{
		{dir, ``, "reading the query"},
		{dir, `{}`, "exactly one"},
		{dir, `{"catalog":{},"find":{}}`, "exactly one"},
		{dir, `{"find":{"limit":1,"user":"x"}}`, "unknown field"},
		{dir, `{"find":{"limit":1001}}`, "limit: 1001"},
		{dir, `{"find":{"limit":1}}`, "continuousArchiving"},
		{dir, `{"plan":{"target":{"kind":"latest"}}}`, "no completed base backup"},
		{dir, `{"plan":{"archiveID":"../x"}}`, "cannot name"},
		{t.TempDir(), `{"catalog":{}}`, "set spec.backup"},
	} {
		if a := askText(t, tc.dir, tc.query); a.Failure == nil || !strings.Contains(a.Failure.Message, tc.want) {
			t.Errorf("%s: %+v", tc.query, a.Failure)
		}
	}
}

// history is a real binary log with one transaction for each step.
var history = [][]string{
	{"CREATE DATABASE shop"},
	{"USE shop", "CREATE TABLE orders (id INT PRIMARY KEY, note LONGBLOB)"},
	{"CREATE TABLE shop.items (id INT PRIMARY KEY)"},
	{"BEGIN", "INSERT INTO shop.orders VALUES (1, 'a'), (2, 'b')", "INSERT INTO shop.items VALUES (1)", "COMMIT"},
	{"BEGIN", "INSERT INTO shop.orders VALUES (3, REPEAT('x', 3000000))", "DELETE FROM shop.items", "COMMIT"},
	{"SET binlog_transaction_compression = ON, binlog_rows_query_log_events = ON",
		"BEGIN", "INSERT INTO shop.orders VALUES (4, REPEAT('y', 3000000))", "UPDATE shop.orders\n SET note = 'Oops' WHERE id < 3", "COMMIT"},
	{"DELETE FROM shop.orders WHERE id = 1"},
	{"USE shop", "drop   table orders"},
	{"DROP DATABASE shop"},
}

func realBinlog(t *testing.T) []byte {
	s := mysqltest.Start(t, "source", mysqltest.Options{})
	must(t, errors.Join(s.SQL.Execute(t.Context(), "SET GLOBAL read_only = OFF"), s.SQL.Execute(t.Context(), "FLUSH BINARY LOGS")))
	for i, statements := range history {
		if !mysqltest.IsMySQL(t) {
			// Its log has whole seconds, and annotates row events by default. It compresses single events.
			compressed := strings.HasPrefix(statements[0], "SET ")
			if compressed {
				statements = statements[1:]
			}
			statements = append([]string{
				fmt.Sprintf("SET timestamp = %d, binlog_annotate_row_events = %t", 1700000000+i, compressed),
				fmt.Sprintf("SET GLOBAL log_bin_compress = %t, GLOBAL log_bin_compress_min_len = 10", compressed || i == 7),
			}, statements...)
		}
		s.Exec(t, statements...)
	}
	files, err := filepath.Glob(s.Query(t, "SELECT @@log_bin_basename") + ".*[0-9]")
	must(t, err)
	data, err := os.ReadFile(slices.Max(files))
	must(t, err)
	return data
}

// storeBinlog archives each transaction in chunks of at most 1 MiB, under a new writer after every fourth. It stores a
// base backup from before the first, and one from after the last.
func storeBinlog(t *testing.T, r *repository.Repository, file []byte) (all []binlog.Transaction, x format.Index) {
	in := bytes.NewReader(file)
	preamble, err := binlog.ReadPreamble(in)
	must(t, err)
	scanner, err := binlog.NewScanner(in, preamble.Description)
	must(t, errors.Join(err, r.Init(t.Context())))
	before, position := preamble.Previous, gtid.Set{}
	if binlog.IsMariaDB(preamble.Description) {
		h, err := binlog.ParseHeader(preamble.Description)
		must(t, err)
		x.Timeline = format.LineTimeline{{Generation: 1, ServerID: h.ServerID}}
	}
	for {
		next, err := scanner.Next()
		if errors.Is(err, io.EOF) {
			break
		}
		var events bytes.Buffer
		size, writeErr := scanner.WriteTo(&events)
		must(t, errors.Join(err, writeErr))
		next.Length, position = size, position.Union(next.GTID)
		named := x.Timeline.History(next.GTID).Minus(before)
		if len(all)%4 == 0 {
			x.Writer.Term, x.Writer.Generation, x.Next = x.Writer.Term+1, 1, 1
		}
		for first, n := x.Next, x.Next; events.Len() > 0; n++ {
			c := format.Chunk{Writer: x.Writer, Number: n, Before: before, GTIDs: named, Continued: n > first,
				FirstCommit: next.Commit, LastCommit: next.Commit, Description: preamble.Description}
			body := events.Next(1 << 20)
			if events.Len() > 0 {
				c.GTIDs, c.Partial = gtid.Set{}, named
			}
			sealed, err := r.Seal(c, body)
			must(t, errors.Join(err, r.PutChunk(t.Context(), sealed)))
			x.Append(sealed.Chunk)
		}
		all, before, x.Until = append(all, next), before.Union(named), next.Commit
	}
	for _, m := range []format.Manifest{
		{ID: "first", GTIDs: preamble.Previous, ConsistentAt: all[0].Commit.Add(-time.Second)}, {ID: "last", GTIDs: preamble.Previous.Union(position), ConsistentAt: x.Until},
	} {
		m.Method = format.MethodClone
		_, err := r.PutManifest(t.Context(), m)
		must(t, err)
	}
	must(t, r.PutIndex(t.Context(), x, false))
	return all, x
}

func TestQueriesAboutTheArchiveOfARealServer(t *testing.T) {
	file := realBinlog(t)
	dir, d := mounted(t)
	r, err := repository.Open(d)
	must(t, err)
	all, index := storeBinlog(t, r, file)
	if len(all) != len(history) || all[4].Length < 3e6 || all[5].Length > 1e6 {
		t.Fatalf("the log lacks the large or the compressed transaction: %+v", all)
	}
	find := func(q protocol.FindQuery, want ...int) *protocol.FindAnswer {
		t.Helper()
		if q.Limit == 0 {
			q.Limit = 20
		}
		a := ask(t, dir, protocol.Query{Find: &q})
		if a.Failure != nil {
			t.Fatal(a.Failure)
		}
		same := func(m protocol.Match, n int) bool { return m.GTID.Equal(all[n].GTID) && m.Commit.Equal(all[n].Commit) }
		if !slices.EqualFunc(a.Find.Matches, want, same) {
			t.Fatalf("%+v: got %+v, want the steps %v", q, a.Find.Matches, want)
		}
		return a.Find
	}

	if find(protocol.FindQuery{}, 0, 1, 2, 3, 4, 5, 6, 7, 8).More || !find(protocol.FindQuery{Limit: 2}, 7, 8).More ||
		find(protocol.FindQuery{Match: "drop", Limit: 2}, 7, 8).More {
		t.Error("More does not tell whether older transactions match")
	}
	find(protocol.FindQuery{Table: "Shop.Orders"}, 1, 3, 4, 5, 6, 7, 8)
	find(protocol.FindQuery{Table: "items"}, 2, 3, 4, 8)
	find(protocol.FindQuery{Table: "other.*"})
	find(protocol.FindQuery{Table: "orders", Match: "delete"}, 6)
	find(protocol.FindQuery{Since: all[2].Commit, Until: all[4].Commit}, 2, 3, 4)
	for _, tc := range []struct {
		match             string
		step              int
		tables, statement string
	}{
		{"drop table orders", 7, "shop.orders", "DROP TABLE `orders` /* generated by server */"},
		{"delete from shop.items", 4, "shop.orders shop.items", "DELETE FROM shop.items /* row events */"},
		{"orders set note = 'oops'", 5, "shop.orders", "UPDATE shop.orders SET note = 'Oops' WHERE id < 3"},
	} {
		if m := find(protocol.FindQuery{Match: tc.match}, tc.step).Matches[0]; strings.Join(m.Tables, " ") != tc.tables || m.Statement != tc.statement {
			t.Errorf("%+v", m)
		}
	}

	plan := ask(t, dir, protocol.Query{Plan: &protocol.PlanQuery{Target: protocol.Target{Kind: protocol.TargetBeforeGTID, GTIDs: all[7].GTID}}})
	if p := plan.Plan; p == nil || p.Base.ID != "first" || p.Transactions != 7 || !p.EndTime.Equal(all[6].Commit) {
		t.Errorf("%+v, %v", p, plan.Failure)
	}

	t.Run("after a recovery under the same name", func(t *testing.T) { testInheritedHistory(t, d, all) })

	stored, err := r.Catalog(t.Context())
	must(t, err)
	restarted := stored.Restart(time.Now()).Index
	restarted.Next = index.Next
	must(t, r.PutIndex(t.Context(), *restarted, false))
	if m := find(protocol.FindQuery{Match: "drop table orders"}, 7).Matches[0]; m.BackupID != "first" {
		t.Errorf("after a reset, the match selects backup %q", m.BackupID)
	}
	must(t, r.PutIndex(t.Context(), index, false))

	// A failover disowns the last transaction, and with it the last backup.
	index.Disowned = index.Spans[len(index.Spans)-1].GTIDs
	must(t, r.PutIndex(t.Context(), index, false))
	find(protocol.FindQuery{Match: "drop"}, 7)
	c := ask(t, dir, protocol.Query{Catalog: &protocol.CatalogQuery{}}).Catalog
	if c == nil || len(c.Backups) != 2 || c.Backups[0].Unusable != nil || c.Backups[1].Unusable == nil || len(c.Windows) != 1 {
		t.Errorf("%+v", c)
	}

	// The middle of the large transaction is lost. A search of another time does not read it.
	must(t, os.Remove(filepath.Join(d.Store.Directory, d.Cluster, d.ArchiveID, format.ChunkKey(format.Writer{Term: 2, Generation: 1}, 2))))
	if a := ask(t, dir, protocol.Query{Find: &protocol.FindQuery{Limit: 20}}); a.Failure == nil || a.Failure.Cause != protocol.CauseObjectMissing {
		t.Errorf("%+v", a)
	}
	find(protocol.FindQuery{Until: all[3].Commit, Limit: 1}, 3)
}
