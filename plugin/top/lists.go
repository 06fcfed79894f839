package top

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/charmbracelet/x/ansi"

	"cnmsql.co/operator/internal/mysql/activity"
)

// list is a table of locks, sessions or statements over all instances. Its text is not escaped yet.
type list struct {
	title string
	head  []string
	items []item
	// hint follows the table.
	hint string
}

type item struct {
	cells   []string
	details []string
	weight  float64
}

func (l list) sorted() list {
	slices.SortStableFunc(l.items, func(a, b item) int { return cmp.Compare(b.weight, a.weight) })
	return l
}

// lines returns the header and a range of the items.
func (l list) lines(from, to int) []string {
	rows := [][]string{l.head}
	for _, i := range l.items[from:to] {
		rows = append(rows, i.cells)
	}
	return align(rows)
}

// lists takes the kubectl flags that a suggested command needs to reach the same Kubernetes cluster.
func (r Report) lists(flags string) []list {
	lists := []list{r.locks(flags), r.sessions(flags), r.statements()}
	read := slices.DeleteFunc(slices.Clone(r.Instances), func(i Instance) bool { return !i.SessionsRead })
	for n := range lists {
		switch l := &lists[n]; {
		case len(l.items) > 0:
		case len(read) == 0:
			l.title += ": unknown"
		case len(read) < len(r.Instances):
			l.title += ": none on the instances that answered"
		default:
			l.title += ": none"
		}
	}
	return lists
}

// number is an instance's short name, which the plugin's commands accept.
func (r Report) number(i Instance) string { return strings.TrimPrefix(i.Name, r.Cluster+"-") }

func (r Report) killCommand(flags string, i Instance, id int64) string {
	return fmt.Sprintf("kubectl cnmsql mysql %s %s %s -- -e '%s'", strings.TrimSpace(flags+" -n "+r.Namespace), r.Cluster, r.number(i), r.flavor.KillSoftly(id))
}

func (r Report) sessions(flags string) list {
	l := list{title: "Longest sessions", head: []string{"ON", "ID", "USER", "TIME", "TRX", "STATEMENT"}}
	for _, i := range r.Instances {
		for _, s := range i.Sessions {
			if s.Kind == activity.Applier && s.Transaction != nil && s.Transaction.Seconds <= 1 {
				continue // it only seems old, because its time includes the lag
			}
			open := unknown
			if s.Transaction != nil {
				open = age(s.Transaction.Seconds)
			}
			l.items = append(l.items, item{
				cells:   []string{r.number(i), strconv.FormatInt(s.ID, 10), user(s), age(s.Seconds), open, doing(s)},
				details: r.sessionDetails(flags, i, s), weight: float64(s.Age()),
			})
		}
	}
	return l.sorted()
}

func user(s activity.Session) string {
	if s.Kind == activity.Applier {
		return "(applier)"
	}
	return ansi.Truncate(escaped(s.User), 14, "~")
}

func doing(s activity.Session) string {
	if !s.Idle {
		return compact(cmp.Or(s.Statement, s.State))
	}
	text := "idle"
	if s.Transaction != nil {
		text = "idle in transaction"
	}
	if s.Statement != "" {
		text += " after " + compact(s.Statement)
	}
	return text
}

func (r Report) sessionDetails(flags string, i Instance, s activity.Session) []string {
	state := cmp.Or(s.State, "running")
	if s.Idle {
		state = "idle"
	}
	lines := []string{
		fmt.Sprintf("Session %d on %s: %s@%s, database %s", s.ID, i.Name, s.User, s.Host, cmp.Or(s.Database, unknown)),
		fmt.Sprintf("State: %s (%s)", state, age(s.Seconds)),
	}
	if t := s.Transaction; t != nil {
		lines = append(lines, fmt.Sprintf("Transaction: open for %s; rows locked: %d, modified: %d", age(t.Seconds), t.RowsLocked, t.RowsModified))
	}
	switch {
	case s.Committing:
		lines = append(lines, "", commitAdvice)
	case s.Kind == activity.Client:
		lines = append(lines, "", "To disconnect it and roll back its transaction:", r.killCommand(flags, i, s.ID))
	case s.Kind == activity.Applier:
		lines = append(lines, "", "This is a replication applier: do not kill it.")
	case s.Kind == activity.Operator:
		lines = append(lines, "", "This session is the operator's, for example a backup's.")
	}
	return append(lines, "", doing(s))
}

func (r Report) statements() list {
	l := list{title: "Heaviest statements", head: []string{"ON", "LOAD", "CALLS/S", "MEAN", "ROWS", "STATEMENT"}}
	for _, i := range r.Instances {
		for _, s := range i.Statements {
			figures := []string{fmt.Sprintf("%.2f", s.Load), count(s.CallsPerSecond), duration(s.MeanSeconds), count(s.MeanRowsExamined)}
			if s.Sampled {
				figures = []string{"~" + figures[0], unknown, unknown, unknown}
				l.title = "Heaviest statements, ~ sampled from running sessions"
			}
			l.items = append(l.items, item{
				cells:   slices.Concat([]string{r.number(i)}, figures, []string{strings.ReplaceAll(s.Text, "`", "")}),
				details: []string{fmt.Sprintf("Statement on %s, database %s", i.Name, cmp.Or(s.Database, unknown)), "", s.Text}, weight: s.Load,
			})
		}
	}
	return l.sorted()
}
