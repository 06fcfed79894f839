package group

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"cnmsql.co/operator/instance/server/mysql"
	"cnmsql.co/operator/internal/mysql/flavor"
)

// blockedLimit bounds a statement that no caller waits for. It is long because abandoning it would not end it.
const blockedLimit = 10 * time.Minute

const (
	// changeTimeout bounds the wait for a start or stop. Without a majority, the server takes about 40 s to stop and a
	// minute to give up joining. A stop also waits for a running attempt to rejoin.
	changeTimeout = 3 * time.Minute
	// lockGrace is how long a stop may take before clients are disconnected: it waits for an applier that waits for their
	// locks.
	lockGrace = time.Second

	startGroup = "START GROUP_REPLICATION"
	joinsOnly  = "SET GLOBAL group_replication_bootstrap_group = OFF"
)

// Bootstrap starts a new group with this server as its only member. The server must be OFFLINE. After an error the
// group may exist nevertheless.
func (s *SQL) Bootstrap(ctx context.Context) error {
	return s.change(ctx, "bootstrapping the group", func(unbounded context.Context) error {
		if err := s.Login(ctx); err != nil {
			return err
		}
		err := s.o.SQL.Execute(unbounded, "SET GLOBAL group_replication_bootstrap_group = ON")
		if err == nil {
			err = s.start(ctx, unbounded)
		}
		return errors.Join(err, s.o.SQL.Execute(unbounded, joinsOnly))
	})
}

// Join joins the group through the seeds, each "host:port". It returns once the server is a member, which may still be
// RECOVERING. It does nothing on a member, and ends the state ERROR and automatic rejoins first.
//
// If the donors have purged transactions that the server lacks, the plugin replaces its data with a clone and exits.
func (s *SQL) Join(ctx context.Context, seeds []string) error {
	return s.change(ctx, "joining the group", func(unbounded context.Context) error {
		m, err := s.Read(ctx)
		if err != nil || m.Group.Joined() {
			return err
		}
		if err := s.stop(unbounded); err != nil {
			return err
		}
		if err := s.Login(ctx); err != nil {
			return err
		}
		if err := s.o.SQL.Execute(unbounded, joinsOnly+", GLOBAL group_replication_group_seeds = "+flavor.Quote(strings.Join(seeds, ","))); err != nil {
			return err
		}
		return s.start(ctx, unbounded)
	})
}

// Leave stops Group Replication, which leaves the server read-only. When it succeeds, no start or automatic rejoin is
// running. On a server that is OFFLINE it changes nothing.
func (s *SQL) Leave(ctx context.Context) error { return s.change(ctx, "leaving the group", s.stop) }

// change runs one start or stop at a time. The server finishes these statements even if their client hangs up. So do
// keeps running after ctx has ended, on a context of its own, and the next change waits for it.
func (s *SQL) change(ctx context.Context, what string, do func(unbounded context.Context) error) error {
	ctx, cancel := context.WithTimeout(ctx, changeTimeout)
	defer cancel()
	if err := s.changing.Acquire(ctx, 1); err != nil {
		return fmt.Errorf("%s: waiting for an earlier start or stop: %w", what, err)
	}
	done := make(chan error, 1)
	go func() {
		defer s.changing.Release(1)
		unbounded, cancel := context.WithTimeout(context.WithoutCancel(ctx), blockedLimit)
		defer cancel()
		done <- do(unbounded)
	}()
	var err error
	select {
	case err = <-done:
	case <-ctx.Done():
		err = ctx.Err()
	}
	if err != nil {
		return fmt.Errorf("%s: %w", what, err)
	}
	return nil
}

// start does not begin once the caller has given up.
func (s *SQL) start(caller, unbounded context.Context) error {
	if err := caller.Err(); err != nil {
		return err
	}
	return s.o.SQL.Execute(unbounded, startGroup)
}

func (s *SQL) stop(ctx context.Context) error {
	stopping, stopped := context.WithCancel(ctx)
	defer stopped()
	// If this fails, the stop only takes longer.
	defer time.AfterFunc(lockGrace, func() { _ = s.RefuseClients(stopping) }).Stop()
	return s.o.SQL.Execute(ctx, "STOP GROUP_REPLICATION")
}

// Login stores the current password for new connections to other members. It works on a running member, unless that is
// catching up from a donor. Join and Bootstrap call it.
func (s *SQL) Login(ctx context.Context) error {
	password, err := s.o.Password()
	if err != nil {
		return fmt.Errorf("reading the replication password: %w", err)
	}
	if password == "" || len(password) > flavor.MaxReplicationPassword {
		return fmt.Errorf("the password of %s must have 1 to %d bytes", s.o.User, flavor.MaxReplicationPassword)
	}
	return s.run(ctx, mysql.DefaultTimeout, "storing the replication password", "CHANGE REPLICATION SOURCE TO SOURCE_USER = "+
		flavor.Quote(s.o.User)+", SOURCE_PASSWORD = "+flavor.Quote(password)+" FOR CHANNEL '"+recoveryChannel+"'")
}
