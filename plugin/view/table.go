package view

import (
	"fmt"
	"slices"
	"strings"
	"text/tabwriter"
	"unicode/utf8"
)

// table is rows under a head. Where a screen is too narrow for them columns are left out, since rows that are broken cannot be read.
type table struct {
	indent string
	head   []string
	rows   [][]string
	// spare are the columns that one can do without, the first to go first.
	spare []string
	// omit are the columns that do not apply, and are left out without a note.
	omit []string
	// prose is how much room the last column needs at least, if it is text that may be broken; 0 for all of it.
	prose int
}

func (t *table) row(cells ...string) { t.rows = append(t.rows, cells) }

// write adds it to a text, and says what there was no room for.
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

// width is how many columns of the screen it takes without some of its own.
func (t *table) width(without []string) int {
	sum := len(t.indent) - 2 // none follows the last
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
