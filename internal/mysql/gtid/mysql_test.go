package gtid_test

import (
	"database/sql"
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"cnmsql.co/operator/instance/testing/mysqltest"
	"cnmsql.co/operator/internal/mysql/gtid"
)

// randomText writes a set in a deliberately messy form, with random tags, repetitions, overlaps and blanks.
func randomText(r *rand.Rand, tagged bool) string {
	sources := []string{a, b, strings.ToUpper(a), "ffffffff-0000-11ee-be56-0242ac120002"}
	tags := []string{"", "", ":x", ":_y2", ":X"}
	if !tagged {
		tags = tags[:1]
	}
	var elements []string
	for range r.IntN(6) {
		element := sources[r.IntN(len(sources))] + tags[r.IntN(len(tags))]
		for range 1 + r.IntN(3) {
			first := 1 + r.IntN(40)
			element += fmt.Sprintf(":%d-%d", first, first+r.IntN(10))
		}
		elements = append(elements, element)
	}
	return strings.Join(elements, []string{",", ",\n", " , "}[r.IntN(3)])
}

// algebra holds a server's results for two sets.
type algebra struct {
	one, minus, both, union string
	subset                  bool
}

// ask has a server compute many pairs in one statement.
func ask(t *testing.T, db *sql.DB, pairs [][2]string) []algebra {
	t.Helper()
	texts := make([]any, 0, 2*len(pairs))
	for _, p := range pairs {
		texts = append(texts, p[0], p[1])
	}
	rows, err := db.QueryContext(t.Context(), `SELECT GTID_SUBTRACT(x, ''), GTID_SUBTRACT(x, y), GTID_SUBTRACT(x, GTID_SUBTRACT(x, y)),
		GTID_SUBTRACT(CONCAT(x, ',', y), ''), GTID_SUBSET(y, x) FROM (`+strings.Repeat("SELECT ?, ? UNION ALL ", len(pairs)-1)+`SELECT ?, ?) AS pairs (x, y)`, texts...)
	if err != nil {
		t.Fatal(err)
	}
	defer rows.Close()
	var all []algebra
	for rows.Next() {
		var a algebra
		if err := rows.Scan(&a.one, &a.minus, &a.both, &a.union, &a.subset); err != nil {
			t.Fatal(err)
		}
		for _, text := range []*string{&a.one, &a.minus, &a.both, &a.union} {
			*text = strings.ReplaceAll(*text, "\n", "")
		}
		all = append(all, a)
	}
	if rows.Err() != nil || len(all) != len(pairs) {
		t.Fatalf("%d answers to %d pairs, %v", len(all), len(pairs), rows.Err())
	}
	return all
}

func TestSetsAgreeWithARealServer(t *testing.T) {
	mysqltest.OnlyMySQL(t, "GTID set functions")
	db := mysqltest.Start(t, "gtid", mysqltest.Options{}).DB(t)
	r, hasTags := rand.New(rand.NewPCG(1, 2)), mysqltest.Flavor(t).TaggedGTIDs
	const statements, each = 50, 200
	tagged, subsets := 0, 0
	for range statements {
		pairs := make([][2]string, each)
		for n := range pairs {
			pairs[n] = [2]string{randomText(r, hasTags), randomText(r, hasTags)}
			if one := pairs[n][0]; n%4 == 0 {
				// Random sets are rarely subsets of each other, so force some.
				pairs[n][1] = one[:max(0, strings.LastIndex(one, ","))]
			}
		}
		for n, server := range ask(t, db, pairs) {
			x, y := parse(t, pairs[n][0]), parse(t, pairs[n][1])
			ours := algebra{x.String(), x.Minus(y).String(), x.Intersect(y).String(), x.Union(y).String(), x.Contains(y)}
			if ours != server {
				t.Errorf("%q and %q:\nwe say %+v\nthe server says %+v", pairs[n][0], pairs[n][1], ours, server)
			}
			if strings.ContainsAny(server.both, "xy") {
				tagged++
			}
			if server.subset && server.both != "" {
				subsets++
			}
		}
	}
	t.Logf("%d pairs; %d have tagged transactions in common, and in %d the second is a part of the first and not empty", statements*each, tagged, subsets)
}

// TestMalformedTextIsMalformedToARealServer compares the parser with the server's grammar. The parser is stricter about
// text that no server prints. The server reads a reversed interval, or a source or tag without an interval, as empty,
// but such text is more likely corrupt.
func TestMalformedTextIsMalformedToARealServer(t *testing.T) {
	if v := mysqltest.Flavor(t).Version; !v.AtLeast(9, 7, 0) {
		t.Skipf("the grammar is that of 9.7: %s differs in texts that no server prints, such as 1- and +1", v)
	}
	mysqltest.OnlyMySQL(t, "GTID set functions")
	db := mysqltest.Start(t, "gtid", mysqltest.Options{}).DB(t)
	for _, c := range []struct {
		text     string
		stricter bool
	}{
		{text: ""}, {text: " "}, {text: ","}, {text: "A:1,"}, {text: ",,A:1"}, {text: "A:1,,B:1"}, {text: "A : 1 - 3 : x : 4"}, {text: "A:1-"}, {text: "A:-1"}, {text: "A:1--2"},
		{text: "A:0"}, {text: "A:0-5"}, {text: "A:1x:1"}, {text: "A:+1"}, {text: "A:1 2"}, {text: "A:"}, {text: "A::1"}, {text: "A:1:"}, {text: "0-1-5"},
		{text: "A:9223372036854775806"}, {text: "A:9223372036854775807"}, {text: "A:1-9223372036854775807"}, {text: "A:99999999999999999999"}, {text: "A:007"},
		{text: "A:" + strings.Repeat("x", 32) + ":1"}, {text: "A:" + strings.Repeat("x", 33) + ":1"}, {text: "A:x:1:X:2"}, {text: "A:_:1"},
		{text: "A:3-1", stricter: true}, {text: a, stricter: true}, {text: "A:x", stricter: true}, {text: "A:1:x", stricter: true},
		{text: strings.ReplaceAll(a, "-", "") + ":1", stricter: true},
	} {
		_, err := gtid.Parse(expand(c.text))
		var out sql.NullString
		refused := db.QueryRowContext(t.Context(), "SELECT GTID_SUBTRACT(?, '')", expand(c.text)).Scan(&out) != nil
		if (err != nil) != (refused || c.stricter) || refused && c.stricter {
			t.Errorf("%q: our verdict is %v, the server refuses: %v (%q)", c.text, err, refused, out.String)
		}
	}
}
