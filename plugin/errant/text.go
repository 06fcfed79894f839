package errant

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"cnmsql.co/operator/internal/protocol"
	"cnmsql.co/operator/plugin/view"
)

// The characters that the text shows of a value and of a statement.
const maxValue, maxStatement = 100, 2000

// Text formats the report. It wraps no line, because that would change values.
func (r Report) Text(view.Screen) string {
	if len(r.Instances) == 0 {
		return fmt.Sprintf("the operator has found no errant transactions in %s\n", r.Cluster)
	}
	var parts []string
	for _, i := range r.Instances {
		parts = append(parts, i.text(r.Cluster))
	}
	return strings.Join(parts, "\n")
}

func (i Instance) text(cluster string) string {
	if i.GTIDSet == "" {
		return fmt.Sprintf("the operator has found no errant transactions on %s\n", i.Name)
	}
	var b strings.Builder
	fmt.Fprintf(&b, "Errant transactions on %s: %d (%s)\n\n", i.Name, i.Count, i.GTIDSet)
	for _, t := range i.Transactions {
		fmt.Fprintf(&b, "%s  %s\n", t.Commit.Format(time.RFC3339), t.GTID)
		for _, c := range t.Changes {
			fmt.Fprintf(&b, "  %s\n", c.text())
		}
		if t.Omitted > 0 {
			fmt.Fprintf(&b, "  (%d more changes: raise --limit)\n", t.Omitted)
		} else if len(t.Changes) == 0 && !i.Truncated && i.Error == "" {
			b.WriteString("  (an empty transaction)\n")
		}
		b.WriteString("\n")
	}
	if i.Omitted > 0 {
		fmt.Fprintf(&b, "%d more not shown: raise --limit.\n", i.Omitted)
	}
	if i.Purged != "" {
		fmt.Fprintf(&b, "Purged from the binary logs, so their content is unknown: %s\n", i.Purged)
	}
	if i.NotFound > 0 {
		fmt.Fprintf(&b, "%d not found in the newest 2 GiB of binary logs: older, purged, or received but never applied.\n", i.NotFound)
	}
	if i.Truncated {
		fmt.Fprintf(&b, "Only the first %s were read. For the rest, copy the binary logs (docs/topics/fencing-and-reinit.md).\n", view.Bytes(protocol.MaxErrantLogBytes))
	}
	if i.Error == "" {
		fmt.Fprintf(&b, "Repeat on the primary what you need, then discard them: kubectl cnmsql reinit %s %s\n", cluster, i.Name)
	}
	return b.String()
}

func (c Change) text() string {
	table, statement := c.Database+"."+c.Table, strings.ReplaceAll(shorten(c.Statement, maxStatement), "\n", "\n    ")
	switch c.Kind {
	case Insert:
		return fmt.Sprintf("INSERT INTO %s SET %s", table, join(c.After, ", "))
	case Update:
		changed := slices.DeleteFunc(slices.Clone(c.After), func(v Column) bool { return slices.Contains(c.Before, v) })
		return fmt.Sprintf("UPDATE %s SET %s WHERE %s", table, join(changed, ", "), join(c.Before, " AND "))
	case Delete:
		return fmt.Sprintf("DELETE FROM %s WHERE %s", table, join(c.Before, " AND "))
	case Undecoded:
		return fmt.Sprintf("(changes to %s that the plugin cannot decode)", table)
	case Annotation:
		return "-- " + statement
	case Statement:
		if c.Database != "" {
			statement += "  -- in " + c.Database
		}
	}
	return statement
}

func join(columns []Column, separator string) string {
	parts := make([]string, len(columns))
	for n, c := range columns {
		parts[n] = c.Name + "=" + shorten(c.Value, maxValue)
	}
	return strings.Join(parts, separator)
}

func shorten(text string, limit int) string {
	if short := fmt.Sprintf("%.*s", limit, text); short != text {
		return short + "... (cut; see -o json)"
	}
	return text
}
