package mysql

import (
	"context"
	"errors"
	"fmt"
	"time"

	"cnmsql.co/operator/internal/protocol"
)

// ErrCommitsBlocked means that Demote killed the server because of DemoteOptions.KillIfBlocked.
var ErrCommitsBlocked = errors.New("client commits are blocked on semi-sync acknowledgements")

// killIfBlocked returns nil once no client's commit waits for an acknowledgement. It kills the server if they wait for
// protocol.StalledAfter and none completes. A heartbeat write does not count: no compared GTID set includes it.
func (c *readOnlySwitch) killIfBlocked(ctx context.Context) error {
	var since time.Time
	var done uint64
	for !c.finished() {
		m, err := c.s.Read(ctx)
		if err != nil {
			return err
		}
		switch s := m.SemiSync; {
		case s.Waiting == 0 || m.Committing.IsEmpty():
			return nil
		case since.IsZero() || s.Done != done:
			since, done = time.Now(), s.Done
		case time.Since(since) >= protocol.StalledAfter:
			c.s.o.Log.Info("killing mysqld so that a rewind can roll back the commits that no replica has acknowledged", "gtids", m.Committing.String())
			c.s.o.Kill()
			return fmt.Errorf("killed mysqld: %w", ErrCommitsBlocked)
		}
		if err := c.pause(ctx); err != nil {
			return fmt.Errorf("waiting for commits to be acknowledged: %w", err)
		}
	}
	return nil
}
