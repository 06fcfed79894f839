package schema

import (
	"cmp"
	"slices"
	"strings"

	"cnmsql.co/operator/internal/mysql/sqltoken"
)

// Expression is what the server evaluates when it stores a row. With neither a column nor an index, it is a CHECK
// constraint.
type Expression struct {
	// Text is in parentheses.
	Text string
	// Column is the generated column, if any.
	Column Column
	// Index is the quoted name of an index that has the values, if any.
	Index string
	// Leading are the parts of that index before the expression, with commas between them.
	Leading string
}

// Functional reports whether the expression is a key part of a functional index.
func (e Expression) Functional() bool { return e.Index != "" && !e.Column.Virtual }

var (
	generatedLine = sqltoken.MustCompile(`\n  (` + sqltoken.AnyName + `) .*? GENERATED ALWAYS AS (\(.*)`)
	indexLine     = sqltoken.MustCompile(`\n  (?:UNIQUE )?KEY (` + sqltoken.AnyName + `) \((.*)`)
	enforcedCheck = sqltoken.MustCompile(`(?m)^  CONSTRAINT ` + sqltoken.AnyName + ` CHECK (\(.*\)),?$`)
	scaledFloat   = sqltoken.MustCompile(`\n  ` + sqltoken.AnyName + ` float\(`)
	zoneFunction  = sqltoken.MustCompile(`\b(?:from_unixtime|unix_timestamp)\(`)
)

// Expressions returns those of the generated columns, the indexes and the enforced constraints.
func (t *Table) Expressions() (all []Expression) {
	virtual := map[string]Expression{}
	for _, m := range generatedLine.FindAll(t.Create) {
		c, _ := t.Column(Unquote(m[1]))
		e := Expression{Text: UpTo(m[2], " "), Column: c}
		if all = append(all, e); c.Virtual {
			virtual[m[1]] = e
		}
	}
	for _, m := range indexLine.FindAll(t.Create) {
		parts := KeyParts(UpTo(m[2], ")"))
		for i, part := range parts {
			if e, found := virtual[part]; found || part[0] == '(' {
				all = append(all, Expression{Text: cmp.Or(e.Text, part), Column: e.Column, Index: m[1], Leading: strings.Join(parts[:i], ",")})
			}
		}
	}
	for _, m := range enforcedCheck.FindAll(t.Create) {
		all = append(all, Expression{Text: m[1]})
	}
	return all
}

// KeyParts returns the columns and expressions in the list of an index, without their lengths and directions.
func KeyParts(list string) (parts []string) {
	for ; list != ""; list = strings.TrimLeft(list[len(UpTo(list, ",")):], ", ") {
		parts = append(parts, cmp.Or(UpTo(list, "( ,"), UpTo(list, " ,")))
	}
	return parts
}

// MayWarn reports whether storing a correct row can cause warnings: an expression can, and so does the limit of a
// FLOAT(M,D), which is rounded to a value beyond it. All values are then compared after the load instead.
func (t *Table) MayWarn() bool { return len(t.Expressions()) > 0 || scaledFloat.Matches(t.Create) }

// UpTo returns the text before the first of some symbols or spaces that is outside quotes and parentheses.
func UpTo(text, stops string) string {
	depth := 0
	for token := range (sqltoken.Mode{}).Tokens(text) {
		switch {
		case depth == 0 && token.Text != "" && strings.Contains(stops, token.Text[:1]):
			return text[:token.Start]
		case token.Is("("):
			depth++
		case token.Is(")"):
			depth--
		}
	}
	return text
}

// Using returns the expressions that use one of some data types or a Unix time, also through a generated column.
func (t *Table) Using(types ...string) (found []Expression) {
	var names []string
	for _, c := range t.Columns {
		if slices.Contains(types, c.DataType) {
			names = append(names, strings.ToLower(c.Quoted()))
		}
	}
	isUsed := func(name string) bool { return slices.Contains(names, strings.ToLower(name)) }
	for _, e := range t.Expressions() {
		if slices.Contains(types, e.Column.DataType) || zoneFunction.Matches(e.Text) || slices.ContainsFunc(ListItems(OneName, e.Text), isUsed) {
			found, names = append(found, e), append(names, strings.ToLower(e.Column.Quoted()))
		}
	}
	return found
}
