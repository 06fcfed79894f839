package catchup

import (
	"fmt"
	"math"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/plan"
	"cnmsql.co/operator/controllers/topology/snapshot"
)

// The record is refreshed after FirstUpdate. The interval then grows with the wait, up to LongestUpdate, because each
// refresh is a status write.
const (
	FirstUpdate   = 3 * time.Second
	LongestUpdate = 30 * time.Second
)

// shortestWindow is the least time between two counts that gives a usable rate.
const shortestWindow = 900 * time.Millisecond

// untilUpdate is the time until a record is due for a refresh.
func untilUpdate(view *plan.View, c *api.CatchUpStatus) time.Duration {
	interval := min(max(c.UpdatedAt.Sub(c.Since.Time), FirstUpdate), LongestUpdate)
	return interval - view.Snapshot.Now.Sub(c.UpdatedAt.Time)
}

// track starts the record for a running instance, or refreshes it if that is due. cause is empty during a promotion.
func track(p *plan.Plan, cause api.TransitionCause, i *snapshot.Instance) {
	last := p.Status.CatchUp
	switch {
	case !last.Awaits(cause, i.Name):
		p.Status.CatchUp = measure(p.View, cause, i)
	case untilUpdate(p.View, last) <= 0:
		p.Status.CatchUp = measure(p.View, cause, i)
		addRates(p.Status.CatchUp, last)
	}
	if c := p.Status.CatchUp; continues(last, cause, i.Name) {
		c.Since, c.Checkpoint, c.Interruptions, c.InterruptedAt = last.Since, last.Checkpoint, last.Interruptions, last.InterruptedAt
	}
	p.CatchUpTracked = true
	p.Recheck(untilUpdate(p.View, p.Status.CatchUp))
}

func measure(view *plan.View, cause api.TransitionCause, i *snapshot.Instance) *api.CatchUpStatus {
	c := &api.CatchUpStatus{
		Instance: i.Name, Cause: cause, Since: view.Now(), UpdatedAt: view.Now(),
		Transactions: unapplied(i), Applied: *executed(view, i),
	}
	if r := i.Report.MySQL.Replication; r != nil && r.SecondsBehind != nil {
		c.SecondsBehind = new(*r.SecondsBehind)
	}
	if cause != "" {
		c.Transactions += unreceived(view, i)
		c.Committed = executed(view, view.Primary())
	}
	return c
}

// addRates continues the last record in c.
func addRates(c, last *api.CatchUpStatus) {
	applies, known := rate(&last.Applied, &c.Applied)
	if !known {
		return
	}
	c.ApplyRate = roundUp(applies)
	commits, known := rate(last.Committed, c.Committed)
	if known {
		c.CommitRate = roundUp(commits)
	}
	if gain := applies - commits; gain > 0 && (known || c.Cause == "") {
		c.SecondsLeft = roundUp(float64(c.Transactions) / gain)
	}
}

func roundUp(x float64) *int64 { return new(int64(math.Ceil(min(x, math.MaxInt32)))) }

// executed counts an instance's executed transactions; nil if its server was not read.
func executed(view *plan.View, i *snapshot.Instance) *api.TransactionCount {
	if !i.Running() {
		return nil
	}
	at := i.Report.ReadAt
	if at.IsZero() {
		at = view.Snapshot.Now.Add(-i.Age)
	}
	return &api.TransactionCount{Count: signed(i.Report.MySQL.Executed.Count()), At: metav1.NewMicroTime(at)}
}

// rate is the transactions per second between two counts of one server. Either may be nil.
func rate(from, to *api.TransactionCount) (perSecond float64, known bool) {
	if from == nil || to == nil || to.Count < from.Count {
		return 0, false
	}
	window := to.At.Sub(from.At.Time)
	if window < shortestWindow {
		return 0, false
	}
	return float64(to.Count-from.Count) / window.Seconds(), true
}

// Describe formats a record for the user. It uses nothing else, so the text changes only when the record does.
func Describe(c *api.CatchUpStatus) string {
	text := fmt.Sprintf("%s has %d transactions left to apply", c.Instance, c.Transactions)
	if c.Transactions == 1 {
		text = c.Instance + " has 1 transaction left to apply"
	}
	if c.SecondsBehind != nil {
		text += fmt.Sprintf(" and is %d s behind", *c.SecondsBehind)
	}
	if c.ApplyRate == nil {
		return text
	}
	switch {
	case *c.ApplyRate == 0 && c.Transactions > 0:
		return text + "; it has finished none since the last check, so it is in a long transaction or waits for a lock"
	case *c.ApplyRate == 0:
		return text
	case *c.ApplyRate == 1:
		text += "; it applies up to 1 per second" // the rate is rounded up
	default:
		text += fmt.Sprintf("; it applies %d per second", *c.ApplyRate)
	}
	if c.CommitRate != nil {
		text += fmt.Sprintf(" and the primary commits %d", *c.CommitRate)
	}
	switch {
	case c.SecondsLeft != nil:
		text += fmt.Sprintf(", so it needs about %s", time.Duration(*c.SecondsLeft)*time.Second)
	case c.Transactions == 0:
	case c.CommitRate != nil:
		text += ", so the gap is not closing: reduce the write load, or give it more CPU or applier workers"
	}
	return text
}
