package mysql

import (
	"context"
	"database/sql/driver"
	"errors"
	"fmt"
	"time"

	"cnmsql.co/operator/instance/flavor"
)

// ErrCommitsInFlight means that no session was killed, because that could report an unacknowledged commit as successful.
// See flavor.Capabilities.MayKillSessions.
var ErrCommitsInFlight = errors.New("killing a session could report an unacknowledged commit as successful")

// mayKillSessions returns ErrCommitsInFlight unless client sessions can be killed safely.
func mayKillSessions(ctx context.Context, s *Server) error {
	if !s.d.KillEndsAckWait {
		return nil
	}
	m, err := s.Read(ctx)
	if err != nil {
		return err
	}
	if !s.d.MayKillSessions(flavor.CommitState{ReadOnly: m.Closed(), SemiSync: m.SemiSync.SourceEnabled}) {
		return ErrCommitsInFlight
	}
	return nil
}

// withoutReleasing makes a server with KillEndsAckWait read-only. One session waits for the acknowledgements of its whole
// commit group there, and killing it reports success to the other members. So the sessions that delay read_only are
// killed only while commits are blocked. If commits cannot be blocked, the server is killed.
func (c *readOnlySwitch) withoutReleasing(ctx context.Context, o DemoteOptions) error {
	if !c.finished() {
		if err := c.unblock(ctx, o); err != nil {
			return err
		}
	}
	if err := c.await(ctx); err != nil {
		return err
	}
	if stop := c.s.d.Events.StopScheduler; stop != "" {
		ctx, cancel := context.WithTimeout(ctx, time.Second)
		defer cancel()
		if err := c.s.Execute(ctx, stop); err != nil {
			c.s.o.Log.Error(err, "stopping the event scheduler")
		}
	}
	return nil
}

// unblock kills the sessions that keep the server from becoming read-only, or the server.
func (c *readOnlySwitch) unblock(ctx context.Context, o DemoteOptions) error {
	s := c.s
	if !o.Admit {
		if _, err := s.reader.ExecContext(ctx, s.d.Writes.RefuseClients); err != nil {
			return fmt.Errorf("refusing clients: %w", err)
		}
	}
	// A session that connects after the kills must find the statement waiting, or it could start to write.
	if err := c.awaitQueued(ctx); err != nil || c.finished() {
		return err
	}
	err := mayKillSessions(ctx, s)
	if errors.Is(err, ErrCommitsInFlight) {
		var release func()
		if release, err = blockCommits(ctx, s); err == nil {
			defer release()
		} else if ctx.Err() == nil {
			return c.killServer(err)
		}
	}
	if err != nil {
		return err
	}
	return s.sessions.Disconnect(ctx, s.sessions.IsClient)
}

// awaitQueued waits until the statement waits for its locks or has returned.
func (c *readOnlySwitch) awaitQueued(ctx context.Context) error {
	for !c.finished() {
		list, err := c.s.sessions.Read(ctx)
		if err != nil || c.waits(list) {
			return err
		}
		if err := c.pause(ctx); err != nil {
			return fmt.Errorf("making the server read-only: %w", err)
		}
	}
	return nil
}

// killServer kills the server unless it has become read-only meanwhile. cause is why commits could not be blocked.
func (c *readOnlySwitch) killServer(cause error) error {
	if c.finished() {
		return nil
	}
	if kill := c.s.o.Kill; kill != nil {
		c.s.o.Log.Info("killing mysqld: it does not become read-only, and "+ErrCommitsInFlight.Error(), "reason", cause.Error())
		kill()
	}
	return fmt.Errorf("making the server read-only: %w: %w", ErrCommitsInFlight, cause)
}

// blockCommits returns once no commit is in flight. None starts until release is called.
func blockCommits(ctx context.Context, s *Server) (release func(), err error) {
	if len(s.d.Sessions.BlockCommits) == 0 {
		return nil, fmt.Errorf("blocking commits: %w", errors.ErrUnsupported)
	}
	conn, err := s.db.Conn(ctx)
	if err != nil {
		return nil, fmt.Errorf("blocking commits: %w", err)
	}
	// Closing the connection releases the lock in any state.
	release = func() { _ = conn.Raw(func(any) error { return driver.ErrBadConn }) }
	if err := run(ctx, conn, s.d.Sessions.BlockCommits...); err != nil {
		release()
		return nil, fmt.Errorf("blocking commits: %w", err)
	}
	return release, nil
}
