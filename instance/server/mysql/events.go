package mysql

import (
	"cmp"
	"context"
	"database/sql"
	"errors"
	"fmt"
	"slices"

	"cnmsql.co/operator/instance/server/eventstate"
	"cnmsql.co/operator/internal/mysql/errno"
	"cnmsql.co/operator/internal/mysql/sqlconn"
)

// KeepEvents enables the scheduled events that ran on the former primary, and records the disabled ones for the next
// primary. Call it periodically on a writable primary. With nothing to do, it reads a few rows and writes nothing.
//
// A replica disables every replicated event, whether or not the user had disabled it, so only the record distinguishes
// the two. An event that the record leaves in doubt stays disabled; see HeldEvents.
//
// Enabling an event changes only ORIGINATOR, LAST_ALTERED and, if the database's collation has changed,
// DATABASE_COLLATION. Each event takes one transaction. Like a heartbeat write, it does not start while too few
// semi-sync replicas are connected, and a step-down kills it.
func (s *Server) KeepEvents(ctx context.Context) error {
	store := eventStore{s}
	events, own, err := store.events(ctx)
	if err != nil {
		return err
	}
	last, here, err := store.eventRecord(ctx)
	if err != nil {
		return fmt.Errorf("reading which scheduled events were disabled: %w", err)
	}
	if len(events) == 0 && last == nil {
		s.heldEvents.Store(new(""))
		return nil
	}
	if here && own.String() == last.String() {
		return store.reviewHeld(ctx, events)
	}
	return store.settle(ctx, events, func(e eventstate.Event) eventstate.Action {
		if here {
			return eventstate.Maintain(e, *last)
		}
		return eventstate.Succeed(e, last, own)
	})
}

// eventStore reads and changes the scheduled events and their record.
type eventStore struct{ s *Server }

// events returns the scheduled events, and the record that describes them.
func (k eventStore) events(ctx context.Context) (events []eventstate.Event, own eventstate.Record, err error) {
	ctx, cancel := context.WithTimeout(ctx, k.s.o.Timeout)
	defer cancel()
	err = sqlconn.Each(ctx, k.s.reader, eventstate.List, func(rows *sql.Rows) error {
		e, err := eventstate.Scan(rows.Scan)
		events = append(events, e)
		return err
	})
	var id, scheduler string
	if err == nil {
		err = k.s.reader.QueryRowContext(ctx, eventstate.ReadScheduler).Scan(&id, &scheduler)
	}
	if err != nil {
		return nil, own, fmt.Errorf("reading the scheduled events: %w", err)
	}
	// Where the manager switches the scheduler, its state is not the user's choice.
	return events, eventstate.RecordOf(events, id, scheduler != "ON" && k.s.d.Events.StartScheduler == ""), nil
}

// eventRecord returns the stored record, or nil, and whether this server wrote it.
func (k eventStore) eventRecord(ctx context.Context) (_ *eventstate.Record, here bool, _ error) {
	ctx, cancel := context.WithTimeout(ctx, k.s.o.Timeout)
	defer cancel()
	var exists bool
	var text string
	// Each query on a missing table would increase the server's error counters.
	if err := k.s.reader.QueryRowContext(ctx, k.s.d.Events.FindRecord).Scan(&exists); err != nil || !exists {
		return nil, false, err
	}
	switch err := k.s.reader.QueryRowContext(ctx, k.s.d.Events.ReadRecord).Scan(&here, &text); {
	case errors.Is(err, sql.ErrNoRows):
		return nil, false, nil
	case err != nil:
		return nil, false, err
	}
	r, err := eventstate.ParseRecord(text)
	return &r, here, err
}

// write lends do a session for a transaction that may wait for acknowledgements. A step-down kills the session, and it
// is never reused.
func (s *Server) write(ctx context.Context, do func(conn *sql.Conn) error) error {
	leave, err := s.acknowledgeable(ctx)
	if err != nil {
		return err
	}
	defer leave()
	conn, _, end, err := s.heartbeat.begin(ctx)
	if err != nil {
		return err
	}
	defer end()
	defer sqlconn.Discard(conn)
	// Enabling semi-sync may have to wait for this transaction, so it must not wait long for locks.
	if err := run(ctx, conn, s.d.Sessions.BriefLocks); err != nil {
		return err
	}
	return do(conn)
}

// settle carries out a decision for each event, and records the result. If the server listed an event but does not find
// it, the others are still handled.
func (k eventStore) settle(ctx context.Context, events []eventstate.Event, decide func(eventstate.Event) eventstate.Action) error {
	var unknown error
	for _, e := range events {
		err := k.act(ctx, e, decide(e))
		if err == nil {
			continue
		}
		err = fmt.Errorf("changing the scheduled event %s: %w", e, err)
		if sqlconn.Errno(err) != errno.UnknownEvent {
			return err
		}
		unknown = err
	}
	if unknown != nil {
		return unknown
	}
	after, own, err := k.events(ctx)
	if err != nil {
		return err
	}
	// Maintain must still see a one-time event that has finished meanwhile.
	for _, e := range events {
		if e.Enabled() && decide(e) == eventstate.Leave && slices.Contains(own.Disabled, e.Name) {
			return fmt.Errorf("the scheduled event %s has changed meanwhile", e)
		}
	}
	if err := k.recordEvents(ctx, own); err != nil {
		return fmt.Errorf("recording which scheduled events are disabled: %w", err)
	}
	return k.reviewHeld(ctx, after)
}

func (k eventStore) act(ctx context.Context, e eventstate.Event, action eventstate.Action) error {
	switch action {
	case eventstate.Enable:
		k.s.o.Log.Info("enabling a scheduled event of the former primary", "event", e.String())
		return k.s.write(ctx, func(conn *sql.Conn) error { return k.enableEvent(ctx, conn, e) })
	case eventstate.Disable:
		return k.s.write(ctx, func(conn *sql.Conn) error { return k.alter(ctx, conn, e, "DISABLE") })
	case eventstate.Hold:
		return k.hold(ctx, e)
	case eventstate.Leave:
	}
	return nil
}

// enableEvent does nothing to an event that was dropped or altered meanwhile.
func (k eventStore) enableEvent(ctx context.Context, conn *sql.Conn, e eventstate.Event) error {
	err := conn.QueryRowContext(ctx, k.s.d.Events.Read(e.Name[0], e.Name[1])).Scan(&e.Definer, &e.Client, &e.Collation)
	if errors.Is(err, sql.ErrNoRows) {
		return nil
	}
	if err != nil {
		return err
	}
	return k.alter(ctx, conn, e, "ENABLE")
}

func (k eventStore) alter(ctx context.Context, conn *sql.Conn, e eventstate.Event, status string) error {
	var statement string
	if err := conn.QueryRowContext(ctx, e.Alter(k.s.d, status)).Scan(&statement); err != nil {
		return err
	}
	return run(ctx, conn, e.Session(k.s.d), statement)
}

// recordEvents replaces the record, and creates its table if that is missing.
func (k eventStore) recordEvents(ctx context.Context, r eventstate.Record) error {
	return k.s.write(ctx, func(conn *sql.Conn) error {
		var uuid string
		if err := conn.QueryRowContext(ctx, cmp.Or(k.s.d.Events.Identity, k.s.d.Facts.ServerUUID)).Scan(&uuid); err != nil {
			return err
		}
		record := k.s.d.Events.WriteRecord(uuid, r.String())
		err := run(ctx, conn, record)
		if n := sqlconn.Errno(err); n == errno.UnknownDatabase || n == errno.NoSuchTable {
			err = run(ctx, conn, k.s.d.Heartbeat.CreateDatabase, k.s.d.Events.CreateTable, record)
		}
		return err
	})
}
