package top

import (
	"cmp"
	"fmt"
	"math"
	"strings"
)

// chart draws a history in a number of columns, the newest value last.
type chart struct {
	width int
	ascii bool
}

// minScale is the least value of a full bar, so that an idle server's noise stays flat.
const minScale = 10.0

func (c chart) draw(history []Figures, value func(Figures) *float64) string {
	if c.width <= 0 {
		return ""
	}
	bars := []rune("▁▂▃▄▅▆▇")
	if c.ascii {
		bars = []rune("_.-=*#")
	}
	history = history[max(0, len(history)-c.width):]
	scale := minScale
	for _, f := range history {
		if v := value(f); v != nil {
			scale = max(scale, *v)
		}
	}
	line := []rune(pad("", c.width+1))
	for n, f := range history {
		if v := value(f); v != nil {
			line[len(line)-len(history)+n] = bars[int(math.Round(max(0, *v)/scale*float64(len(bars)-1)))]
		}
	}
	return string(line)
}

func (f Figures) commits() *float64 { return f.CommitsPerSecond }
func (f Figures) lag() *float64     { return cmp.Or(f.LagSeconds, f.Backlog) }

func (f Figures) lagText() string {
	if f.LagSeconds == nil && f.Backlog != nil {
		return count(*f.Backlog) + "tx"
	}
	return optional(f.LagSeconds, duration)
}

func (f Figures) connections() *float64 {
	if f.Connections == 0 {
		return nil
	}
	return new(float64(f.Connections))
}

// instanceTable returns a header and a line for each instance.
func (r Report) instanceTable(c chart) []string {
	rows := [][]string{{"INSTANCE", "ROLE", "COMMITS/S", "LAG", "CONNECTIONS", "RUN"}}
	widest := 0
	for _, i := range r.Instances {
		widest = max(widest, len(fmt.Sprint(i.Connections, i.MaxConnections)))
	}
	for _, i := range r.Instances {
		used, running := unknown, unknown
		if i.Connections > 0 {
			used, running = fmt.Sprintf("%d/%d", i.Connections, i.MaxConnections), count(float64(i.Running))
		}
		rows = append(rows, []string{
			i.Name, i.Role,
			pad(optional(i.CommitsPerSecond, count), 4) + c.draw(i.history, Figures.commits),
			pad(i.lagText(), 6) + c.draw(i.history, Figures.lag),
			pad(used, widest) + c.draw(i.history, Figures.connections), running,
		})
	}
	return align(rows)
}

// warnings are the problems, and then the notes.
func (r Report) warnings() (lines []string) {
	for _, i := range r.Instances {
		if i.Problem != nil {
			lines = append(lines, escaped("! "+i.Name+": "+strings.TrimPrefix(i.Problem.Message, i.Name+" ")))
		}
	}
	for _, note := range r.Notes {
		lines = append(lines, escaped("Note: "+note))
	}
	return lines
}

func (r Report) title() string { return escaped(r.Namespace + "/" + r.Cluster + "  " + r.Phase) }
