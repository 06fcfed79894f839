package schema

import (
	"context"
	"fmt"
	"strings"
	"unicode/utf8"

	"cnmsql.co/operator/instance/dump/session"
	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/mysql/sqltoken"
)

// The server shows the parameters and the body of a stored program as its client sent them, but writes the rest in
// UTF-8. In these patterns, the first and the third group are UTF-8.
var (
	routineParts      = sqltoken.MustCompile(`^([^(]*)(` + parameters + `)` + characteristics)
	typedRoutineParts = sqltoken.MustCompile(`^()([^(]*` + parameters + `)` + characteristics)
	triggerParts      = sqltoken.MustCompile(`^(.*? FOR EACH ROW)()()`)
	typedTriggerParts = sqltoken.MustCompile(`^(CREATE DEFINER=\S+)()()`)
	eventParts        = sqltoken.MustCompile(`^(.*? DO )()()`)
)

const (
	parameters      = `\((?:[^()]|\([^()]*\))*\)`
	characteristics = `((?: RETURNS .*)?(?:\n    (?:NO SQL|READS|MODIFIES|DETERMINISTIC|SQL SECURITY|COMMENT).*)*)`
)

// convertHead makes all of a definition be in the character set of its client.
func (o *Object) convertHead(ctx context.Context, s *session.Conn, d session.Dialect) error {
	parts := routineParts
	switch {
	case strings.HasPrefix(o.Client, "utf8"), o.Kind == KindView:
		return nil
	case o.Kind == KindEvent:
		parts = eventParts
	case o.Kind == KindTrigger && d.TypedNames:
		parts = typedTriggerParts
	case o.Kind == KindTrigger:
		parts = triggerParts
	case d.TypedNames:
		parts = typedRoutineParts
	}
	m := parts.In(sqltoken.ParseMode(o.SQLMode)).Find(o.Create)
	for i := 1; i < len(m); i += 2 {
		if utf8.RuneCountInString(m[i]) == len(m[i]) {
			continue
		}
		converted, err := s.Value(ctx, flavor.InCharacterSet(m[i], o.Client))
		if err != nil {
			return err
		}
		if strings.Count(converted, "?") != strings.Count(m[i], "?") {
			return fmt.Errorf("its character set %s lacks a character of its names or comment; create it again after SET NAMES utf8mb4", o.Client)
		}
		m[i] = converted
	}
	if m != nil {
		o.Create = m[1] + m[2] + m[3] + o.Create[len(m[0]):]
	}
	return nil
}

var (
	oneParameter  = sqltoken.MustCompile(`(?:[^(),]|\([^()]*\))+`)
	textParameter = sqltoken.MustCompile(`(?i)char|text|enum|set|long`)
	statedCharset = sqltoken.MustCompile(`(?i)\b(?:CHARSET|CHAR(?:ACTER)?\s+SET|COLLATE|BINARY|ASCII|UNICODE|NATIONAL|N(?:VAR)?CHAR)\b`)
)

// readParameterCollation finds parameters with another collation than their routine's database had. From 8.0 on, MySQL
// takes it from the current database of the session that creates the routine.
func (o *Object) readParameterCollation(ctx context.Context, s *session.Conn, d session.Dialect) error {
	if d.IsMariaDB() || s.IsMySQL57() || o.Kind == KindView || o.Kind == KindTrigger || o.Kind == KindEvent {
		return nil
	}
	mode := sqltoken.ParseMode(o.SQLMode)
	m := routineParts.In(mode).Find(o.Create)
	if m == nil || !textParameter.In(mode).Matches(m[2]) {
		return nil
	}
	rows, err := s.Rows(ctx, "SELECT COLLATION_NAME FROM information_schema.PARAMETERS WHERE SPECIFIC_SCHEMA = "+flavor.Quote(o.Schema)+
		" AND SPECIFIC_NAME = "+flavor.Quote(o.Name.Name)+" AND ROUTINE_TYPE = "+flavor.Quote(string(o.Kind))+" AND ORDINAL_POSITION > 0 ORDER BY ORDINAL_POSITION")
	for i, parameter := range ListItems(oneParameter.In(mode), m[2][1:len(m[2])-1]) {
		if i < len(rows) && rows[i][0] != "" && rows[i][0] != o.SchemaCollation && !statedCharset.In(mode).Matches(parameter) {
			o.ParameterCollation = rows[i][0]
		}
	}
	return err
}

var definerClause = sqltoken.MustCompile(`^CREATE DEFINER=([^@ ]+)@([^@ ]+)`).In(sqltoken.Mode{ANSIQuotes: true})

// repairDefiner corrects the definer of an event, which MariaDB splits at the first @ of the user's name.
func repairDefiner(create string) string {
	return definerClause.Replace(create, func(m []string) string {
		if !strings.Contains(m[2], "@") {
			return m[0]
		}
		mode := sqltoken.Mode{ANSIQuotes: true}
		user, host := SplitDefiner(mode.First(m[1]).Value() + "@" + mode.First(m[2]).Value())
		return "CREATE DEFINER=" + flavor.Identifier(user) + "@" + flavor.Identifier(host)
	})
}

// RunnableEvent removes the default ON COMPLETION NOT PRESERVE, which is a syntax error with HIGH_NOT_PRECEDENCE.
// eventStatus does not match the result.
func RunnableEvent(create, sqlMode string) string {
	if !strings.Contains(sqlMode, "HIGH_NOT_PRECEDENCE") {
		return create
	}
	return EventStatus.Replace(create, func(m []string) string { return strings.TrimSuffix(m[1], "ON COMPLETION NOT PRESERVE ") + m[2] })
}
