package cmd

import (
	"errors"
	"fmt"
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

// suggestRestore returns comments with the commands that repair what a transaction did to the Cluster.
func suggestRestore(c *api.Cluster, match protocol.Match, flags string) (comments []string) {
	if match.Rows.Total() > 0 && flags == "" {
		comments = []string{
			"To undo this transaction, and keep all later writes:",
			fmt.Sprintf("kubectl cnmsql undo %s --namespace %s --gtid %s --wait", c.Name, c.Namespace, match.GTID),
		}
	}
	return append(comments,
		fmt.Sprintf("To load tables from before this transaction into %s (without --into, a dropped table returns to its place):", c.Name),
		protocol.RestoreCommand(c.Namespace, c.Name, flags, match.Tables, match.GTID))
}
