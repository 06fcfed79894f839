package activity

import (
	"time"

	"cnmsql.co/operator/internal/text/redact"
)

type digestKey struct{ digest, database string }

// finished returns the growth of the digests since they were last read, and the time between the reads.
func (r *Reader) finished(got *results, now time.Time) (grown []Digest, period time.Duration) {
	if len(got.failed) > 0 {
		return nil, 0 // with a partial baseline, old totals would count as growth
	}
	baseline := r.totalsAt.IsZero()
	for _, row := range got.rows["digest"] {
		key := digestKey{row.text(0), row.text(1)}
		before, total := r.totals[key], Digest{Calls: row.number(3), Microseconds: row.number(4), RowsExamined: row.number(5)}
		r.totals[key] = total
		if total.Calls < before.Calls { // the table was truncated
			before = Digest{}
		}
		if !baseline && total.Calls > before.Calls {
			grown = append(grown, Digest{
				Database: key.database, Text: redact.Passwords(row.text(2)), Calls: total.Calls - before.Calls,
				// The server's sum of picoseconds wraps after 213 days.
				Microseconds: max(0, total.Microseconds-before.Microseconds), RowsExamined: max(0, total.RowsExamined-before.RowsExamined),
			})
		}
	}
	if !baseline {
		period = now.Sub(r.totalsAt)
	}
	r.totalsAt = now
	return grown, period
}
