package provision

import (
	"time"

	"cnmsql.co/operator/internal/protocol"
)

// estimate extrapolates the duration of a clone from its percentage.
type estimate struct {
	// The clone was at first percent at began. Waiting for the donor comes before that.
	began          time.Time
	first, percent int32
	secondsLeft    int64
}

// update returns the seconds left, or 0 if they are unknown. The result changes only with the percentage.
func (e *estimate) update(p protocol.Provision, now time.Time) int64 {
	switch {
	case p.Step != protocol.StepCloning || p.Percent == 0:
		*e = estimate{}
	case e.first == 0:
		*e = estimate{began: now, first: p.Percent, percent: p.Percent}
	case p.Percent != e.percent && p.Percent > e.first:
		e.percent = p.Percent
		e.secondsLeft = int64(now.Sub(e.began).Seconds() * float64(100-p.Percent) / float64(p.Percent-e.first))
	}
	return e.secondsLeft
}
