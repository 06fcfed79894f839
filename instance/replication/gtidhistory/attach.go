package gtidhistory

import (
	"context"
	"errors"
	"time"

	"cnmsql.co/operator/internal/mysql/gtid"
)

// attachTimeout bounds the comparison before a replica connects. Commits may be waiting for that replica.
const attachTimeout = 5 * time.Second

// ErrOtherHistory is the result of BeforeAttach for a replica that must not connect.
var ErrOtherHistory = errors.New("the primary has other transactions under GTIDs of this replica; re-clone the replica with kubectl cnmsql reinit")

// BeforeAttach returns ErrOtherHistory if the primary, whose server UUID is given, has reused GTIDs of this replica. The
// replica would skip those transactions, and yet acknowledge them.
//
// A server reuses only its own GTIDs, so a replica without any of them makes no request. If the comparison fails, the
// replica may connect, and RunComparisons repeats it.
func (t *Tracker) BeforeAttach(ctx context.Context, primaryUUID string) error {
	ctx, cancel := context.WithTimeout(ctx, attachTimeout)
	defer cancel()
	own, err := t.Read(ctx)
	if err != nil || (gtid.Timeline{}).BySource(own.Executed, primaryUUID).IsEmpty() {
		return err
	}
	c := t.beginComparison()
	c.own, c.primary = own, t.o.Primary(ctx)
	if c.primary == nil || c.primary.History == 0 {
		return nil
	}
	if c.before != nil && c.inOneHistory() && !c.suspects().IsEmpty() {
		if err := t.finishComparison(ctx, c); err != nil {
			t.o.Log.Info("cannot compare transactions with the primary before connecting", "error", err.Error())
		}
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	if !t.record.Cleared && t.record.History == -c.primary.History {
		return ErrOtherHistory
	}
	return nil
}
