package mysql

import (
	"context"
	"slices"

	"cnmsql.co/operator/instance/server/eventstate"
)

// InheritEvents is KeepEvents for the first writable primary after a promotion from a server that keeps no record. It
// enables the replicated events that are among running, given by schema and name, and records the others as disabled.
// It holds the dormant ones: enabled events that the source's scheduler did not run.
func InheritEvents(ctx context.Context, s *Server, running, dormant [][2]string) error {
	store := eventStore{s}
	events, _, err := store.events(ctx)
	if err != nil || len(events) == 0 {
		return err
	}
	return store.settle(ctx, events, func(e eventstate.Event) eventstate.Action { return eventstate.Inherit(e, running, dormant) })
}

// EventsUnrecorded reports whether replication has disabled events, and no record shows which of them should run.
func EventsUnrecorded(ctx context.Context, s *Server) (bool, error) {
	store := eventStore{s}
	events, _, err := store.events(ctx)
	if err != nil || !slices.ContainsFunc(events, eventstate.Event.Replicated) {
		return false, err
	}
	record, _, err := store.eventRecord(ctx)
	return record == nil, err
}
