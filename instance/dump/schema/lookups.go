package schema

import (
	"context"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"cnmsql.co/operator/instance/dump/session"
	"cnmsql.co/operator/internal/mysql/errno"
	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/mysql/reserved"
	"cnmsql.co/operator/internal/mysql/sqlconn"
	"cnmsql.co/operator/internal/mysql/sqltoken"
)

// Lookups has a server's answer to each such query.
type Lookups map[string]Resolution

// Resolution is an answer in Lookups.
type Resolution string

// The resolutions.
const (
	Resolved       Resolution = "found"
	Unresolved     Resolution = "missing"
	OtherArguments Resolution = "otherArguments"
	undecided      Resolution = "unknown"
)

// Reference is a name in a definition that may be a function, a variable or a table of the server.
type Reference struct {
	// What describes it to the user, and query looks it up.
	What, Query string
	// Function is the name of a function, in upper case.
	Function string
	// InString: it is in a string, which may or may not be run as a statement.
	InString bool
}

var (
	plainName = regexp.MustCompile(`^[A-Za-z_]\w*$`)
	// beforeOtherName are the tokens after which a name with parentheses is not a call of the server's function.
	beforeOtherName = []string{
		".", "@", ")", "INTO", "INSERT", "REPLACE", "IGNORE", "TABLE", "EXISTS", "VIEW", "KEY", "INDEX", "UNIQUE", "REFERENCES",
		"CALL", "PROCEDURE", "FUNCTION", "CURSOR", "OPEN", "WITH", "RECURSIVE", "AS",
	}
)

// References returns the server's functions, variables and tables that a definition may use.
func References(text string, mode sqltoken.Mode) (found []Reference) {
	var tokens []sqltoken.Token
	for r := mode.Reader(text); !r.Done(); r.Advance() {
		tokens = append(tokens, r.Token)
	}
	dynamic := slices.ContainsFunc(tokens, func(t sqltoken.Token) bool { return t.Is("PREPARE", "IMMEDIATE") })
	var previous sqltoken.Token
	for i, t := range tokens {
		if t.Kind == sqltoken.String && dynamic && !t.Unclosed {
			for _, r := range References(t.Value(), mode) {
				r.InString = true
				found = append(found, r)
			}
		} else if r, ok := referenceAt(previous, tokens[i:]); ok {
			found = append(found, r)
		}
		previous = t
	}
	return found
}

func isPlainName(t sqltoken.Token) bool {
	return (t.Kind == sqltoken.Word || t.Kind == sqltoken.QuotedName) && plainName.MatchString(t.Value())
}

// referenceAt returns the reference that some tokens begin with.
func referenceAt(previous sqltoken.Token, tokens []sqltoken.Token) (r Reference, ok bool) {
	var t [4]sqltoken.Token
	copy(t[:], tokens)
	switch {
	case previous.Is("@") && t[0].Is("@"):
		name := t[1]
		if name.Is("GLOBAL", "SESSION", "LOCAL") && t[2].Is(".") {
			name = t[3]
		}
		return Reference{What: "variable " + name.Value(), Query: "SELECT @@" + name.Value()}, isPlainName(name)
	case !isPlainName(t[0]):
	case t[1].Is("(") && !previous.Is(beforeOtherName...):
		function := strings.ToUpper(t[0].Value())
		name := function
		if t[0].Kind == sqltoken.QuotedName {
			name = flavor.Identifier(name)
		}
		// With an unknown column as an argument, the server does not initialize a loadable function.
		arguments := strings.TrimSuffix(strings.Repeat("c,", countArguments(tokens[2:])), ",")
		return Reference{What: "function " + function + "()", Query: "SELECT " + name + "(" + arguments + ")", Function: function}, true
	case t[1].Is(".") && isPlainName(t[2]) && reserved.ServerSchemas().Contains(strings.ToLower(t[0].Value())):
		name := Name{t[0].Value(), t[2].Value()}.String()
		return Reference{What: "table " + name, Query: "SELECT 1 FROM " + name}, true
	}
	return r, false
}

// countArguments reads the tokens after an opening parenthesis.
func countArguments(tokens []sqltoken.Token) int {
	count, depth := 1, 0
	for i, t := range tokens {
		switch {
		case t.Is(")") && depth == 0:
			return min(i, count)
		case t.Is(")"):
			depth--
		case t.Is("("):
			depth++
		case t.Is(",") && depth == 0:
			count++
		}
	}
	return count
}

// References returns those of the object's definition.
func (o Object) References() []Reference { return References(o.Create, sqltoken.ParseMode(o.SQLMode)) }

// LookUp resolves the references of objects. It changes the session's default database.
func LookUp(ctx context.Context, s *session.Conn, objects []Object) (Lookups, error) {
	if len(objects) == 0 {
		return nil, nil
	}
	if err := s.Exec(ctx, "USE information_schema"); err != nil { // which has no stored functions
		return nil, err
	}
	answers := Lookups{}
	for _, o := range objects {
		for _, r := range o.References() {
			if answers[r.Query] != "" {
				continue
			}
			err := PrepareOnly(ctx, s, r.Query)
			if err != nil && !session.Rejected(err) {
				return nil, fmt.Errorf("looking up %s: %w", r.What, err)
			}
			answers[r.Query] = resolutionOf(err)
		}
	}
	return answers, answers.addImpliedCollations(ctx, s, objects)
}

// LookUpFunctions resolves functions by name, whatever arguments they take. It changes the session's default database.
func LookUpFunctions(ctx context.Context, s *session.Conn, names []string) (map[string]Resolution, error) {
	if err := s.Exec(ctx, "USE information_schema"); err != nil {
		return nil, err
	}
	answers := map[string]Resolution{}
	for _, name := range names {
		err := PrepareOnly(ctx, s, "SELECT "+name+"(c)")
		if err != nil && !session.Rejected(err) {
			return nil, fmt.Errorf("looking up function %s(): %w", name, err)
		}
		if answers[name] = resolutionOf(err); answers[name] == OtherArguments {
			answers[name] = Resolved
		}
	}
	return answers, nil
}

// PrepareOnly has the server resolve a query's names without running it.
func PrepareOnly(ctx context.Context, s *session.Conn, query string) error {
	return s.Exec(ctx, "PREPARE lookup FROM "+flavor.Quote(query))
}

func resolutionOf(err error) Resolution {
	switch sqlconn.Errno(err) {
	case 0, errno.UnknownColumn:
		return Resolved
	case errno.NoSuchRoutine, errno.RoutineDenied, errno.DatabaseDenied, errno.FunctionNameCollision, errno.FunctionNotDefined,
		errno.UnknownVariable, errno.NoSuchTable, errno.UnknownTable:
		return Unresolved
	case errno.ArgumentCount:
		return OtherArguments
	default:
		return undecided
	}
}

// Had reports whether the source resolved a reference. For a backup without lookups, it assumes the functions that
// every server had until MySQL 9.6.
func (l Lookups) Had(r Reference) bool {
	if answer, asked := l[r.Query]; asked {
		return answer == Resolved
	}
	return IsClassicHash(r.Function)
}

// IsClassicHash reports whether MySQL 9.6 has moved a function to component_classic_hashing. The name is in upper case.
func IsClassicHash(function string) bool {
	return slices.Contains([]string{"MD5", "SHA", "SHA1"}, function)
}
