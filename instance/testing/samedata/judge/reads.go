package judge

import (
	"context"
	"regexp"
	"strings"
)

// table is a table or a view. All names are quoted.
type table struct {
	name    string
	columns []string
	indexes map[string]index
}

type index struct {
	// method is BTREE, FULLTEXT or the like.
	method string
	// parts are columns or expressions.
	parts []string
}

// Columns of SHOW INDEX.
const keyName, keyColumn, keyMethod, keyExpression = 2, 4, 10, 14

func inventory(ctx context.Context, admin *session, databases []string) (tables []table) {
	for _, database := range databases {
		names, _ := admin.try(ctx, "SHOW TABLES FROM "+quote(database)) // A missing database is a difference.
		for _, name := range names {
			t := table{name: quote(database) + "." + quote(name[0].String), indexes: map[string]index{}}
			columns, _ := admin.try(ctx, "SHOW COLUMNS FROM "+t.name) // So is an invalid view.
			for _, c := range columns {
				t.columns = append(t.columns, quote(c[0].String))
			}
			parts, _ := admin.try(ctx, "SHOW INDEX FROM "+t.name)
			for _, p := range parts {
				key, part := quote(p[keyName].String), quote(p[keyColumn].String)
				if !p[keyColumn].Valid {
					part = unescape.Replace(p[keyExpression].String)
				}
				t.indexes[key] = index{p[keyMethod].String, append(t.indexes[key].parts, part)}
			}
			tables = append(tables, t)
		}
	}
	return tables
}

var unescape = strings.NewReplacer(`\'`, `'`, `\\`, `\`, `\n`, "\n")

// read reads all rows, and then through each index.
func (o Observation) read(ctx context.Context, app *session, aspect Aspect, tables []table) {
	for _, t := range tables {
		o[Question{aspect, t.name}] = app.answer(ctx, "SELECT "+strings.Join(t.columns, ", ")+" FROM "+t.name+" WHERE ?", 1)
		for name, x := range t.indexes {
			from := t.name + " FORCE INDEX (" + name + ")"
			lines := app.answer(ctx, "SELECT "+strings.Join(x.parts, ", ")+" FROM "+from)
			for _, condition := range x.lookups(ctx, app, t) {
				lines = append(lines, app.answer(ctx, "SELECT COUNT(*) FROM "+from+" WHERE "+condition)...)
			}
			o[Question{aspect, from}] = lines
		}
	}
}

var (
	multiValued = regexp.MustCompile(`(?s)^cast\((.*) as .* array\)$`)
	integer     = regexp.MustCompile(`^-?\d+$`)
)

// lookups returns conditions that the index serves. A scan alone would compute the expression of a functional index again.
func (x index) lookups(ctx context.Context, app *session, t table) (conditions []string) {
	first := x.parts[0]
	switch array := multiValued.FindStringSubmatch(first); {
	case x.method == "FULLTEXT":
		return []string{"MATCH (" + strings.Join(x.parts, ", ") + ") AGAINST ('word' IN BOOLEAN MODE)"}
	case x.method == "SPATIAL":
		return []string{"MBRIntersects(" + first + ", LineString(POINT(0, 0), POINT(99, 99)))"}
	case array != nil:
		return []string{"1 MEMBER OF (" + array[1] + ")"}
	}
	values, _ := app.try(ctx, "SELECT DISTINCT CAST(LEFT(CONVERT("+first+" USING utf8mb4), 100) AS BINARY) FROM "+t.name+" USE INDEX () ORDER BY 1 LIMIT 8")
	for _, v := range values {
		switch {
		case !v[0].Valid:
			conditions = append(conditions, first+" IS NULL")
		case integer.MatchString(v[0].String):
			conditions = append(conditions, first+" = "+v[0].String)
		default:
			conditions = append(conditions, first+" = "+literal(strings.ReplaceAll(v[0].String, `\`, `\\`)))
		}
	}
	return conditions
}
