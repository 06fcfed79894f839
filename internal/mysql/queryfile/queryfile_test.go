package queryfile

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	. "github.com/onsi/gomega"

	"cnmsql.co/operator/internal/protocol"
	"cnmsql.co/operator/internal/testing/savedtest"
)

const good = `
# Orders.
orders:
  query: |
    -- by state
    SELECT state, COUNT(*) AS n FROM orders GROUP BY state
  database: shop
  primary: yes
  metrics: &columns
  - state: {usage: LABEL}
  - n: {usage: GAUGE, description: Orders by state.}
again: {query: "/* x */ (select 1)", metrics: *columns}
---
`

func TestAFileBecomesItsQueriesInOrder(t *testing.T) {
	g := NewWithT(t)
	columns := []protocol.QueryColumn{{Name: "state", Usage: protocol.UsageLabel}, {Name: "n", Usage: protocol.UsageGauge, Help: "Orders by state."}}
	queries, problems := Parse([]byte(good))
	g.Expect(problems).To(BeEmpty())
	g.Expect(queries).To(Equal([]protocol.CustomQuery{
		{Name: "orders", SQL: "-- by state\nSELECT state, COUNT(*) AS n FROM orders GROUP BY state\n", Database: "shop", Primary: true, Columns: columns},
		{Name: "again", SQL: "/* x */ (select 1)", Columns: columns},
	}))
	for _, empty := range []string{"", "# nothing\n", "---\n"} {
		queries, problems = Parse([]byte(empty))
		g.Expect(queries).To(BeEmpty())
		g.Expect(problems).To(BeEmpty())
	}
}

const gauge = "metrics: [{v: {usage: GAUGE}}]"

var badQueries = map[string]string{
	`q: {` + gauge + `}`:                                                    "query q: query: is required",
	`q: {query: DELETE FROM hunter2, ` + gauge + `}`:                        "must start with SELECT",
	`q: {query: "/*! SET PASSWORD = */ SELECT 1", ` + gauge + `}`:           "must start with SELECT",
	`q: {query: selection, ` + gauge + `}`:                                  "must start with SELECT",
	`q: {query: [hunter2], ` + gauge + `}`:                                  "query: must be text",
	`q: {query: SELECT ` + strings.Repeat("1", maxSQL) + `, ` + gauge + `}`: "at most 8192 bytes",
	`q: {query: !!binary U0VMRUNUIP8=, ` + gauge + `}`:                      "must be UTF-8",
	`q: {query: SELECT 1, database: MySQL, ` + gauge + `}`:                  "database: mysql holds",
	`q: {query: SELECT 1, database: "%", ` + gauge + `}`:                    "not a valid database name",
	`q: {query: SELECT 1, primary: hunter2, ` + gauge + `}`:                 "primary: must be true or false",
	`q: {query: SELECT 1, hunter2: 1, ` + gauge + `}`:                       "line 1: unknown or repeated field",
	`q: {query: SELECT 1, query: SELECT 2, ` + gauge + `}`:                  "unknown or repeated field",
	`q: hunter2`: "expected a map",
	`hunter2-x: {query: SELECT 1, ` + gauge + `}`:                               "line 1: a name must start with a letter",
	`q: {query: SELECT 1}`:                                                      "needs a column with usage GAUGE or COUNTER",
	`q: {query: SELECT 1, metrics: {v: {usage: GAUGE}}}`:                        "metrics: must be a list",
	`q: {query: SELECT 1, metrics: [{v: {usage: HISTOGRAM}}]}`:                  "v: usage must be LABEL, GAUGE or COUNTER",
	`q: {query: SELECT 1, metrics: [{"COUNT(*)": {usage: GAUGE}}]}`:             "rename the column with AS",
	`q: {query: SELECT 1, metrics: [{__name__: {usage: LABEL}}]}`:               "a name must start with a letter",
	`q: {query: SELECT 1, metrics: [{v: {usage: GAUGE}}, {V: {usage: LABEL}}]}`: "V is listed twice",
	`q: &self {query: SELECT 1, metrics: [*self]}`:                              "must be a list of items",
}

func TestABadQueryIsNamedAndTheOthersAreKept(t *testing.T) {
	for text, want := range badQueries {
		queries, problems := Parse([]byte(text + "\nother: {query: SHOW STATUS, " + gauge + "}"))
		if len(queries) != 1 || queries[0].Name != "other" || len(problems) != 1 {
			t.Errorf("%.80s: %v, %v", text, queries, problems)
		} else if got := problems[0].Error(); !strings.Contains(got, want) || strings.Contains(got, "hunter2") {
			t.Errorf("%.80s: %q, want %q and no value", text, got, want)
		}
	}
}

func TestABadFileHasNoQueries(t *testing.T) {
	for text, want := range map[string]string{
		"hunter2":                              "must be a map",
		"a: [":                                 "yaml: line 1",
		"\xff\xfe\xfd":                         "yaml:",
		good + "b: {}":                         "more than one YAML document",
		strings.Repeat("a: 1\n", MaxQueries+1): "more than 64 queries",
	} {
		queries, problems := Parse([]byte(text))
		if len(queries) > 0 || len(problems) != 1 || !strings.Contains(problems[0].Error(), want) {
			t.Errorf("%.40q: %v, %v, want %q", text, queries, problems, want)
		}
	}
}

func query(name, column string) protocol.CustomQuery {
	return protocol.CustomQuery{Name: name, SQL: "SELECT 1", Columns: []protocol.QueryColumn{{Name: column, Usage: protocol.UsageGauge}}}
}

func TestTheFirstQueryKeepsAName(t *testing.T) {
	g := NewWithT(t)
	list := []protocol.CustomQuery{query("a_b", "c")}
	for want, q := range map[string]protocol.CustomQuery{
		"the same name": query("a_b", "d"), "a_b also defines the metric cnmsql_custom_a_b_c": query("a", "b_c"),
	} {
		got, err := Add(list, q)
		g.Expect(err).To(MatchError(ContainSubstring(want)))
		g.Expect(got).To(Equal(list))
	}
	g.Expect(Add(list, query("a", "c"))).To(HaveLen(2))
}

func TestTheLargestSetFitsIntoARequest(t *testing.T) {
	g := NewWithT(t)
	var set protocol.QuerySet
	var err error
	for i := 0; err == nil; i++ {
		// JSON writes < as six bytes.
		q := protocol.CustomQuery{Name: fmt.Sprintf("q%063d", i), SQL: "SELECT" + strings.Repeat("<", maxSQL-6), Database: strings.Repeat("<", 64)}
		for j := range maxColumns {
			q.Columns = append(q.Columns, protocol.QueryColumn{Name: fmt.Sprintf("c%063d", j), Usage: protocol.UsageCounter, Help: strings.Repeat("<", maxHelp)})
		}
		g.Expect(Check(q)).To(Succeed())
		set.Queries, err = Add(set.Queries, q)
	}
	g.Expect(set.Queries).To(HaveLen(MaxQueries))
	raw, err := json.Marshal(set)
	g.Expect(len(raw), err).To(BeNumerically("<", protocol.MaxQuerySet))
}

// What the operator parses, a manager accepts with the same hash. Otherwise it would be sent again and again.
func FuzzParse(f *testing.F) {
	f.Add([]byte(good))
	for text := range badQueries {
		f.Add([]byte(text))
	}
	f.Fuzz(func(t *testing.T, text []byte) {
		queries, problems := Parse(text)
		sent, received := protocol.QuerySet{Queries: queries}, protocol.QuerySet{}
		raw, err := json.Marshal(sent)
		if err != nil || json.Unmarshal(raw, &received) != nil || received.Hash() != sent.Hash() {
			t.Fatalf("%+v arrives as %+v (%v)", sent, received, err)
		}
		for _, q := range received.Queries {
			if err := Check(q); err != nil {
				t.Errorf("%+v: %v", q, err)
			}
		}
		for _, err := range problems {
			if len(err.Error()) > 1000 {
				t.Errorf("an error of %d bytes", len(err.Error()))
			}
		}
	})
}

func TestAFileIsReadHoweverItWasSaved(t *testing.T) {
	want, _ := Parse([]byte(good))
	for form, saved := range savedtest.Forms(good) {
		queries, problems := Parse([]byte(saved))
		NewWithT(t).Expect(queries, problems).To(Equal(want), form)
	}
}
