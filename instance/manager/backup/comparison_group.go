package backup

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"cnmsql.co/operator/instance/dump"
	"cnmsql.co/operator/instance/server/mysql"
	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/mysql/gtid"
	"cnmsql.co/operator/internal/tablecompare/instances"
)

// MySQL 9.7 refuses to stop a member's applier. So the primary blocks commits until the secondaries have their snapshots.

const (
	// blockLimit bounds the time for which the primary blocks commits, including its wait for the lock.
	blockLimit = 2 * time.Second
	// backlogChecks is how often a secondary may fail to apply its backlog in half of that time.
	backlogChecks = 5

	readReceived = "SELECT RECEIVED_TRANSACTION_SET FROM performance_schema.replication_connection_status WHERE CHANNEL_NAME = 'group_replication_applier'"
)

func (s *session) blockLimit() time.Duration { return cmp.Or(s.BlockLimit, blockLimit) }

func (s *session) alignMember(ctx context.Context, c instances.Command) error {
	switch {
	case c.Action == instances.Pause && !s.primary:
		return s.awaitShortBacklog(ctx)
	case c.Action == instances.Snapshot && s.primary:
		return s.snapshotBlocked(ctx)
	case c.Action == instances.CatchUp && !s.primary:
		err := s.awaitExecuted(ctx, c.Point.GTIDs, s.blockLimit())
		if err == nil {
			err = s.openReaders(ctx)
		}
		if err != nil { // the reply has no position, so the client tries again
			s.Log.Info("No snapshot at the primary's position", "reason", err.Error())
			s.readers.Close()
			s.readers = dump.Readers{}
		}
		return ctx.Err()
	}
	return unexpected(c)
}

// awaitShortBacklog keeps the primary from blocking commits in vain.
func (s *session) awaitShortBacklog(ctx context.Context) error {
	for range backlogChecks {
		var text string
		if err := s.db.QueryRowContext(ctx, readReceived).Scan(&text); err != nil {
			return fmt.Errorf("reading the backlog: %w", err)
		}
		received, err := gtid.Parse(text)
		if err == nil {
			err = s.awaitExecuted(ctx, received.WithoutSource(flavor.HeartbeatSource), s.blockLimit()/2)
		}
		if !errors.Is(err, errBehind) {
			return err
		}
	}
	return errBehind
}

// snapshotBlocked returns after the command Release, but blocks commits only up to the limit.
func (s *session) snapshotBlocked(ctx context.Context) error {
	var c instances.Command
	err := s.Pauser.Borrow(ctx, func(ctx context.Context) error {
		return whileLocked(ctx, s.blockLimit(), s.lockCommits, func(limited context.Context) error {
			if err := s.openReaders(limited); err != nil {
				return err
			}
			s.reply(instances.Reply{Point: s.point(), Blocking: true})
			select {
			case c = <-s.commands:
			case <-limited.Done():
			}
			return ctx.Err()
		})
	})
	if err == nil && c.Action == "" {
		c, err = s.next(ctx, idleLimit)
	}
	if err == nil && c.Action != instances.Release {
		return unexpected(c)
	}
	return err
}

func (s *session) lockCommits(ctx context.Context) (unlock func(), err error) {
	lock, err := mysql.PauseCommits(ctx, s.Server)
	if err != nil {
		return nil, err
	}
	return func() { _ = lock.End(ctx) }, nil // only disconnects
}

// whileLocked runs work under a lock. The limit starts with the request, because writes already queue behind that.
func whileLocked(ctx context.Context, limit time.Duration, lock func(context.Context) (func(), error), work func(context.Context) error) error {
	limited, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	unlock, err := lock(ctx)
	if err != nil {
		return err
	}
	defer unlock()
	return work(limited)
}
