package monitoring

import (
	"database/sql"
	"errors"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	driver "github.com/go-sql-driver/mysql"
	. "github.com/onsi/gomega"
	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promhttp"

	"cnmsql.co/operator/internal/protocol"
)

type fixed []prometheus.Metric

func (fixed) Describe(chan<- *prometheus.Desc) {}

func (f fixed) Collect(ch chan<- prometheus.Metric) {
	for _, m := range f {
		ch <- m
	}
}

// scrape returns the samples of a collector, and fails if Prometheus' library finds them inconsistent.
func scrape(t *testing.T, c prometheus.Collector) []string {
	t.Helper()
	registry, w := prometheus.NewRegistry(), httptest.NewRecorder()
	registry.MustRegister(c)
	promhttp.HandlerFor(registry, promhttp.HandlerOpts{}).ServeHTTP(w, httptest.NewRequestWithContext(t.Context(), http.MethodGet, "/", http.NoBody))
	if w.Code != http.StatusOK {
		t.Fatal(w.Body.String())
	}
	var samples []string
	for line := range strings.Lines(w.Body.String()) {
		if !strings.HasPrefix(line, "#") {
			samples = append(samples, strings.TrimSpace(line))
		}
	}
	return samples
}

func TestRowsBecomeSeriesOrOneError(t *testing.T) {
	q := protocol.CustomQuery{Name: "q", Columns: []protocol.QueryColumn{{Name: "l", Usage: protocol.UsageLabel}, {Name: "v", Usage: protocol.UsageCounter}}}
	const null = "NULL"
	for name, tc := range map[string]struct {
		columns string
		rows    [][]string
		want    []string
		fails   string
	}{
		"in any order and case": {"V other L", [][]string{{"1.5", "x", "a"}, {"2", "x", `"`}}, []string{`cnmsql_custom_q_v{l="a"} 1.5`, `cnmsql_custom_q_v{l="\""} 2`}, ""},
		"no rows":               {"l v", nil, nil, ""},
		"NULLs":                 {"l v", [][]string{{null, "1"}, {"a", null}}, []string{`cnmsql_custom_q_v{l=""} 1`}, ""},
		"invalid UTF-8":         {"l v", [][]string{{"a\xff", "1"}}, []string{"cnmsql_custom_q_v{l=\"a\uFFFD\"} 1"}, ""},
		"equal once repaired":   {"l v", [][]string{{"\xfe", "1"}, {"\xff", "1"}}, nil, "two rows with the same labels"},
		"NULL and empty":        {"l v", [][]string{{null, "1"}, {"", "1"}}, nil, "two rows with the same labels"},
		"a missing column":      {"l", [][]string{{"a"}}, nil, "no column v"},
		"text":                  {"l v", [][]string{{"a", "hunter2"}}, nil, "not a number"},
		"NaN":                   {"l v", [][]string{{"a", "nan"}}, nil, "not a number"},
		"a negative counter":    {"l v", [][]string{{"a", "-1"}}, nil, "negative"},
		"a long label":          {"l v", [][]string{{strings.Repeat("x", maxLabels+1), "1"}}, nil, "more than 1024 bytes"},
		"too many series":       {"l v", [][]string{{"a", "1"}, {"b", "1"}, {"c", "1"}}, nil, "limit of 10000 series"},
	} {
		t.Run(name, func(t *testing.T) {
			g, r := NewWithT(t), result{columns: strings.Fields(tc.columns)}
			for _, texts := range tc.rows {
				var row []sql.NullString
				for _, text := range texts {
					row = append(row, map[bool]sql.NullString{true: {String: text, Valid: true}}[text != null])
				}
				r.rows = append(r.rows, row)
			}
			metrics, err := querySeries(q, r, 2)
			if tc.fails == "" {
				g.Expect(err).NotTo(HaveOccurred())
			} else {
				g.Expect(err).To(MatchError(And(ContainSubstring(tc.fails), Not(ContainSubstring("hunter2")))))
			}
			g.Expect(scrape(t, fixed(metrics))).To(ConsistOf(tc.want))
		})
	}
}

func TestTheErrorOfAQueryFromASecretQuotesNothing(t *testing.T) {
	g, err := NewWithT(t), errors.Join(&driver.MySQLError{Number: 1064, Message: "near 'hunter2'"})
	g.Expect(describe(protocol.CustomQuery{}, err)).To(Equal("error 1064: near 'hunter2'"))
	g.Expect(describe(protocol.CustomQuery{Secret: true}, err)).To(And(HavePrefix("error 1064"), Not(ContainSubstring("hunter2"))))
}
