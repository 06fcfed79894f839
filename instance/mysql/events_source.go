package mysql

import (
	"context"
	"fmt"
	"slices"
)

// InheritEvents is KeepEvents for the first writable primary after a promotion from a server that keeps no record. It
// enables the replicated events that are among enabled, given by schema and name, and records the others as disabled.
func InheritEvents(ctx context.Context, s *Server, enabled [][2]string) error {
	store := eventStore{s}
	all, disabled, replicated, err := store.events(ctx)
	if err != nil {
		return fmt.Errorf("reading the scheduled events: %w", err)
	}
	if all == 0 {
		return nil
	}
	pending := slices.DeleteFunc(replicated, func(e event) bool { return !slices.Contains(enabled, [2]string(e)) })
	if err := store.enableEvents(ctx, pending); err != nil {
		return err
	}
	disabled = slices.DeleteFunc(disabled, func(e event) bool { return slices.Contains(pending, e) })
	if err := store.recordEvents(ctx, disabled); err != nil {
		return fmt.Errorf("recording which scheduled events are disabled: %w", err)
	}
	s.o.Log.Info("took over the source's scheduled events", "enabled", all-len(disabled), "disabled", disabled)
	return nil
}

// EventsUnrecorded reports whether replication has disabled events, and no record shows which of them should run.
func EventsUnrecorded(ctx context.Context, s *Server) (bool, error) {
	store := eventStore{s}
	_, _, replicated, err := store.events(ctx)
	if err != nil || len(replicated) == 0 {
		return false, err
	}
	record, err := store.eventRecord(ctx)
	return !record.exists, err
}
