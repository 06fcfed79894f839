package mysql

import (
	"context"
	"errors"
	"fmt"
	"time"

	"cnmsql.co/operator/internal/clock"
	"cnmsql.co/operator/internal/mysql/flavor"
)

// ErrCommitsInFlight means that no session was killed, because that could report an unacknowledged commit as successful.
// See flavor.Capabilities.MayKillSessions.
var ErrCommitsInFlight = errors.New("killing a session could report an unacknowledged commit as successful")

// mayKillSessions returns ErrCommitsInFlight unless client sessions can be killed safely.
func (s *Server) mayKillSessions(ctx context.Context) error {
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
// killed softly. If commits wait for acknowledgements that do not come, the server is killed.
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
		if err := s.refuseClients(ctx); err != nil {
			return err
		}
	}
	// A session that connects after the kills must find the statement waiting, or it could start to write.
	if err := c.awaitQueued(ctx); err != nil || c.finished() {
		return err
	}
	err := s.mayKillSessions(ctx)
	if errors.Is(err, ErrCommitsInFlight) {
		return c.disconnectSoftly(ctx)
	}
	if err != nil {
		return err
	}
	return s.sessions.Disconnect(ctx, s.sessions.IsClient)
}

// ackBound is how long a step-down waits for an acknowledgement before it kills the server.
const ackBound = time.Second

// disconnectSoftly kills the client sessions without ending any wait for an acknowledgement, and waits until the server is
// read-only. That releases their table locks, and may take as long as a rollback. See
// TestASoftKillDoesNotReleaseACommitGroup.
func (c *readOnlySwitch) disconnectSoftly(ctx context.Context) error {
	var acks clock.Stall
	for began := time.Now(); !c.finished(); {
		if err := DisconnectSoftly(ctx, c.s); err != nil {
			return err
		}
		m, err := c.s.Read(ctx)
		if err != nil {
			return err
		}
		if acks.Track(m.SemiSync.Waiting > 0, m.SemiSync.Done, time.Since(began)) >= ackBound {
			return c.killServer()
		}
		if err := c.pause(ctx); err != nil {
			return fmt.Errorf("making the server read-only: %w", err)
		}
	}
	return nil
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

// killServer kills the server unless it has become read-only meanwhile.
func (c *readOnlySwitch) killServer() error {
	if c.finished() {
		return nil
	}
	if kill := c.s.o.Kill; kill != nil {
		c.s.o.Log.Info("killing mysqld: it does not become read-only, and " + ErrCommitsInFlight.Error())
		kill()
	}
	return fmt.Errorf("making the server read-only: %w", ErrCommitsInFlight)
}
