package cmd

import (
	"cmp"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"

	"cnmsql.co/operator/internal/tablecompare"
	"cnmsql.co/operator/plugin/view"
)

// comparisonProgress prints each step, and each tenth of the rows.
func comparisonProgress(to io.Writer) func(tablecompare.Progress) {
	var shown tablecompare.Progress
	return func(p tablecompare.Progress) {
		if p.Percent -= p.Percent % 10; p == shown {
			return
		}
		switch shown = p; p.Step {
		case tablecompare.StepListing:
			_, _ = fmt.Fprintln(to, "reading the definitions and accounts")
		case tablecompare.StepAligning:
			_, _ = fmt.Fprintln(to, "taking snapshots at one GTID set; replication is paused")
		default:
			_, _ = fmt.Fprintf(to, "reading the tables: %d%%\n", p.Percent)
		}
	}
}

// unwrapped keeps long lines, so that names and GTID sets can be copied.
func unwrapped(on view.Screen, text string) string {
	on.Width = 0
	return on.Fit(text)
}

// leftOutText has one line for each reason.
func leftOutText(findings []tablecompare.Finding) (text string) {
	names := map[string][]string{}
	for _, f := range findings {
		if f.Verdict == tablecompare.LeftOut {
			heading := fmt.Sprintf("%s left out (%s)", f.Kind, f.Detail)
			names[heading] = append(names[heading], f.Name)
		}
	}
	for _, heading := range slices.Sorted(maps.Keys(names)) {
		slices.Sort(names[heading])
		text += "  " + heading + ": " + strings.Join(slices.Compact(names[heading]), ", ") + "\n"
	}
	return text
}

// comparisonText lists what is neither equal nor left out, and ends with a summary.
func comparisonText(result tablecompare.Result, source, copied string) string {
	var text strings.Builder
	var equal, tables int
	var rows int64
	for _, t := range result.Tables {
		switch t.Outcome {
		case tablecompare.Sequence:
			fmt.Fprintf(&text, "  %s: a sequence, whose value is not compared\n", t.Name)
			continue
		case tablecompare.Equal:
			equal, rows = equal+1, rows+t.Rows
		case tablecompare.DefinitionDiffers: // has a finding
		default:
			fmt.Fprintf(&text, "✗ %s: %s\n", t.Name, tableDifference(t, source, copied))
		}
		tables++
	}
	for _, f := range result.Findings {
		switch name := strings.TrimSpace(string(f.Kind) + " " + f.Name); f.Verdict {
		case tablecompare.LeftOut:
		case tablecompare.Warning:
			fmt.Fprintf(&text, "! %s: %s\n", name, f.Detail)
		case tablecompare.Incomplete:
			fmt.Fprintf(&text, "✗ %s: not compared, because %s\n", name, f.Detail)
		default:
			fmt.Fprintf(&text, "✗ %s: %s\n", name, f.Detail)
		}
	}
	if result.Objects == nil {
		text.WriteString("! only columns and rows were compared, because the instance manager is older than the plugin\n")
	} else {
		fmt.Fprintf(&text, "  %d definitions and accounts were compared\n", *result.Objects)
	}
	if result.Verdict() == tablecompare.Same {
		text.WriteString("✓ ")
	}
	fmt.Fprintf(&text, "%d of %d tables are equal, with %d rows, at GTID set %s\n", equal, tables, rows, cmp.Or(result.Position.String(), "(empty)"))
	return text.String()
}

func tableDifference(t tablecompare.Table, source, copied string) string {
	switch t.Outcome {
	case tablecompare.RowsDiffer:
		return fmt.Sprintf("the rows differ; %s has %d, and %s %d", source, t.SourceRows, copied, t.Rows)
	case tablecompare.ColumnsDiffer:
		return fmt.Sprintf("the columns differ; %s has %s where %s has %s", source, cmp.Or(t.SourceColumn, "none"), copied, cmp.Or(t.Column, "none"))
	case tablecompare.OnlyOnSource:
		return "only on " + source
	case tablecompare.OnlyInCluster:
		return "only in " + copied
	case tablecompare.OtherEngine:
		return "not compared, because its engine is " + t.Engine + "; run ALTER TABLE ... ENGINE=InnoDB on " + source
	case tablecompare.Unread:
		return "not compared, because " + t.Reason
	default: // from a newer instance manager
		return string(t.Outcome)
	}
}
