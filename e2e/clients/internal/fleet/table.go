package fleet

import (
	"fmt"
	"slices"
	"strings"
	"time"
)

// Table collects the downtimes of several runs.
type Table struct {
	// Limit is how long each run watched at least. A client that had not resumed by its end is shown as over it.
	Limit time.Duration

	rows []*row
}

type row struct {
	program, driver string
	downtimes       map[Settings][]Downtime
}

// Add records one run.
func (t *Table) Add(f Fleet, fault time.Time) {
	for _, c := range f {
		n := slices.IndexFunc(t.rows, func(r *row) bool { return r.program == c.Program })
		if n < 0 {
			n = len(t.rows)
			t.rows = append(t.rows, &row{program: c.Program, driver: c.Driver(), downtimes: map[Settings][]Downtime{}})
		}
		r := t.rows[n]
		r.downtimes[c.Settings] = append(r.downtimes[c.Settings], c.Downtime(fault))
	}
}

// Markdown renders the table with one figure for each run.
func (t *Table) Markdown() string {
	lines := []string{"| client | with these settings | with the defaults |", "| --- | --- | --- |"}
	for _, r := range t.rows {
		lines = append(lines, fmt.Sprintf("| %s | %s | %s |", r.driver, t.cell(r.downtimes[Tuned]), t.cell(r.downtimes[Defaults])))
	}
	return strings.Join(lines, "\n") + "\n"
}

func (t *Table) cell(runs []Downtime) string {
	over := fmt.Sprintf("over %g s", t.Limit.Seconds())
	if !slices.ContainsFunc(runs, func(d Downtime) bool { return d.Resumed }) {
		return over
	}
	figures := make([]string, len(runs))
	for n, d := range runs {
		figures[n] = over
		if d.Resumed {
			figures[n] = fmt.Sprintf("%.1f s", d.Gap.Seconds())
		}
	}
	return strings.Join(figures, ", ")
}
