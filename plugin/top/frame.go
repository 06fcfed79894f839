package top

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/charmbracelet/x/ansi"
)

// style is the parameter of an SGR sequence. The basic colours follow the terminal's theme.
type style string

const (
	plain    style = ""
	bold     style = "1"
	faint    style = "2"
	selected style = "7"
	warning  style = "33"
	heading  style = "1;36"
)

// printedItems is the length of each list in Text.
const printedItems = 15

// line is escaped text.
type line struct {
	text  string
	style style
}

// layout is a frame without its last line.
type layout struct {
	lines      []line
	selectable []item
}

func (l *layout) add(s style, texts ...string) {
	for _, text := range texts {
		l.lines = append(l.lines, line{text, s})
	}
}

// Frame draws the live view in exactly Height lines of at most Width columns.
func (s Screen) Frame(r Report) string {
	if s.Width <= 0 || s.Height <= 0 {
		return ""
	}
	l, keys := layout{}, "q quit  p pause  tab page  i instance  up/down select  enter details"
	if s.details == nil {
		l = s.layout(r)
	}
	for _, text := range s.details {
		l.add(plain, s.wrap(escaped(text))...)
		keys = "q quit  any other key returns"
	}
	lines := make([]line, s.Height)
	copy(lines, l.lines)
	lines[s.Height-1] = line{keys, faint}
	out := make([]string, len(lines))
	for n, l := range lines {
		if out[n] = s.cut(l.text); s.Color && l.style != plain {
			out[n] = "\x1b[" + string(l.style) + "m" + pad(out[n], s.Width) + "\x1b[m"
		}
	}
	return strings.Join(out, "\n")
}

// Text formats a report for printing once. Warnings and commands are never cut.
func (s Screen) Text(r Report) string {
	lines := slices.Concat([]string{r.title()}, r.instanceTable(chart{}), r.warnings())
	for _, l := range r.lists(s.Flags) {
		shown := min(len(l.items), printedItems)
		lines = append(lines, "", l.caption(0, shown))
		if shown > 0 {
			for _, text := range l.lines(0, shown) {
				lines = append(lines, s.cut("  "+text))
			}
		}
		if l.hint != "" {
			lines = append(lines, "  "+escaped(l.hint))
		}
	}
	return strings.Join(lines, "\n") + "\n"
}

func (l list) caption(from, to int) string {
	if to-from == len(l.items) {
		return l.title
	}
	return fmt.Sprintf("%s (%d-%d of %d)", l.title, from+1, to, len(l.items))
}

func (s Screen) cut(text string) string {
	tail := "…"
	if s.ASCII {
		text, tail = strings.Replace(text, "└", "`", 1), "~"
	}
	if s.Width <= 0 {
		return text
	}
	return ansi.Truncate(text, s.Width, tail)
}

func (s Screen) wrap(text string) []string {
	return strings.Split(ansi.Wrap(text, s.Width, ""), "\n")
}

func (s Screen) layout(r Report) (out layout) {
	r = *cmp.Or(s.paused, &r)
	title := r.title()
	if s.paused != nil {
		title += "  PAUSED"
	}
	listed := r
	if n := slices.IndexFunc(r.Instances, func(i Instance) bool { return i.Name == s.only }); n >= 0 {
		listed.Instances, title = r.Instances[n:n+1], title+"  only "+escaped(s.only)
	}
	tabs := slices.Clone(pages)
	tabs[s.page] = "[" + tabs[s.page] + "]"
	menu := "  " + strings.Join(tabs, " ")
	out.add(bold, pad(title, s.Width-len(menu))+menu)
	table := r.instanceTable(s.chart(r))
	out.add(faint, table[0])
	out.add(plain, table[1:]...)
	for _, text := range r.warnings() {
		wrapped := s.wrap(text)
		out.add(warning, wrapped[:min(len(wrapped), 2)]...)
	}
	lists := listed.lists(s.Flags)
	if s.page > 0 {
		lists = lists[s.page-1 : s.page]
	}
	s.addLists(&out, lists)
	return out
}

// chart divides the free columns among the three histories. One more column is kept for RUN.
func (s Screen) chart(r Report) chart {
	free := s.Width - 1 - len(r.instanceTable(chart{width: historyLength})[0]) + 3*historyLength
	return chart{width: min(historyLength, free/3), ascii: s.ASCII}
}

// addLists fills the rest of the screen. A list scrolls only on its own page.
func (s Screen) addLists(out *layout, lists []list) {
	shares := s.share(lists, s.Height-1-len(out.lines))
	for n, l := range lists {
		out.selectable = append(out.selectable, l.items[:shares[n]]...)
	}
	from := 0
	if s.page > 0 {
		out.selectable = lists[0].items
		from = max(0, min(s.cursor+1, len(out.selectable))-shares[0])
	}
	cursor, at := min(s.cursor, len(out.selectable)-1), from
	for n, l := range lists {
		out.add(heading, l.caption(from, from+shares[n]))
		if shares[n] == 0 {
			continue
		}
		rows := l.lines(from, from+shares[n])
		out.add(faint, "  "+rows[0])
		for _, text := range rows[1:] {
			if at == cursor {
				out.add(selected, "> "+text)
			} else {
				out.add(plain, "  "+text)
			}
			at++
		}
		out.add(warning, s.hint(l)...)
	}
}

// hint is wrapped, because a cut command would name another session.
func (s Screen) hint(l list) []string {
	if l.hint == "" {
		return nil
	}
	return s.wrap("  " + escaped(l.hint))
}

// share returns how many items of each list fit in some lines: at least one, and then in turns. The first list gets two
// in each turn.
func (s Screen) share(lists []list, free int) []int {
	shares, turns := make([]int, len(lists)), []int{0}
	for n, l := range lists {
		shares[n], turns = min(1, len(l.items)), append(turns, n)
		free -= 1 + 2*shares[n] + len(s.hint(l))
	}
	for range free {
		for _, n := range turns {
			if free > 0 && shares[n] < len(lists[n].items) {
				shares[n]++
				free--
			}
		}
	}
	return shares
}
