package view

import (
	"fmt"
	"slices"
	"strings"
	"text/tabwriter"
	"unicode/utf8"
)

// table is rows under a header. On a narrow screen it drops columns, because wrapped rows are unreadable.
type table struct {
	indent string
	head   []string
	rows   [][]string
	// spare are the optional columns, in the order in which they are dropped.
	spare []string
	// omit are the columns that do not apply, and are left out without a note.
	omit []string
	// prose is the minimum width of the last column if its text may be wrapped; 0 for its full width.
	prose int
}

func (t *table) row(cells ...string) { t.rows = append(t.rows, cells) }

// write appends the table to a text, and notes the dropped columns.
func (t *table) write(b *strings.Builder, width int) {
	var without []string
	for _, column := range t.spare {
		if width <= 0 || t.width(without) <= width {
			break
		}
		if !slices.Contains(t.omit, column) {
			without = append(without, column)
		}
	}
	w := tabwriter.NewWriter(b, 0, 0, 2, ' ', 0)
	for _, row := range append([][]string{t.head}, t.rows...) {
		var cells []string
		for n, cell := range row {
			if !slices.Contains(without, t.head[n]) && !slices.Contains(t.omit, t.head[n]) {
				cells = append(cells, cell)
			}
		}
		_, _ = fmt.Fprintf(w, "%s%s\n", t.indent, strings.Join(cells, "\t"))
	}
	_ = w.Flush()
	if len(without) > 0 {
		fmt.Fprintf(b, "%s(hidden columns: %s)\n", t.indent, strings.Join(without, ", "))
	}
}

// width is the table's width on the screen without the given columns.
func (t *table) width(without []string) int {
	sum := len(t.indent) - 2 // no gap follows the last column
	for n, name := range t.head {
		if slices.Contains(without, name) || slices.Contains(t.omit, name) {
			continue
		}
		widest := utf8.RuneCountInString(name)
		for _, row := range t.rows {
			widest = max(widest, utf8.RuneCountInString(row[n]))
		}
		if n == len(t.head)-1 && t.prose > 0 {
			widest = min(widest, t.prose)
		}
		sum += widest + 2
	}
	return sum
}
