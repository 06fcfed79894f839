package replication

import (
	"context"
	"errors"
	"fmt"

	"cnmsql.co/operator/instance/manager/subsystem"
	"cnmsql.co/operator/instance/replication/watchdog"
)

// BeforeExec renews the primary lease, which gives the successor the whole self-fencing timeout to start.
func (s *Subsystem) BeforeExec(ctx context.Context) error {
	if s.Async == nil {
		return nil
	}
	if err := s.Async.Holder.RenewNow(ctx); err != nil {
		return fmt.Errorf("renewing the primary lease: %w", err)
	}
	return nil
}

func (a *Async) save(e *subsystem.Exec) error {
	var ok bool
	if e.State.Lease, ok = a.Holder.Handover(); !ok {
		return errors.New("the primary lease is in doubt")
	}
	e.State.Reasserts = a.Reasserts()
	if a.Watchdog == nil {
		return nil
	}
	w, ok := a.Watchdog.Handover()
	if !ok {
		return watchdog.ErrUnwatched
	}
	e.State.Watchdog = &w
	return nil
}

func (a *Async) resume(from *subsystem.State) error {
	a.relayLog.Resume()
	a.cancels.Resume()
	a.Holder.Resume(from.Lease)
	a.Resume(from.Reasserts)
	return nil
}
