package provision

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"slices"

	"cnmsql.co/operator/instance/backup/scratch"
	"cnmsql.co/operator/instance/server/eventstate"
	"cnmsql.co/operator/internal/mysql/errno"
	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/mysql/sqlconn"
	"cnmsql.co/operator/internal/protocol"
	"cnmsql.co/operator/internal/text/shortlist"
)

// Why events are held, as the start of a warning.
const (
	heldForUndo   = "Recovery disabled scheduled events, because one may repeat what you are undoing"
	heldAsDormant = "Scheduled events were disabled, because the source's event scheduler was off"
)

// reviewEvents keeps the events of recovered data from running where that could do harm, and returns a warning.
func (m *provisioner) reviewEvents(ctx context.Context, s *scratch.Server, target protocol.Target) (warning string, err error) {
	d := m.p.Dialect.OrDefault()
	switch {
	case m.p.Recovery.seeds():
		return "", m.markEventsReplicated(ctx, s)
	case target.Kind != protocol.TargetLatest:
		return holdEvents(ctx, s, d, heldForUndo)
	}
	if _, record, err := readEvents(ctx, s, d); err != nil || !record.SchedulerOff {
		return "", err
	}
	return holdEvents(ctx, s, d, heldAsDormant)
}

// markEventsReplicated gives the events of a physical seed the status that replication would have given them. They would
// otherwise start with the promotion, before the primary has decided which may run.
func (m *provisioner) markEventsReplicated(ctx context.Context, s *scratch.Server) error {
	d := m.p.Dialect.OrDefault()
	events, _, err := readEvents(ctx, s, d)
	if err != nil {
		return err
	}
	for _, e := range events {
		if !e.Enabled() {
			continue
		}
		err := alterEvent(ctx, s, d, e, "DISABLE ON REPLICA")
		if sqlconn.HasErrno(err, errno.Syntax) {
			err = alterEvent(ctx, s, d, e, "DISABLE ON SLAVE")
		}
		if err != nil {
			// As in a read-only database. That is no reason to lose the seed.
			m.p.Log.Error(err, "a scheduled event stays enabled, and starts with the promotion", "event", e.String())
		}
	}
	return nil
}

// holdEvents disables the scheduled events that would run on the primary, and returns a warning if there are any. The
// status is part of the data, so it also holds on replicas, and after a restart or a failover.
func holdEvents(ctx context.Context, s *scratch.Server, d *flavor.Dialect, why string) (warning string, err error) {
	events, record, err := readEvents(ctx, s, d)
	events = slices.DeleteFunc(events, func(e eventstate.Event) bool { return !record.Active(e) })
	if err != nil || len(events) == 0 {
		return "", err
	}
	if err := s.Exec(ctx, flavor.CreateHeartbeatDatabase, flavor.DropHeldEvents, flavor.CreateHeldEvents); err != nil {
		return "", err
	}
	for i, e := range events {
		if err := errors.Join(alterEvent(ctx, s, d, e, "DISABLE"), s.Exec(ctx, e.InsertHeld(d, i+1))); err != nil {
			return "", fmt.Errorf("%s: %w", e, err)
		}
	}
	return fmt.Sprintf("%s: %s. To resume them, run the statements that SELECT resume FROM %s returns.", why, shortlist.Of(events), flavor.HeldEvents), nil
}

func alterEvent(ctx context.Context, s *scratch.Server, d *flavor.Dialect, e eventstate.Event, status string) error {
	var statement string
	if err := s.Session.QueryRowContext(ctx, e.Alter(d, status)).Scan(&statement); err != nil {
		return err
	}
	return errors.Join(s.Exec(ctx, e.Session(d), statement), s.Exec(ctx, flavor.ResetNames))
}

// readEvents returns the events, and the record of the source's primary, which is empty if there is none.
func readEvents(ctx context.Context, s *scratch.Server, d *flavor.Dialect) (events []eventstate.Event, record eventstate.Record, err error) {
	err = sqlconn.Each(ctx, s.Session, eventstate.List, func(rows *sql.Rows) error {
		e, err := eventstate.Scan(rows.Scan)
		events = append(events, e)
		return err
	})
	if err != nil || len(events) == 0 {
		return nil, record, err
	}
	rows, err := s.Rows(ctx, d.Events.ReadRecord)
	if err != nil && !sqlconn.HasErrno(err, errno.UnknownDatabase, errno.NoSuchTable) {
		return nil, record, err
	}
	if len(rows) > 0 {
		record, _ = eventstate.ParseRecord(rows[0]["events"]) // If it is unreadable, every replicated event counts as active.
	}
	return events, record, nil
}
