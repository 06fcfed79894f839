package top

import (
	"cmp"
	"regexp"
	"slices"
	"strings"
	"time"

	"cnmsql.co/operator/internal/mysql/activity"
	"cnmsql.co/operator/internal/mysql/sqltoken"
)

const (
	windowLength  = time.Minute
	maxStatements = 50
)

// Statement sums the recent statements that differ only in their values.
type Statement struct {
	Database string `json:"database,omitempty"`
	Text     string `json:"text"`
	// Load is the mean number of sessions that ran it.
	Load float64 `json:"load"`
	// Sampled is true if Load is estimated from the running sessions. The other figures are then unknown.
	Sampled          bool    `json:"sampled,omitempty"`
	CallsPerSecond   float64 `json:"callsPerSecond,omitempty"`
	MeanSeconds      float64 `json:"meanSeconds,omitempty"`
	MeanRowsExamined float64 `json:"meanRowsExamined,omitempty"`
}

type statementKey struct{ database, text string }

// window has the last minute's statements.
type window struct {
	steps    []step
	heaviest []Statement
}

type step struct {
	at       time.Time
	period   time.Duration
	finished []activity.Digest
	running  []statementKey
}

// with adds a sample. The empty sample of a failure clears the window.
func (w window) with(s activity.Sample) window {
	next := step{at: s.Counters.At, period: s.Period, finished: s.Finished}
	for _, session := range s.Sessions {
		if !session.Idle && session.Statement != "" && session.Kind != activity.Applier {
			next.running = append(next.running, statementKey{session.Database, withoutValues(session.Statement)})
		}
	}
	w.steps = append(slices.DeleteFunc(w.steps, func(old step) bool { return next.at.Sub(old.at).Abs() >= windowLength }), next)
	all, named := w.measured()
	if estimated := w.sampled(); !named && estimated != nil {
		all = estimated
	}
	slices.SortFunc(all, func(a, b Statement) int {
		return cmp.Or(cmp.Compare(b.Load, a.Load), cmp.Compare(a.Text, b.Text), cmp.Compare(a.Database, b.Database))
	})
	w.heaviest = all[:min(len(all), maxStatements)]
	return w
}

// measured returns the statements by digest, and whether most of the time belongs to statements that have one.
func (w window) measured() (all []Statement, named bool) {
	sums, seconds := map[statementKey]activity.Digest{}, 0.0
	var total, unnamed int64
	for _, step := range w.steps {
		seconds += step.period.Seconds()
		for _, d := range step.finished {
			if total += d.Microseconds; d.Text == "" {
				unnamed += d.Microseconds
			}
			key := statementKey{d.Database, cmp.Or(d.Text, "(no digest: prepared, or the table is full)")}
			sum := sums[key]
			sums[key] = activity.Digest{Calls: sum.Calls + d.Calls, Microseconds: sum.Microseconds + d.Microseconds, RowsExamined: sum.RowsExamined + d.RowsExamined}
		}
	}
	if seconds <= 0 {
		return nil, false
	}
	for key, sum := range sums {
		calls, spent := float64(sum.Calls), float64(sum.Microseconds)/1e6
		all = append(all, Statement{
			Database: key.database, Text: key.text, Load: min(spent/seconds, calls), // a call may have begun before the window
			CallsPerSecond: calls / seconds, MeanSeconds: spent / calls, MeanRowsExamined: float64(sum.RowsExamined) / calls,
		})
	}
	return all, 2*unnamed < total
}

func (w window) sampled() (all []Statement) {
	seen := map[statementKey]float64{}
	for _, step := range w.steps {
		for _, key := range step.running {
			seen[key]++
		}
	}
	for key, times := range seen {
		all = append(all, Statement{Database: key.database, Text: key.text, Load: times / float64(len(w.steps)), Sampled: true})
	}
	return all
}

var valueList = regexp.MustCompile(`\?(?: ?[,.] ?\?|\) ?, ?\(\?)+`)

// withoutValues replaces each value or list of values with a question mark, and drops comments.
func withoutValues(statement string) string {
	var b strings.Builder
	for t := range (sqltoken.Mode{}).Tokens(statement) {
		switch {
		case t.Kind == sqltoken.String, t.Kind == sqltoken.Word && '0' <= t.Text[0] && t.Text[0] <= '9':
			b.WriteByte('?')
		case t.Kind.IsComment():
			b.WriteByte(' ')
		default:
			b.WriteString(t.Text)
		}
	}
	return valueList.ReplaceAllString(strings.Join(strings.Fields(b.String()), " "), "?")
}
