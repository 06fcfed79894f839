package survey

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"cnmsql.co/operator/internal/mysql/sqlconn"
	"cnmsql.co/operator/internal/mysql/sqltoken"
	"cnmsql.co/operator/internal/tablecompare"
)

// detail is a query for a property that information_schema omits, rounds or converts.
type detail struct {
	object          *tablecompare.Object
	property, query string
	// value returns the empty string if the result does not show the property.
	value func(rows [][]string) string
}

func (c *catalog) readDetails(ctx context.Context) error {
	for _, d := range c.details {
		rows, err := sqlconn.Rows(ctx, c.conn, d.query)
		if err != nil && !refused(err) {
			return fmt.Errorf("reading %s %s: %w", d.object.Kind, d.object.Name, err)
		}
		value := ""
		if len(rows) > 0 {
			value = d.value(rows)
		}
		if d.object.Add(d.property, value, tablecompare.Optional); value == "" {
			d.object.Doubt = "its " + d.property + " could not be read on version " + c.series
		}
	}
	return nil
}

func (c *catalog) askForSequence(t *table) {
	query := "SELECT CONCAT_WS(' ', 'MINVALUE', minimum_value, 'MAXVALUE', maximum_value, 'START', start_value, 'INCREMENT', increment," +
		" 'CACHE', cache_size, 'CYCLE', cycle_option) FROM " + t.Name
	c.details = append(c.details, detail{t.Object, "options", query, func(rows [][]string) string { return rows[0][0] }})
}

// literal matches a constant default as MariaDB shows it.
var literal = sqltoken.MustCompile(`^(?:[bx]?` + sqltoken.AnyString + `|-?[\d.]+(?:e[-+]?\d+)?)$`)

// typedNull selects one NULL that has the type and the default of a column, without reading a row.
func typedNull(o *tablecompare.Object, col column) string {
	return "SELECT t." + qualified(col.name) + " AS v, 0 AS n FROM (SELECT 1) AS one LEFT JOIN " + o.Table + " AS t ON FALSE"
}

func (c *catalog) askForDefault(o *tablecompare.Object, col column) {
	value := "CONCAT('0x', HEX(DEFAULT(v)))"
	switch col.dataType {
	case "float":
		value = "DEFAULT(v) * 1e0"
	case "timestamp":
		value = "DEFAULT(v)"
	}
	o.Add("default", "a constant", 0)
	query := "SELECT " + value + " FROM (" + typedNull(o, col) + " LIMIT 1) AS d"
	c.details = append(c.details, detail{o, "exact default", query, func(rows [][]string) string { return rows[0][0] }})
}

// askForLabels assigns each number to the column of a recursive query. MySQL 8.0 makes that a VARCHAR, and 5.7 has none.
func (c *catalog) askForLabels(o *tablecompare.Object, col column, columnType string) {
	count, number := 1, "n + 1"
	for t := range (sqltoken.Mode{}).Tokens(columnType) {
		if t.Is(",") {
			count++
		}
	}
	if col.dataType == "set" {
		number = "1 << n"
	}
	query := fmt.Sprintf("WITH RECURSIVE r AS (%s UNION ALL SELECT %s, n + 1 FROM r WHERE n < %d) SELECT CONVERT(v USING utf8mb4) FROM r WHERE n > 0 ORDER BY n",
		typedNull(o, col), number, count)
	c.details = append(c.details, detail{o, "exact labels", query, func(rows [][]string) string {
		if labels := strings.Join(slices.Concat(rows...), ","); strings.Trim(labels, "0123456789,") != "" {
			return labels
		}
		return ""
	}})
}

// askForCharacters finds what the question marks in the body of a view or program stand for.
func (c *catalog) askForCharacters(o *tablecompare.Object) {
	c.details = append(c.details, detail{o, "four-byte characters", "SHOW CREATE " + string(o.Kind) + " " + o.Name, func(rows [][]string) string {
		wide := slices.DeleteFunc([]rune(strings.Join(rows[0], " ")), func(r rune) bool { return r <= 0xFFFF })
		return strconv.Itoa(len(wide)) + ": " + string(wide)
	}})
}
