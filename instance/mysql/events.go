package mysql

import (
	"cmp"
	"context"
	"database/sql"
	"encoding/json"
	"errors"
	"fmt"
	"slices"

	"cnmsql.co/operator/instance/flavor"
	"cnmsql.co/operator/internal/sqlconn"
)

// event identifies a scheduled event by schema and name.
type event [2]string

// eventRecord is the row from which a new primary learns which scheduled events were disabled.
type eventRecord struct {
	exists bool
	// here is true if this server wrote the record as the primary.
	here     bool
	disabled []event
}

// KeepEvents enables the scheduled events that ran on the former primary, and records the disabled ones for the next
// primary. Call it periodically on a writable primary. With nothing to do, it reads a few rows and writes nothing.
//
// A replica disables every replicated event, whether or not the user had disabled it, so only the record distinguishes
// the two. Without a record, KeepEvents enables nothing and logs that. The record misses events that were disabled
// after the last call.
//
// Enabling an event changes only ORIGINATOR, LAST_ALTERED and, if the database's collation has changed,
// DATABASE_COLLATION. Each event takes one transaction. Like a heartbeat write, it does not start while too few
// semi-sync replicas are connected, and a step-down kills it.
func (s *Server) KeepEvents(ctx context.Context) error {
	store := eventStore{s}
	all, disabled, replicated, err := store.events(ctx)
	if err != nil {
		return fmt.Errorf("reading the scheduled events: %w", err)
	}
	last, err := store.eventRecord(ctx)
	if err != nil {
		return fmt.Errorf("reading which scheduled events were disabled: %w", err)
	}
	if all == 0 && !last.exists || last.here && slices.Equal(disabled, last.disabled) {
		return nil
	}
	pending := slices.DeleteFunc(replicated, func(e event) bool { return last.here || slices.Contains(last.disabled, e) })
	if len(pending) > 0 && last.exists {
		if err := store.enableEvents(ctx, pending); err != nil {
			return err
		}
		s.o.Log.Info("enabled the scheduled events of the former primary", "events", len(pending))
		disabled = slices.DeleteFunc(disabled, func(e event) bool { return slices.Contains(pending, e) })
	}
	if err := store.recordEvents(ctx, disabled); err != nil {
		return fmt.Errorf("recording which scheduled events are disabled: %w", err)
	}
	if len(pending) > 0 && !last.exists {
		s.o.Log.Info("scheduled events stay disabled because there is no record of which ran on the former primary; "+
			"enable them with ALTER EVENT ... ENABLE", "events", pending)
	}
	return nil
}

// eventStore reads and changes the scheduled events and their record.
type eventStore struct{ s *Server }

// events returns the number of scheduled events, the disabled ones, and those that are disabled because they were
// replicated.
func (k eventStore) events(ctx context.Context) (all int, disabled, replicated []event, err error) {
	ctx, cancel := context.WithTimeout(ctx, k.s.o.Timeout)
	defer cancel()
	disabled = []event{} // encodes as [] in the record, not as null
	err = sqlconn.Each(ctx, k.s.reader, k.s.d.Events.List, func(rows *sql.Rows) error {
		var e event
		var status string
		if err := rows.Scan(&e[0], &e[1], &status); err != nil {
			return err
		}
		all++
		if !flavor.EventEnabled(status) {
			disabled = append(disabled, e)
		}
		if flavor.EventReplicated(status) {
			replicated = append(replicated, e)
		}
		return nil
	})
	return all, disabled, replicated, err
}

func (k eventStore) eventRecord(ctx context.Context) (eventRecord, error) {
	ctx, cancel := context.WithTimeout(ctx, k.s.o.Timeout)
	defer cancel()
	var r eventRecord
	var text string
	// Each query on a missing table would increase the server's error counters.
	if err := k.s.reader.QueryRowContext(ctx, k.s.d.Events.FindRecord).Scan(&r.exists); err != nil || !r.exists {
		return r, err
	}
	switch err := k.s.reader.QueryRowContext(ctx, k.s.d.Events.ReadRecord).Scan(&r.here, &text); {
	case errors.Is(err, sql.ErrNoRows):
		return eventRecord{}, nil
	case err != nil:
		return r, err
	}
	return r, json.Unmarshal([]byte(text), &r.disabled)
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

// enableEvents enables the events one by one. If the server listed an event but does not find it, the others are still
// enabled.
func (k eventStore) enableEvents(ctx context.Context, events []event) error {
	var unknown error
	for _, e := range events {
		err := k.s.write(ctx, func(conn *sql.Conn) error { return k.enableEvent(ctx, conn, e) })
		if err == nil {
			continue
		}
		err = fmt.Errorf("enabling the scheduled event %s.%s: %w", e[0], e[1], err)
		if sqlconn.Errno(err) != flavor.ErrnoUnknownEvent {
			return err
		}
		unknown = err
	}
	return unknown
}

// enableEvent does nothing to an event that was dropped or altered meanwhile.
func (k eventStore) enableEvent(ctx context.Context, conn *sql.Conn, e event) error {
	var definer, client, collation, statement string
	err := conn.QueryRowContext(ctx, k.s.d.Events.Read(e[0], e[1])).Scan(&definer, &client, &collation)
	if errors.Is(err, sql.ErrNoRows) {
		return nil
	}
	if err != nil {
		return err
	}
	if err := conn.QueryRowContext(ctx, k.s.d.Events.InCharacterSet(k.s.d.Events.Enable(e[0], e[1], definer), client)).Scan(&statement); err != nil {
		return err
	}
	return run(ctx, conn, k.s.d.Events.Session(client, collation), statement)
}

// recordEvents replaces the record, and creates its table if that is missing.
func (k eventStore) recordEvents(ctx context.Context, disabled []event) error {
	text, err := json.Marshal(disabled)
	if err != nil {
		return err
	}
	return k.s.write(ctx, func(conn *sql.Conn) error {
		var uuid string
		if err := conn.QueryRowContext(ctx, cmp.Or(k.s.d.Events.Identity, k.s.d.Facts.ServerUUID)).Scan(&uuid); err != nil {
			return err
		}
		record := k.s.d.Events.WriteRecord(uuid, string(text))
		err := run(ctx, conn, record)
		if n := sqlconn.Errno(err); n == flavor.ErrnoUnknownDatabase || n == flavor.ErrnoNoSuchTable {
			err = run(ctx, conn, k.s.d.Heartbeat.CreateDatabase, k.s.d.Events.CreateTable, record)
		}
		return err
	})
}
