package schema

import (
	"context"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"cnmsql.co/operator/instance/dump/session"
	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/mysql/sqltoken"
)

// CorrectDefinition repairs in Exact what SHOW CREATE TABLE gets wrong.
func (t *Table) CorrectDefinition(ctx context.Context, s *session.Conn) (err error) {
	if strings.Contains(t.Create, localTimeMark) {
		if t.Exact, err = t.showAsWritten(ctx, s); err != nil {
			return err
		}
		if WithoutCounter(t.Exact) != WithoutCounter(t.Create) {
			return ErrSchemaChanged
		}
		t.Create = t.Exact
	}
	t.Exact = ColumnLine.Replace(t.Create, func(m []string) string {
		c, found := t.Column(Unquote(m[2]))
		if found && err == nil {
			if m[3], err = t.exactColumn(ctx, s, c, m[3]); err != nil {
				err = fmt.Errorf("column %s: %w", c.Quoted(), err)
			}
		}
		return m[1] + m[3]
	})
	return err
}

var (
	labelList      = sqltoken.MustCompile(`^((?:enum|set)\()([^)]*)`)
	oneLabel       = sqltoken.MustCompile(`[^,]+`)
	literalDefault = sqltoken.MustCompile(` DEFAULT (` + sqltoken.AnyString + `|-?[\d.]+(?:e[-+]?\d+)?)([ ,]|$)`)
)

// exactColumn corrects the definition of a column, which begins with its type.
func (t *Table) exactColumn(ctx context.Context, s *session.Conn, c Column, definition string) (string, error) {
	if m := labelList.Find(definition); m != nil && c.mayBeConverted(m[2]) {
		labels, err := t.exactLabels(ctx, s, c, ListItems(oneLabel, m[2]))
		if err != nil {
			return "", fmt.Errorf("reading its labels: %w", err)
		}
		definition = m[1] + strings.Join(labels, ",") + definition[len(m[0]):]
	}
	m := literalDefault.Find(definition)
	if m == nil {
		return definition, nil
	}
	value, err := t.exactDefault(ctx, s, c, m[1])
	if err != nil {
		return "", fmt.Errorf("reading its default: %w", err)
	}
	return literalDefault.Replace(definition, func(m []string) string { return " DEFAULT " + value + m[2] }), nil
}

// mayBeConverted reports whether text in the definition may stand for other bytes. A character that utf8mb3 lacks becomes
// a question mark, and some character sets have two codes for one character.
func (c Column) mayBeConverted(shown string) bool {
	if slices.Contains([]string{"ascii", "latin1", "ucs2", "utf8", "utf8mb3"}, c.Charset) {
		return false
	}
	reversible := strings.HasPrefix(c.Charset, "utf")
	return strings.ContainsFunc(shown, func(r rune) bool { return r == '?' || !reversible && (r >= utf8.RuneSelf || r == '\\') })
}

// exactString keeps a literal that is right, because users read the scripts.
func (c Column) exactString(shown, value string) string {
	if !c.mayBeConverted(shown) || strings.HasPrefix(c.Charset, "utf8") && Unquote(shown) == value {
		return shown
	}
	return fmt.Sprintf("x'%x'", value)
}

// TypedRow is a FROM clause with one row of NULLs that have the types of the table's columns. It reads no rows.
func (t *Table) TypedRow() string {
	return " FROM (SELECT 1) AS one LEFT JOIN " + t.String() + " AS t ON FALSE"
}

// exactLabels corrects the shown labels. If it cannot find out what a question mark stands for, it sets t.inexact or t.doubt.
func (t *Table) exactLabels(ctx context.Context, s *session.Conn, c Column, labels []string) ([]string, error) {
	defined, err := t.definedLabels(ctx, s, c, len(labels))
	if err != nil {
		return nil, err
	}
	for i, shown := range labels {
		if !c.mayBeConverted(shown) {
			continue
		}
		if defined[i] == "" {
			if defined[i], err = t.usedLabel(ctx, s, c, i); err != nil {
				return nil, err
			}
		}
		unknown := "has the unused label " + shown + " in column " + c.Quoted() + ", whose question mark may stand for a four-byte character"
		switch {
		case defined[i] != "":
			labels[i] = c.exactString(shown, defined[i])
		case !strings.Contains(shown, "?"):
		case t.MySQL57:
			t.Inexact = unknown + " (grant CREATE TEMPORARY TABLES to the account, so that it can read the label)"
		default:
			t.Doubt = unknown
		}
	}
	return labels, nil
}

// definedLabels stores the number of each label in a recursive query, whose first part determines its column types.
// MySQL 8.0 keeps the type only after a NULL. A server that loses it returns the numbers, so a label of only digits is
// returned empty.
func (t *Table) definedLabels(ctx context.Context, s *session.Conn, c Column, count int) ([]string, error) {
	if t.MySQL57 {
		return t.labels57(ctx, s, c, count)
	}
	number := "n + 1"
	if c.DataType == "set" {
		number = "1 << n"
	}
	rows, err := s.Rows(ctx, "WITH RECURSIVE r (label, n) AS (SELECT NULL, NULL UNION ALL SELECT t."+c.Quoted()+", 0"+t.TypedRow()+" UNION ALL SELECT "+number+
		", n + 1 FROM r WHERE n < "+strconv.Itoa(count)+") SELECT label, CONVERT(label USING latin1) FROM r WHERE n > 0 ORDER BY n")
	if err != nil {
		return nil, err
	}
	labels := make([]string, count)
	for i, r := range rows {
		if strings.Trim(r[1], "0123456789") != "" {
			labels[i] = r[0]
		}
	}
	return labels, nil
}

// usedLabel reads label i, counted from 0, from a row. It is empty if no row has it.
func (t *Table) usedLabel(ctx context.Context, s *session.Conn, c Column, i int) (string, error) {
	query := "SELECT %[1]s FROM %[2]s WHERE %[1]s = %[3]d + 1 LIMIT 1"
	if c.DataType == "set" {
		query = "SELECT SUBSTRING_INDEX(SUBSTRING_INDEX(%[1]s, ',', BIT_COUNT(CAST(%[1]s AS UNSIGNED) << (63 - %[3]d))), ',', -1)" +
			" FROM %[2]s WHERE CAST(%[1]s AS UNSIGNED) & (1 << %[3]d) LIMIT 1"
	}
	rows, err := s.Rows(ctx, fmt.Sprintf(query, c.Quoted(), t, i))
	if len(rows) == 0 {
		return "", err
	}
	return rows[0][0], err
}

func (t *Table) exactDefault(ctx context.Context, s *session.Conn, c Column, shown string) (string, error) {
	// Without the derived table, the default of a NOT NULL column would be NULL.
	query, from := "SELECT DEFAULT("+c.Quoted()+")", " FROM (SELECT t."+c.Quoted()+t.TypedRow()+" LIMIT 1) AS d"
	switch {
	case c.DataType == "float":
		value, err := s.Value(ctx, query+" * 1e0"+from)
		if err != nil {
			return "", err
		}
		want, err := strconv.ParseFloat(value, 64)
		if got, _ := strconv.ParseFloat(strings.Trim(shown, "'"), 32); got != want {
			shown = flavor.Quote(value)
		}
		return shown, err
	case slices.Contains([]string{"char", "varchar", "binary", "varbinary", "enum", "set"}, c.DataType) && c.mayBeConverted(shown):
		value, err := s.Value(ctx, query+from)
		if err == nil && value == "" { // A derived table loses the default of MariaDB's COMPRESSED columns.
			value, err = s.Value(ctx, "SELECT DEFAULT(t."+c.Quoted()+") FROM (SELECT 1) AS one LEFT JOIN "+t.String()+" AS t ON TRUE LIMIT 1")
		}
		if value == "" {
			t.Inexact = "has a default in column " + c.Quoted() + " that this server does not show exactly"
		}
		return c.exactString(shown, value), err
	}
	return shown, nil
}

// twoCodes matches the hexadecimal form of a cp932 string with a character that has another code too.
var twoCodes = regexp.MustCompile(`^(?:[0-7A-D].|[89EF]...)*(?:F[A-C]|87[5-9]|81(?:B[EF]|C[AB]|D[ABF]|E[03-7]))`)

// CheckConvertedStrings sets t.inexact if MariaDB may have shown the bytes in an expression as text that stands for other
// bytes, or that it rejects because the table's character set lacks it.
func (t *Table) CheckConvertedStrings(ctx context.Context, s *session.Conn) error {
	for _, e := range t.Expressions() {
		text := strings.Join(ListItems(AnyString, e.Text), " ")
		for _, name := range ListItems(OneName, e.Text) {
			c, _ := t.Column(Unquote(name))
			own := TableCharset.Find(t.Create)
			if own == nil || c.Charset == "" || strings.HasPrefix(c.Charset, "utf") || !c.mayBeConverted(text) {
				continue
			}
			row, err := s.Row(ctx, fmt.Sprintf("SELECT HEX(CONVERT(%[1]s USING %[2]s)), CONVERT(CONVERT(%[1]s USING %[3]s) USING utf8mb4)", TextLiteral(text), c.Charset, own[2]))
			if err != nil {
				return session.UnlessRejected(err)
			}
			if row[1] != text || c.Charset == "cp932" && twoCodes.MatchString(row[0]) {
				t.Inexact = "has a " + c.Charset + " string in an expression of column " + c.Quoted() + " that this server does not show exactly"
			}
		}
	}
	return nil
}
