package cmd

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/mysql/sqltoken"
	"cnmsql.co/operator/internal/protocol"
)

// cutNamePart reads a name in backquotes, or one without a backquote, dot or comma, and the separator after it.
func cutNamePart(text string) (part, separator, rest string, ok bool) {
	const space = " \t\n\f\r"
	text = strings.TrimLeft(text, space)
	if t := (sqltoken.Mode{}).First(text); t.Kind == sqltoken.QuotedName && !t.Unclosed {
		part, rest = t.Value(), strings.TrimLeft(text[t.End():], space)
	} else {
		end := strings.IndexAny(text+",", "`.,")
		part, rest = strings.TrimRight(text[:end], space), text[end:]
	}
	if rest == "" {
		return part, "", "", true
	}
	return part, rest[:1], rest[1:], rest[0] == '.' || rest[0] == ','
}

// parseNames splits the values of a flag into names of the given number of parts.
func parseNames(values []string, parts int) (names [][]string, err error) {
	for _, rest := range values {
		var name []string
		for separator := ","; separator != ""; {
			part, next, after, ok := cutNamePart(rest)
			if !ok {
				return nil, errors.New("a backquote is misplaced: put the whole name in backquotes, and double a backquote in it")
			}
			name, separator, rest = append(name, part), next, after
			switch {
			case part == "":
				return nil, errors.New("a name is empty")
			case separator == ".":
			case len(name) != parts:
				return nil, fmt.Errorf("write %s, and put a name with a dot or a comma in backquotes", [...]string{1: "DATABASE", 2: "DATABASE.TABLE"}[parts])
			default:
				names, name = append(names, name), nil
			}
		}
	}
	return names, nil
}

// plainTable needs no quoting, for a shell or for parseNames. A * stands for a whole database.
var plainTable = regexp.MustCompile(`^[\w-]+\.([\w-]+|\*)$`)

// suggestRestore returns comments with the command that brings the tables of a transaction back into the Cluster.
func suggestRestore(c *api.Cluster, match protocol.Match, flags string) []string {
	selection, into := suggestSelection(match.Tables)
	return []string{
		fmt.Sprintf("To load tables from before this transaction into %s (without --into, a dropped table returns to its place):", c.Name),
		fmt.Sprintf("kubectl cnmsql restore %s --namespace %s%s %s --target-before-gtid %s --into %s --wait",
			c.Name, c.Namespace, flags, selection, match.GTID, into),
	}
}

// suggestSelection returns the flag that selects what a transaction changed, and a database for the copy.
func suggestSelection(tables []string) (selection, into string) {
	if len(tables) == 0 || slices.ContainsFunc(tables, func(name string) bool { return !plainTable.MatchString(name) }) {
		return "--tables DATABASE.TABLE", "restored"
	}
	database, _, _ := strings.Cut(tables[0], ".")
	into = fmt.Sprintf("%.55s_restored", database)
	switch {
	case !slices.ContainsFunc(tables, func(name string) bool { return strings.HasSuffix(name, ".*") }):
		return "--tables " + strings.Join(tables, ","), into
	case len(tables) == 1:
		return "--databases " + database, into
	}
	return "--tables DATABASE.TABLE", "restored"
}
