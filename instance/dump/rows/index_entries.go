package rows

import (
	"cmp"
	"context"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"cnmsql.co/operator/instance/dump/schema"
	"cnmsql.co/operator/instance/dump/session"
	"cnmsql.co/operator/internal/mysql/flavor"
)

// indexEntry has literals for the parts of an index, up to an expression.
type indexEntry struct{ parts, literals []string }

func (entry indexEntry) condition() string {
	terms := make([]string, len(entry.parts))
	for i, part := range entry.parts {
		terms[i] = part + " = " + entry.literals[i]
	}
	return strings.Join(terms, " AND ")
}

var plainNumber = regexp.MustCompile(`^-?\d+(\.\d+)?$`)

// indexEntries returns some entries that the index must have, as the session computes them.
func indexEntries(ctx context.Context, t *schema.Table, s *session.Conn, e schema.Expression) (all []indexEntry, err error) {
	parts := append(schema.KeyParts(e.Leading), e.Text)
	if e.Column.Virtual {
		parts[len(parts)-1] = e.Column.Quoted()
	}
	reads, binary := make([]string, len(parts)), make([]bool, len(parts))
	for i, part := range parts {
		c, _ := t.Column(schema.Unquote(part))
		if reads[i], binary[i] = "CONVERT("+part+" USING utf8mb4)", c.Charset == "" && c.Name != "" && formOf(c) == asBytes; binary[i] {
			reads[i] = "HEX(" + part + ")"
		}
	}
	rows, err := s.Rows(ctx, "SELECT DISTINCT "+strings.Join(reads, ", ")+" FROM "+t.String()+" USE INDEX () WHERE "+
		strings.Join(parts, " IS NOT NULL AND ")+" IS NOT NULL LIMIT 16")
	for _, row := range rows {
		// The server uses the index only for a literal of the expression's type, so a number is tried in both forms.
		var quoted, bare []string
		for i, value := range row {
			literal := flavor.Quote(value)
			if binary[i] {
				literal = "x" + literal
			}
			if quoted = append(quoted, literal); parts[i][0] == '(' && plainNumber.MatchString(value) {
				literal = value
			}
			bare = append(bare, literal)
		}
		if all = append(all, indexEntry{parts, quoted}); !slices.Equal(quoted, bare) {
			all = append(all, indexEntry{parts, bare})
		}
	}
	return all, err
}

// lookupQuery returns a query that has a row if a functional index finds other rows than a scan does.
func lookupQuery(ctx context.Context, t *schema.Table, s *session.Conn, e schema.Expression) (string, error) {
	entries, err := indexEntries(ctx, t, s, e)
	found, computed := []string{"0"}, []string{"MIN(0)"}
	for _, entry := range entries {
		found = append(found, fmt.Sprintf("(SELECT COUNT(*) FROM %s FORCE INDEX (%s) WHERE %s)", t, e.Index, entry.condition()))
		computed = append(computed, "SUM("+entry.condition()+")")
	}
	return fmt.Sprintf("SELECT 1 FROM DUAL WHERE (%s) <> (SELECT %s FROM %s USE INDEX ())", strings.Join(found, ", "), strings.Join(computed, ", "), t), err
}

// ignoredIndexDiffers reports whether an index that only HANDLER can read lacks an entry.
func ignoredIndexDiffers(ctx context.Context, t *schema.Table, s *session.Conn, e schema.Expression) (differs bool, err error) {
	entries, err := indexEntries(ctx, t, s, e)
	if err == nil {
		err = s.Exec(ctx, "HANDLER "+t.String()+" OPEN AS ignored_index")
	}
	if err != nil {
		return false, err
	}
	defer func() { err = cmp.Or(err, s.Exec(ctx, "HANDLER ignored_index CLOSE")) }()
	for _, entry := range entries {
		rows, err := s.Rows(ctx, "HANDLER ignored_index READ "+e.Index+" = ("+strings.Join(entry.literals, ", ")+") WHERE "+entry.condition())
		if err == nil && len(rows) == 0 { // The row may have been deleted since.
			rows, err = s.Rows(ctx, "SELECT 1 FROM "+t.String()+" USE INDEX () WHERE "+entry.condition()+" LIMIT 1")
			differs = len(rows) > 0
		}
		if differs || err != nil {
			return differs, err
		}
	}
	return false, nil
}
