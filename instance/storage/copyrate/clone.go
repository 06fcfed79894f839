package copyrate

import (
	"context"
	"database/sql"
	"math"
	"strconv"

	"cnmsql.co/operator/internal/mysql/flavor"
)

// bandwidth is the recipient's limit, in MiB per second. A running clone follows a change.
const bandwidth = "clone_max_data_bandwidth"

// LimitClone limits the CLONE that is about to run on recipient, until stop is called. It does nothing if the user has
// set a limit.
func (d Donor) LimitClone(ctx context.Context, recipient *sql.DB) (stop func()) {
	bounded, cancel := context.WithTimeout(ctx, queryTimeout)
	defer cancel()
	var configured int
	if err := recipient.QueryRowContext(bounded, "SELECT @@global."+bandwidth).Scan(&configured); err == nil && configured > 0 {
		return func() {}
	}
	c := &clone{Donor: d, recipient: recipient}
	end := d.start(ctx, c)
	return func() {
		end()
		c.limit(ctx, 0) // The next attempt would take it for the user's.
	}
}

// clone is the throttle of MySQL.
type clone struct {
	Donor
	recipient *sql.DB
	current   int
}

func (c *clone) progress(ctx context.Context) (copied, total int64) {
	// The table still describes the previous attempt until this one has connected.
	const running = " AND EXISTS (SELECT 1 FROM performance_schema.clone_status WHERE STATE = 'In Progress')"
	var stages int
	if c.recipient.QueryRowContext(ctx, c.Dialect.Clone.Progress+running).Scan(&stages, &total, &copied) != nil {
		return 0, 0
	}
	return copied, total
}

// delaysDDL is true during the page copy. An index build writes no redo log, so InnoDB makes it wait for that stage.
// The donor also archives its redo log until then.
func (c *clone) delaysDDL(ctx context.Context) bool {
	var stages int
	return c.recipient.QueryRowContext(ctx, c.Dialect.Clone.CopyingPages).Scan(&stages) == nil && stages > 0
}

func (c *clone) limit(ctx context.Context, rate float64) {
	want := int(math.Round(rate / mib))
	if want == c.current {
		return
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), queryTimeout)
	defer cancel()
	if _, err := c.recipient.ExecContext(ctx, flavor.SetGlobal(bandwidth, strconv.Itoa(want))); err != nil {
		c.Log.V(1).Info("cannot set the rate of the clone", "cause", err.Error())
		return
	}
	c.current = want
}
