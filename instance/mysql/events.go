package mysql

import (
	"cmp"
	"context"
	"database/sql"
	"database/sql/driver"
	"encoding/json"
	"errors"
	"fmt"
	"slices"

	"cnmsql.co/operator/instance/flavor"
)

// event is a scheduled event, by its schema and its name.
type event [2]string

// eventRecord is the row by which a new primary knows which scheduled events are disabled.
type eventRecord struct {
	exists bool
	// here tells that it was written by this server as the primary.
	here     bool
	disabled []event
}

// KeepEvents makes the scheduled events run that ran on the former primary, and records which are disabled here, for the next
// one. It is for a writable primary, now and then: where nothing is to be done, it reads a few rows and writes nothing.
//
// A replica has every event disabled that it was sent, whether a person had disabled it or not. Which were, only the record tells:
// without one nothing is enabled, and the log says so. It does not have what was disabled after the last call.
//
// An event that is enabled keeps all else but ORIGINATOR and LAST_ALTERED, and DATABASE_COLLATION where the database has another one
// by now. Each takes a transaction. Like a stamp, that is not begun where it would wait for replicas that are not there, and ends
// when the server is closed for writes.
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

// events reads how many scheduled events there are, which of them are disabled, and which of those are so because they came from
// a source.
func (k eventStore) events(ctx context.Context) (all int, disabled, replicated []event, err error) {
	ctx, cancel := context.WithTimeout(ctx, k.s.o.Timeout)
	defer cancel()
	rows, err := k.s.reader.QueryContext(ctx, k.s.d.Events.List)
	if err != nil {
		return 0, nil, nil, err
	}
	defer rows.Close()
	disabled = []event{} // not null in the record
	for ; rows.Next(); all++ {
		var e event
		var status string
		if err := rows.Scan(&e[0], &e[1], &status); err != nil {
			return 0, nil, nil, err
		}
		if !flavor.EventEnabled(status) {
			disabled = append(disabled, e)
		}
		if flavor.EventReplicated(status) {
			replicated = append(replicated, e)
		}
	}
	return all, disabled, replicated, rows.Err()
}

func (k eventStore) eventRecord(ctx context.Context) (eventRecord, error) {
	ctx, cancel := context.WithTimeout(ctx, k.s.o.Timeout)
	defer cancel()
	var r eventRecord
	var text string
	// A query for a table that is not there would count as an error of the server, each time.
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

// write lends a session for a transaction that may wait for acknowledgements, and that a step-down ends. Nobody else gets that
// session.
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
	defer func() { _ = conn.Raw(func(any) error { return driver.ErrBadConn }) }()
	// Enabling semi-sync may have to wait for this transaction, so it must not wait long for locks.
	if err := run(ctx, conn, s.d.Sessions.BriefLocks); err != nil {
		return err
	}
	return do(conn)
}

// enableEvents enables one after the other. One that the server does not know, although it has told of it, does not keep the
// others from running.
func (k eventStore) enableEvents(ctx context.Context, events []event) error {
	var unknown error
	for _, e := range events {
		err := k.s.write(ctx, func(conn *sql.Conn) error { return k.enableEvent(ctx, conn, e) })
		if err == nil {
			continue
		}
		err = fmt.Errorf("enabling the scheduled event %s.%s: %w", e[0], e[1], err)
		if number(err) != flavor.ErrnoUnknownEvent {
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

// recordEvents replaces the record, and makes its table when it is missing.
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
		if n := number(err); n == flavor.ErrnoUnknownDatabase || n == flavor.ErrnoNoSuchTable {
			err = run(ctx, conn, k.s.d.Heartbeat.CreateDatabase, k.s.d.Events.CreateTable, record)
		}
		return err
	})
}
