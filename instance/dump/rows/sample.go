package rows

import (
	"cmp"
	"context"
	"database/sql"
	"slices"
	"strconv"
	"strings"

	"cnmsql.co/operator/instance/dump/schema"
	"cnmsql.co/operator/instance/dump/session"
	"cnmsql.co/operator/internal/mysql/sqltoken"
)

const (
	sampleRows  = 200
	sampleBytes = 16 << 10
	sampleTable = "cnmsql_sample"

	// ComputedDifferently describes a table whose Sample does not match on the new server.
	ComputedDifferently = "has a generated column or functional index that the new server computes differently"
)

// Sample has the inputs of a table's generated values from its first rows, and a checksum of the results.
type Sample struct {
	// Version is that of the server that computed them.
	Version string `json:"version"`
	// Create and Insert fill a temporary table. Check is the query on it whose result has the Checksum.
	Create   []byte `json:"create"`
	Insert   string `json:"insert,omitempty"`
	Check    []byte `json:"check"`
	Checksum string `json:"checksum"`
	// Quotient is the result of quotientQuery, if an index has an unrounded quotient. It decides what a lookup finds.
	Quotient string `json:"quotient,omitempty"`
}

const quotientQuery = "SELECT 2 / 7 * 1e0"

var (
	multiValued = sqltoken.MustCompile(` array\)`)
	division    = sqltoken.MustCompile(` / `)
	rounding    = sqltoken.MustCompile(`^\(+(?:round|truncate|floor|ceiling|cast)\(`)
)

// sampledColumns returns the generated values that depend only on the row, and the columns that they need.
func sampledColumns(t *schema.Table, d session.Dialect) (results []Field, columns []schema.Column) {
	var names []string
	for _, e := range t.Expressions() {
		switch {
		case e.Column.Stored, e.Column.Virtual && e.Index == "" && !d.IsMariaDB(): // MariaDB allows NOW() in a virtual column.
			results = append(results, Field{read: ValueField(e.Column).read, checked: true})
		case e.Functional() && !multiValued.Matches(e.Text):
			results = append(results, Field{read: e.Text, checked: true})
		case !e.Column.Virtual:
			continue
		}
		names = append(append(names, e.Column.Quoted()), schema.ListItems(schema.OneName, e.Text)...)
	}
	return results, slices.DeleteFunc(slices.Clone(t.Columns), func(c schema.Column) bool {
		return !slices.ContainsFunc(names, func(name string) bool { return strings.EqualFold(name, c.Quoted()) })
	})
}

// indexesQuotient reports whether a functional index has an unrounded quotient of exact numbers.
func indexesQuotient(t *schema.Table) bool {
	approximate := t.Using("float", "double")
	return slices.ContainsFunc(t.Expressions(), func(e schema.Expression) bool {
		return e.Functional() && division.Matches(e.Text) && !rounding.Matches(e.Text) && !slices.Contains(approximate, e)
	})
}

// TakeSample returns nil if a prepared table has no generated values, or if the server cannot compute them in a query.
func TakeSample(ctx context.Context, t *schema.Table, s *session.Conn, d session.Dialect) (sample *Sample, err error) {
	results, columns := sampledColumns(t, d)
	charset := schema.TableCharset.Find(t.Exact)
	if len(results) == 0 || charset == nil || !t.Transactional() {
		return nil, nil
	}
	small := &schema.Table{Name: schema.Name{Schema: t.Schema, Name: sampleTable}, Kind: schema.KindTable, Columns: columns, Settings: t.Settings, MySQL57: t.MySQL57}
	var lines []string
	for _, m := range schema.ColumnLine.FindAll(t.Exact) {
		if _, needed := small.Column(schema.Unquote(m[2])); needed {
			lines = append(lines, m[1]+strings.TrimSuffix(m[3], ","))
		}
	}
	inputs, sum := FieldsOf(small, d, true), NewSummer()
	var rows InsertBatch
	rows.Begin(small.Name, inputs, ScriptSyntax{}, func(schema.Column) {})
	err = s.Each(ctx, SelectFrom(t, slices.Concat(inputs, results))+" USE INDEX () LIMIT "+strconv.Itoa(sampleRows), func(values []sql.RawBytes) error {
		if len(rows.Data)+RowSize(values[:len(inputs)]) > sampleBytes {
			return nil
		}
		return cmp.Or(rows.Add(values[:len(inputs)]), sum.AddRow(values[len(inputs):]))
	})
	if err != nil {
		return nil, session.UnlessRejected(err)
	}
	sample = &Sample{
		Version: s.Version, Create: []byte("CREATE TEMPORARY TABLE " + small.String() + " (" + strings.Join(lines, ",") + ")" + charset[1]),
		Insert: string(rows.Data), Check: []byte(SelectFrom(small, results)), Checksum: sum.String(),
	}
	if indexesQuotient(t) {
		sample.Quotient, err = s.Value(ctx, quotientQuery)
	}
	return sample, err
}

// DiffersOn reports whether a target of another version computes other values. A sample that it rejects proves nothing.
func (sample *Sample) DiffersOn(ctx context.Context, target *session.Conn, database string, settings schema.RowSettings) (differs bool, err error) {
	if sample == nil || sample.Version == target.Version {
		return false, nil
	}
	if sample.Quotient != "" {
		if quotient, err := target.Value(ctx, quotientQuery); err != nil || quotient != sample.Quotient {
			return err == nil, err
		}
	}
	if sample.Insert == "" {
		return false, nil
	}
	sum := NewSummer()
	err = schema.WithSettings(ctx, target, settings, func() error { return target.Exec(ctx, string(sample.Create), sample.Insert) })
	if err == nil {
		err = cmp.Or(target.Exec(ctx, "SET SESSION sql_mode = ''"), target.Each(ctx, string(sample.Check), sum.AddRow))
	}
	return err == nil && sum.String() != sample.Checksum,
		cmp.Or(session.UnlessRejected(err), target.Exec(ctx, schema.RowSettings{}.Set(), "DROP TEMPORARY TABLE IF EXISTS "+schema.Name{Schema: database, Name: sampleTable}.String()))
}
