package schema

import (
	"context"
	"slices"

	"cnmsql.co/operator/instance/dump/session"
	"cnmsql.co/operator/internal/mysql/sqltoken"
)

// ImpliedCollations returns the collations that MariaDB gives a character set without COLLATE. They changed in 11.5, and
// views and stored programs do not record them. Lookups has the value; a server without the variable gives "".
const ImpliedCollations = "SHOW GLOBAL VARIABLES LIKE 'character_set_collations'"

var unicodeClause = sqltoken.MustCompile(`(?i)\b(?:(?:USING|CHARSET|CHARACTER\s+SET|NAMES)[\s=]+|_)(?:utf8(?:mb[34])?|ucs2|utf16|utf32)\b(\s*\)?\s*COLLATE\b)?`)

// ImpliesCollation reports whether the definition names a Unicode character set without a collation.
func (o Object) ImpliesCollation() bool {
	return slices.ContainsFunc(unicodeClause.In(sqltoken.ParseMode(o.SQLMode)).FindAll(o.Create), func(m []string) bool { return m[1] == "" })
}

func (l Lookups) addImpliedCollations(ctx context.Context, s *session.Conn, objects []Object) error {
	if !slices.ContainsFunc(objects, Object.ImpliesCollation) {
		return nil
	}
	rows, err := s.Rows(ctx, ImpliedCollations)
	if l[ImpliedCollations] = ""; len(rows) > 0 {
		l[ImpliedCollations] = Resolution(rows[0][1])
	}
	return err
}
