package backup

import (
	"context"
	"errors"
	"fmt"
	"time"

	"cnmsql.co/operator/instance/server/mysql"
	"cnmsql.co/operator/internal/clock"
	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/mysql/gtid"
	"cnmsql.co/operator/internal/tablecompare/instances"
)

const (
	// resumeTimeout bounds what a failover may have to wait for.
	resumeTimeout = time.Second
	poll          = 10 * time.Millisecond
)

var errBehind = errors.New("it is too far behind; try again when its lag is lower")

// applier returns the statement that starts or stops only the applier.
func (s *session) applier(verb, until string) string {
	statement := verb + " REPLICA SQL_THREAD" + until
	if s.Server.Dialect().IsMariaDB() {
		return statement
	}
	return statement + " FOR CHANNEL ''"
}

func (s *session) pauseApplier(ctx context.Context) (resume func(), err error) {
	after := context.WithoutCancel(ctx)
	ctx, cancel := context.WithTimeout(ctx, pauseLimit)
	defer cancel()
	paused, err := mysql.PauseApplier(ctx, s.Server)
	return func() { s.resumeReplica(after, paused) }, err
}

// resumeReplica leaves an applier alone that is still on its way to the snapshot, because stopping it can take long. The
// role loop starts it again as soon as it arrives.
func (s *session) resumeReplica(ctx context.Context, paused *mysql.Pause) {
	ctx, cancel := context.WithTimeout(ctx, resumeTimeout)
	defer cancel()
	if s.checkReceiver(ctx) != nil {
		cancel() // End then runs no statement
	}
	if err := paused.End(ctx); err != nil {
		s.Log.Info("The role loop will start the applier", "reason", err.Error())
	}
}

// checkReceiver must precede a start of the applier. If both threads are stopped, that makes MariaDB discard the relay log.
func (s *session) checkReceiver(ctx context.Context) error {
	m, err := s.Server.Read(ctx)
	if err == nil && (m.Replication == nil || !m.Replication.IORunning) {
		return errors.New("its receiver has stopped")
	}
	return err
}

// applyUntil leaves the applier stopped at a point.
func (s *session) applyUntil(ctx context.Context, p instances.Point) error {
	until := " UNTIL SQL_AFTER_GTIDS = " + flavor.Quote(p.GTIDs.String())
	if s.Server.Dialect().IsMariaDB() { // its UNTIL with GTIDs restarts the receiver
		until = fmt.Sprintf(" UNTIL MASTER_LOG_FILE = %s, MASTER_LOG_POS = %d", flavor.Quote(p.File), p.Offset)
	}
	if err := s.checkReceiver(ctx); err != nil {
		return err
	}
	if _, err := s.db.ExecContext(ctx, s.applier("START", until)); err != nil {
		return err
	}
	if err := s.awaitExecuted(ctx, p.GTIDs, catchUpLimit); err != nil {
		return err
	}
	_, err := s.db.ExecContext(ctx, s.applier("STOP", ""))
	return err
}

func (s *session) awaitExecuted(ctx context.Context, want gtid.Set, limit time.Duration) error {
	for deadline := time.Now().Add(limit); time.Now().Before(deadline); clock.Sleep(ctx, poll) {
		if got, err := s.executed(ctx); err != nil || got.Contains(want) {
			return err
		}
	}
	return errBehind
}

// executed has no heartbeat writes.
func (s *session) executed(ctx context.Context) (gtid.Set, error) {
	query, text := "SELECT @@global.gtid_executed", ""
	if s.Server.Dialect().IsMariaDB() {
		query = "SELECT @@global.gtid_current_pos"
	}
	if err := s.db.QueryRowContext(ctx, query).Scan(&text); err != nil {
		return gtid.Set{}, fmt.Errorf("reading the position: %w", err)
	}
	set, err := s.Server.Dialect().ParseGTIDs(text)
	return set.WithoutSource(flavor.HeartbeatSource), err
}
