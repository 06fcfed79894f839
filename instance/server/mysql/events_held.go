package mysql

import (
	"context"
	"database/sql"
	"fmt"
	"slices"

	"cnmsql.co/operator/instance/server/eventstate"
	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/mysql/sqlconn"
	"cnmsql.co/operator/internal/text/shortlist"
)

// HeldEvents returns protocol.Report.HeldEvents as of the last KeepEvents.
func HeldEvents(s *Server) *string { return s.heldEvents.Load() }

// heldRow is a row of flavor.HeldEvents.
type heldRow struct {
	id   int
	name eventstate.Name
}

func (k eventStore) held(ctx context.Context) (list []heldRow, exists bool, err error) {
	ctx, cancel := context.WithTimeout(ctx, k.s.o.Timeout)
	defer cancel()
	if err := k.s.reader.QueryRowContext(ctx, eventstate.FindHeld).Scan(&exists); err != nil || !exists {
		return nil, false, err
	}
	err = sqlconn.Each(ctx, k.s.reader, eventstate.ListHeld, func(rows *sql.Rows) error {
		var r heldRow
		err := rows.Scan(&r.id, &r.name[0], &r.name[1])
		list = append(list, r)
		return err
	})
	return list, true, err
}

// hold lists an event as held, and disables it wherever it may be enabled. It can be repeated.
func (k eventStore) hold(ctx context.Context, e eventstate.Event) error {
	list, exists, err := k.held(ctx)
	if err != nil {
		return err
	}
	var statements []string
	if !exists {
		statements = []string{k.s.d.Heartbeat.CreateDatabase, flavor.CreateHeldEvents}
	}
	id := 0
	for _, r := range list {
		if id = r.id; r.name == e.Name {
			statements = append(statements, eventstate.DeleteHeld(r.id))
		}
	}
	k.s.o.Log.Info("holding a scheduled event; see the table "+flavor.HeldEvents, "event", e.String())
	return k.s.write(ctx, func(conn *sql.Conn) error {
		if err := run(ctx, conn, append(statements, e.InsertHeld(k.s.d, id+1))...); err != nil {
			return err
		}
		return k.alter(ctx, conn, e, "DISABLE")
	})
}

// reviewHeld removes the rows of events that the user has enabled or dropped, and publishes the others.
func (k eventStore) reviewHeld(ctx context.Context, events []eventstate.Event) error {
	list, _, err := k.held(ctx)
	if err != nil {
		return fmt.Errorf("reading the held events: %w", err)
	}
	var names []string
	for _, r := range list {
		// A one-time event is disabled again as soon as it has run.
		waits := func(e eventstate.Event) bool { return e.Name == r.name && !e.Enabled() && (!e.Spent || !e.Ran) }
		if n := slices.IndexFunc(events, waits); n >= 0 {
			names = append(names, events[n].String())
		} else if err := k.s.write(ctx, func(conn *sql.Conn) error { return run(ctx, conn, eventstate.DeleteHeld(r.id)) }); err != nil {
			return fmt.Errorf("removing a resumed event from %s: %w", flavor.HeldEvents, err)
		}
	}
	k.s.heldEvents.Store(new(shortlist.Of(names)))
	return nil
}
