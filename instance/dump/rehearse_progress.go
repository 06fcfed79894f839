package dump

import (
	"time"

	"cnmsql.co/operator/internal/rehearsal"
)

// startStep reports that a step of a rehearsal begins. It returns the function to call for each of its items. report may be nil.
func startStep(report func(rehearsal.Progress), step string, total int) (advance func()) {
	if report == nil {
		return func() {}
	}
	p, began := rehearsal.Progress{Step: step, Total: total}, time.Now()
	report(p)
	return func() {
		p.Done, p.Elapsed = min(p.Done+1, total), time.Since(began)
		report(p)
	}
}
