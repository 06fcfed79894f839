package queryfile

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"cnmsql.co/operator/internal/mysql/sqltoken"
	"cnmsql.co/operator/internal/protocol"
)

// MaxQueries is how many queries a Cluster may have. With the other limits, a set fits into protocol.MaxQuerySet.
const MaxQueries = 64

const (
	maxSQL     = 8 << 10 // bytes
	maxColumns = 32
	maxHelp    = 256 // bytes
)

var (
	errName    = errors.New("a name must start with a letter and have at most 64 letters, digits and underscores")
	errColumns = fmt.Errorf("has more than %d columns", maxColumns)

	validName = regexp.MustCompile(`^[A-Za-z][A-Za-z0-9_]{0,63}$`).MatchString
)

// reads reports whether a statement begins as a query does, on any server. It catches mistakes; privileges prevent writes.
func reads(statement string) bool {
	r := sqltoken.Mode{MariaDBComments: true}.Reader(statement)
	r.Skip("(")
	return r.Is("SELECT", "WITH", "SHOW", "TABLE", "VALUES") && !r.AfterVersionComment
}

// MetricName is the name of a column's metric. No built-in metric has this prefix.
func MetricName(query, column string) string { return "cnmsql_custom_" + query + "_" + column }

// Check returns why a query cannot be used.
func Check(q protocol.CustomQuery) error {
	switch {
	case !validName(q.Name):
		return errName
	case q.SQL == "":
		return errors.New("query: is required")
	case len(q.SQL) > maxSQL || !utf8.ValidString(q.SQL):
		return fmt.Errorf("query: must be UTF-8 text of at most %d bytes", maxSQL)
	case !reads(q.SQL):
		return errors.New("query: must start with SELECT, WITH, SHOW, TABLE or VALUES")
	case strings.EqualFold(q.Database, "mysql"):
		return errors.New("database: mysql holds the password hashes and cannot be queried")
	case !validDatabase(q.Database):
		return errors.New("database: is not a valid database name")
	}
	if err := checkColumns(q.Columns); err != nil {
		return fmt.Errorf("metrics: %w", err)
	}
	return nil
}

// validDatabase also refuses the characters that a grant would take as a pattern for other databases.
func validDatabase(name string) bool {
	return utf8.ValidString(name) && utf8.RuneCountInString(name) <= 64 && !strings.HasSuffix(name, " ") &&
		!strings.ContainsFunc(name, func(r rune) bool { return unicode.IsControl(r) || r > 0xFFFF || r == '%' || r == '\\' })
}

func checkColumns(columns []protocol.QueryColumn) error {
	if len(columns) > maxColumns {
		return errColumns
	}
	for i, c := range columns {
		switch {
		case !validName(c.Name):
			return fmt.Errorf("item %d: %w; rename the column with AS", i+1, errName)
		case slices.ContainsFunc(columns[:i], func(b protocol.QueryColumn) bool { return strings.EqualFold(b.Name, c.Name) }):
			return fmt.Errorf("%s is listed twice", c.Name)
		case c.Usage != protocol.UsageLabel && c.Usage != protocol.UsageGauge && c.Usage != protocol.UsageCounter:
			return fmt.Errorf("%s: usage must be LABEL, GAUGE or COUNTER", c.Name)
		case len(c.Help) > maxHelp || !utf8.ValidString(c.Help):
			return fmt.Errorf("%s: description must be UTF-8 text of at most %d bytes", c.Name, maxHelp)
		}
	}
	if !slices.ContainsFunc(columns, func(c protocol.QueryColumn) bool { return c.Usage != protocol.UsageLabel }) {
		return errors.New("needs a column with usage GAUGE or COUNTER")
	}
	return nil
}

// Add appends a valid query to a list, unless the list is full or one of its names is taken. The first query keeps it.
func Add(list []protocol.CustomQuery, q protocol.CustomQuery) ([]protocol.CustomQuery, error) {
	if len(list) >= MaxQueries {
		return list, fmt.Errorf("a Cluster may have at most %d queries", MaxQueries)
	}
	ours := metricNames(q)
	for _, other := range list {
		if other.Name == q.Name {
			return list, errors.New("an earlier query has the same name")
		}
		for _, name := range metricNames(other) {
			if slices.Contains(ours, name) {
				return list, fmt.Errorf("the query %s also defines the metric %s", other.Name, name)
			}
		}
	}
	return append(list, q), nil
}

func metricNames(q protocol.CustomQuery) []string {
	var names []string
	for _, c := range q.Columns {
		if c.Usage != protocol.UsageLabel {
			names = append(names, MetricName(q.Name, c.Name))
		}
	}
	return names
}
