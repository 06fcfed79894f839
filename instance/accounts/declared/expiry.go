package declared

import (
	"context"
	"errors"
	"strconv"
	"sync"
	"time"

	"cnmsql.co/operator/instance/accounts/plan"
	"cnmsql.co/operator/internal/clock"
	"cnmsql.co/operator/internal/mysql/grantsql"
)

const (
	// tick is how often Run checks the role and the clock. That needs no query.
	tick = time.Second
	// rescanAfter bounds the time between two reads of the deadlines, retryAfter that after an error.
	rescanAfter = 5 * time.Minute
	retryAfter  = 5 * time.Second
)

// Run discards old passwords at their deadlines whenever the instance is the writable primary, until ctx ends. It
// also adapts grants to partial_revokes, and in any role ends the sessions of removed accounts.
func (a *Applier) Run(ctx context.Context) error {
	var following sync.WaitGroup
	defer following.Wait()
	following.Go(func() { a.endRemovedSessions(ctx) })
	if a.d.PartialRevokes {
		following.Go(func() { a.followPartialRevokes(ctx) })
	}
	var due time.Time
	var scanned int64
	for clock.Tick(ctx, tick) {
		generation, primary := a.o.Primary()
		if !primary {
			due = time.Time{}
			continue
		}
		// Another instance may have been the primary, and set a deadline, between two ticks.
		if !a.written.Swap(false) && generation == scanned && time.Now().Before(due) {
			continue
		}
		scanned = generation
		var err error
		if due, err = a.discardExpired(ctx); err != nil {
			due = time.Now().Add(retryAfter)
			if !errors.Is(err, ErrBusy) {
				a.o.Log.Error(err, "discarding old passwords")
			}
		}
	}
	return nil
}

// discardExpired returns when it is due again.
func (a *Applier) discardExpired(ctx context.Context) (time.Time, error) {
	due := time.Now().Add(rescanAfter)
	if missing, err := a.marksMissing(ctx); err != nil || missing {
		return due, err
	}
	rows, err := a.rows(ctx, "the deadlines of old passwords", a.d.ReadDeadlines)
	for _, row := range rows {
		seconds, _ := strconv.ParseInt(row[2], 10, 64)
		if deadline := time.Unix(seconds, 0); deadline.After(time.Now()) {
			if deadline.Before(due) {
				due = deadline
			}
			continue
		}
		n := grantsql.Name{User: row[0], Host: row[1]}
		err = errors.Join(err, a.change(ctx, n, "", func(have plan.Have) []plan.Step {
			// Another rotation may have moved the deadline since it was listed.
			if have.Mark.DiscardAt == 0 || have.Mark.DiscardAt > time.Now().Unix() {
				return nil
			}
			return plan.Discard(a.d, n, have)
		}))
	}
	return due, err
}
