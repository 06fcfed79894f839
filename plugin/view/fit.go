package view

import (
	"strings"
	"unicode/utf8"
)

// fit wraps lines that exceed the terminal's width between words, and indents the rest to the line's last column. A
// line without a break point stays unchanged. A width of 0 is unlimited.
func fit(text string, width int) string {
	if width <= 0 {
		return text
	}
	var b strings.Builder
	for line := range strings.Lines(text) {
		body, ending := strings.TrimSuffix(line, "\n"), ""
		if body != line {
			ending = "\n"
		}
		b.WriteString(fitLine(body, width) + ending)
	}
	return b.String()
}

func fitLine(line string, width int) string {
	if utf8.RuneCountInString(line) <= width {
		return line
	}
	hang := strings.Repeat(" ", lastColumn(line, max(width/2, width-28)))
	var out []string
	for utf8.RuneCountInString(line) > width {
		at := breakAt(line, width, len(out) > 0, hang)
		if at < 0 {
			break
		}
		out = append(out, strings.TrimRight(line[:at], " "))
		line = hang + strings.TrimLeft(line[at:], " ")
	}
	return strings.Join(append(out, line), "\n")
}

// breakAt is the last space within the width, after the indent of a continued line; -1 for none.
func breakAt(line string, width int, continued bool, hang string) int {
	least := utf8.RuneCountInString(hang)
	if !continued {
		least = max(least, utf8.RuneCountInString(line)-utf8.RuneCountInString(strings.TrimLeft(line, " ")))
	}
	at, runes := -1, 0
	for i, r := range line {
		if r == ' ' && runes > least && runes <= width {
			at = i
		}
		runes++
	}
	return at
}

// lastColumn is where the last of several columns begins, which are two spaces apart, if that is within the limit.
func lastColumn(line string, limit int) int {
	column, spaces, runes := 0, 0, 0
	for _, r := range line {
		if r != ' ' && (spaces >= 2 || runes == spaces) && runes <= limit {
			column = runes
		}
		if spaces++; r != ' ' {
			spaces = 0
		}
		runes++
	}
	return column
}
