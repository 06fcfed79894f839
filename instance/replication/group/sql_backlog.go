package group

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"cnmsql.co/operator/instance/server/mysql"
	"cnmsql.co/operator/internal/clock"
	"cnmsql.co/operator/internal/text/redact"
)

const (
	forApplier = " FOR CHANNEL '" + applierChannel + "'"
	// backlogPoll is how often the applier's progress is read.
	backlogPoll = 50 * time.Millisecond
)

// readApplier returns whether the applier runs, whether it has committed all of its relay log, and its last error.
const readApplier = `SELECT a.SERVICE_STATE = 'ON',
 t.PROCESSLIST_STATE LIKE '%has read all relay log%' AND GTID_SUBSET(IFNULL(c.LAST_PROCESSED_TRANSACTION, ''), @@global.gtid_executed),
 c.LAST_ERROR_MESSAGE
 FROM performance_schema.replication_applier_status a
 LEFT JOIN performance_schema.replication_applier_status_by_coordinator c USING (CHANNEL_NAME)
 LEFT JOIN performance_schema.replication_applier_status_by_worker w ON w.CHANNEL_NAME = a.CHANNEL_NAME AND c.CHANNEL_NAME IS NULL
 LEFT JOIN performance_schema.threads t ON t.THREAD_ID = IFNULL(c.THREAD_ID, w.THREAD_ID)
 WHERE a.CHANNEL_NAME = '` + applierChannel + `' LIMIT 1`

// ApplyBacklog applies what the group delivered to a server that has left it. After it has succeeded, Executed is all
// that the server holds. It has no time limit of its own; if ctx ends, the applier continues and the call can be repeated.
func (s *SQL) ApplyBacklog(ctx context.Context) error {
	if err := s.applyBacklog(ctx); err != nil {
		return fmt.Errorf("applying the group's backlog: %w", err)
	}
	return nil
}

func (s *SQL) applyBacklog(ctx context.Context) error {
	m, err := s.Read(ctx)
	switch {
	case err != nil:
		return err
	case m.Group.Joined():
		return errors.New("the server is still a member")
	case m.Unapplied().IsEmpty():
		return nil
	}
	if err := s.run(ctx, mysql.StepTimeout, "starting the applier", "START REPLICA SQL_THREAD"+forApplier); err != nil {
		return err
	}
	if err := s.awaitApplier(ctx); err != nil {
		return err
	}
	if err := s.run(ctx, mysql.StepTimeout, "stopping the applier", "STOP REPLICA SQL_THREAD"+forApplier); err != nil {
		return err
	}
	if m, err = s.Read(ctx); err != nil || m.Unapplied().IsEmpty() {
		return err
	}
	// A primary counts its own transaction as received once it is certified. If it then rolls it back, that is in no
	// relay log, and the server must not claim it.
	return s.run(ctx, mysql.StepTimeout, "resetting the applied relay log", "RESET REPLICA"+forApplier)
}

// awaitApplier returns when the applier has nothing left to do.
func (s *SQL) awaitApplier(ctx context.Context) error {
	for idle := 0; idle < 2; { // the parts of one row are read at different moments
		if !clock.Sleep(ctx, backlogPoll) {
			return ctx.Err()
		}
		rows, err := mysql.Rows(ctx, s.o.SQL, readApplier)
		switch {
		case err != nil:
			return err
		case len(rows) == 0:
			return errors.New("the applier's channel was removed")
		case rows[0][0] != "1":
			return s.applierStopped(ctx, rows[0][2])
		case rows[0][1] == "1":
			idle++
		default:
			idle = 0
		}
	}
	return nil
}

// applierStopped prefers a worker's error: the coordinator's only says that there was one.
func (s *SQL) applierStopped(ctx context.Context, coordinator string) error {
	m, err := s.Read(ctx)
	if err != nil {
		return err
	}
	return fmt.Errorf("the applier stopped: %s", cmp.Or(m.Group.ApplierError, redact.Passwords(coordinator), "it reported no error"))
}
