package rows

import (
	"context"
	"database/sql"
	"fmt"
	"strconv"

	"cnmsql.co/operator/instance/dump/schema"
	"cnmsql.co/operator/instance/dump/session"
	"cnmsql.co/operator/internal/mysql/sqltoken"
)

// storedDifference57 is the condition for a stored value that the session would not compute. It allows for the rounding
// and the truncation by the column's type.
func storedDifference57(e schema.Expression) string {
	same := "%[1]s <=> %[2]s OR ABS(%[1]s - %[2]s) < 1"
	switch c := e.Column; {
	case c.Text():
		same = "BINARY %[1]s <=> BINARY CONVERT(%[2]s USING " + c.Charset + ") OR CHAR_LENGTH(%[1]s) < CHAR_LENGTH(%[2]s) AND %[1]s = LEFT(%[2]s, CHAR_LENGTH(%[1]s))"
	case c.DataType == "date":
		same = "%[1]s <=> %[2]s OR %[1]s = DATE(%[2]s)"
	case c.DataType == "time":
		same = "%[1]s <=> %[2]s OR ABS(TIME_TO_SEC(%[1]s) - TIME_TO_SEC(%[2]s)) <= 1"
	case c.DataType == "datetime", c.Timestamp():
		same = "%[1]s <=> %[2]s OR TIMESTAMPDIFF(SECOND, %[1]s, %[2]s) = 0"
	}
	return fmt.Sprintf("("+same+") IS NOT TRUE", e.Column.Quoted(), e.Text)
}

// typedJSONBytes57 is the largest table in which the types of all documents are read. On 5.7 that takes quadratic time in
// the size of a document.
const typedJSONBytes57 = 1 << 20

// jsonTypes57 is jsonTypes for documents of up to 4,096 members and as many elements. In a large table, it covers only
// those whose text does not parse into an equal document with the same text.
func jsonTypes57(t *schema.Table, column string) string {
	column = "t." + column
	digits := "SELECT 0 AS d"
	for d := range 15 {
		digits += " UNION ALL SELECT " + strconv.Itoa(d+1)
	}
	types := func(path string) string {
		return fmt.Sprintf("IF((@n := JSON_LENGTH(%[1]s)) > 4096, NULL, IFNULL((SELECT GROUP_CONCAT(JSON_QUOTE(JSON_TYPE(JSON_EXTRACT(%[1]s,"+
			" CONCAT('$[', %[3]s, ']')))) ORDER BY %[3]s) FROM (%[2]s) AS a STRAIGHT_JOIN (%[2]s) AS b STRAIGHT_JOIN (%[2]s) AS c"+
			" WHERE a.d * 256 < @n AND a.d * 256 + b.d * 16 < @n AND %[3]s < @n), ''))",
			"JSON_EXTRACT("+column+", '"+path+"')", digits, "a.d * 256 + b.d * 16 + c.d")
	}
	plain := column + " IS NULL"
	if t.Bytes > typedJSONBytes57 {
		plain += " OR " + keepsText(column) + " AND " + column + " = " + reparsed(column)
	}
	return fmt.Sprintf(`IF(%s, NULL, CONCAT('[["', JSON_TYPE(%s), '"],[', %s, '],[', %s, ']]'))`, plain, column, types("$**.*"), types("$**[*]"))
}

// wholeDouble matches what numberLiteral makes of a double that has the text of an integer.
var wholeDouble = sqltoken.MustCompile(`[(,]-?\d+e0[,)]`)

// checkJSON57 finds the documents that a copy would change. Before 5.7.21, the double 1.0 has the text 1.
func checkJSON57(ctx context.Context, t *schema.Table, s *session.Conn) error {
	for _, c := range t.Columns {
		if c.DataType != "json" || c.Virtual || c.Stored {
			continue
		}
		if t.Bytes > typedJSONBytes57 {
			t.Doubt = "is too large to read the type of each number in its JSON on MySQL 5.7: values and texts are equal, but JSON_TYPE may differ"
		}
		query := SelectFrom(t, []Field{ValueField(c), JSONTypesField(t, c)}) + " WHERE CHAR_LENGTH(CAST('1.0' AS JSON)) = 1"
		err := s.Each(ctx, query, func(values []sql.RawBytes) error {
			if values[1] == nil {
				return nil
			}
			expression, _, err := rebuildJSON(values[0], values[1])
			if wholeDouble.Matches(expression) {
				t.Inexact = "has a number such as 1.0 in the JSON of column " + c.Quoted() + ", which only MySQL before 5.7.21 returns as 1 (update the source)"
			}
			return err
		})
		if err != nil {
			return fmt.Errorf("column %s: %w", c.Quoted(), err)
		}
	}
	return nil
}
