package top

import (
	"fmt"
	"math"
	"strings"

	"github.com/charmbracelet/x/ansi"

	"cnmsql.co/operator/internal/text/termtext"
)

const unknown = "-"

var oneLine = strings.NewReplacer("\n", " ", "\t", " ")

// escaped returns a text as one line that a terminal does not interpret.
func escaped(text string) string { return termtext.Escape(oneLine.Replace(text)) }

// compact reduces white space to single spaces.
func compact(text string) string { return strings.Join(strings.Fields(text), " ") }

// align escapes the cells and pads all but the last of each row.
func align(rows [][]string) []string {
	widths := make([]int, len(rows[0]))
	for _, row := range rows {
		for n, cell := range row[:len(row)-1] {
			widths[n] = max(widths[n], ansi.StringWidth(escaped(cell)))
		}
	}
	lines := make([]string, len(rows))
	for at, row := range rows {
		var b strings.Builder
		for n, cell := range row {
			b.WriteString(pad(escaped(cell), widths[n]) + "  ")
		}
		lines[at] = strings.TrimRight(b.String(), " ")
	}
	return lines
}

func pad(text string, width int) string {
	return text + strings.Repeat(" ", max(0, width-ansi.StringWidth(text)))
}

func count(n float64) string {
	switch {
	case n >= 1e6:
		return fmt.Sprintf("%.1fM", n/1e6)
	case n >= 1e4:
		return fmt.Sprintf("%.0fk", n/1e3)
	case n >= 10 || n == math.Trunc(n):
		return fmt.Sprintf("%.0f", n)
	}
	return fmt.Sprintf("%.1f", n)
}

func age(seconds int64) string {
	switch {
	case seconds >= 3600:
		return fmt.Sprintf("%dh%02dm", seconds/3600, seconds/60%60)
	case seconds >= 60:
		return fmt.Sprintf("%dm%02ds", seconds/60, seconds%60)
	}
	return fmt.Sprintf("%ds", seconds)
}

func duration(seconds float64) string {
	switch {
	case seconds >= 10 || seconds == 0:
		return age(int64(seconds))
	case seconds >= 0.1:
		return fmt.Sprintf("%.1fs", seconds)
	}
	return count(seconds*1000) + "ms"
}

func optional(value *float64, format func(float64) string) string {
	if value == nil {
		return unknown
	}
	return format(*value)
}
