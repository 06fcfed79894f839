package mysql

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"cnmsql.co/operator/instance/server/processlist"
	"cnmsql.co/operator/internal/mysql/flavor"
)

// DemoteOptions bound the parts of a step-down.
type DemoteOptions struct {
	// DrainAfter is how long client transactions that block the switch to read-only may run before their connections
	// are killed. A lock cycle cuts it short; see drain.
	DrainAfter time.Duration
	// IdleFirst is how long idle clients may be disconnected before writes stop; see DisconnectIdle.
	IdleFirst time.Duration
	// Admit lets clients reconnect after their sessions are killed. They can then read while no other instance is going
	// to take their writes. It has no effect if waiting commits must be released.
	Admit bool
	// KillIfBlocked kills the server instead of releasing client commits whose acknowledgements do not come. They then
	// stay prepared in InnoDB, and a rewind can roll them back. It needs Options.Kill.
	KillIfBlocked bool
}

// Demote makes a writable server read-only. Only this order ensures that no client sees a commit succeed that the
// replicas lack:
//
//  1. Send SET GLOBAL super_read_only = ON. Once it waits for its locks, no new statement starts to write.
//  2. When it has succeeded, or after DrainAfter, refuse clients and kill their connections until every earlier one
//     is gone or shut down. That does not abort a commit that waits for acknowledgements, but no result can reach
//     its client.
//  3. Only then, if commits still wait for acknowledgements, disable the semi-sync source to release them. Any
//     earlier, their clients would have seen unacknowledged commits succeed.
//  4. When the statement has returned, verify that the server is read-only.
//
// With KillIfBlocked, each round of step 2 first waits for the commits in flight, and kills the server if they are blocked.
//
// On a flavor where a kill ends the wait for an acknowledgement, steps 2 and 3 would be unsafe; see withoutReleasing.
//
// Any result other than a confirmed read-only server is an error. Demote then undoes step 3 and afterwards kills the
// statement. On a server that is already read-only, it only kills the client sessions.
//
// Clients are refused until OpenWrites or AdmitClients. A client that is still routed here then soon reconnects
// elsewhere, instead of keeping a session on a server that refuses its writes.
func (s *Server) Demote(ctx context.Context, o DemoteOptions) error {
	ctx, cancel := step(ctx)
	defer cancel()
	if o.IdleFirst > 0 {
		if err := DisconnectIdle(ctx, s, o.IdleFirst); err != nil {
			s.o.Log.Info("not all idle clients were disconnected before the step-down", "reason", err.Error())
		}
	}
	c, err := s.startReadOnlySwitch(ctx)
	if err != nil {
		return err
	}
	defer c.end()
	c.drain(ctx, o.DrainAfter)
	if s.d.KillEndsAckWait {
		if err := c.withoutReleasing(ctx, o); err != nil {
			return err
		}
	}
	if !o.Admit {
		if err := s.refuseClients(ctx); err != nil {
			return err
		}
	}
	released, err := c.disconnectClients(ctx, o.KillIfBlocked && s.o.Kill != nil)
	if err != nil {
		if released {
			// Do this before the statement is killed, or the sessions queued behind it would commit without an
			// acknowledgement.
			again, cancel := context.WithTimeout(context.WithoutCancel(ctx), s.o.Timeout)
			defer cancel()
			err = errors.Join(err, c.awaitAcknowledgements(again, true))
		}
		return err
	}
	return s.confirmReadOnly(ctx)
}

// disconnectClients returns when the switch to read-only has succeeded and no result can reach a client that connected before
// it. released is true if that required ending the wait for acknowledgements.
func (c *readOnlySwitch) disconnectClients(ctx context.Context, killIfBlocked bool) (released bool, err error) {
	var upTo uint64 // later sessions are already blocked from writing
	for {
		// An open transaction can still start to commit while the switch waits for running statements.
		if killIfBlocked && !released {
			err = c.killIfBlocked(ctx)
		}
		if err != nil {
			return false, err
		}
		closed := c.finished()
		if closed && c.err != nil {
			return released, fmt.Errorf("making the server read-only: %w", c.err)
		}
		list, err := c.s.sessions.Read(ctx)
		if err != nil {
			return released, err
		}
		waits := closed || c.waits(list)
		if waits && upTo == 0 {
			upTo = processlist.Highest(list)
		}
		clients := processlist.Living(list, processlist.Highest(list), c.s.sessions.IsClient)
		if err := c.s.sessions.KillAll(ctx, clients); err != nil {
			return released, err
		}
		disconnected := waits && len(processlist.Living(list, upTo, c.s.sessions.IsClient)) == 0
		if disconnected && closed {
			return released, nil
		}
		if disconnected && !released {
			released, err = c.releaseWaiters(ctx)
		}
		if err != nil {
			return released, err
		}
		if err := c.pause(ctx); err != nil {
			return released, fmt.Errorf("making the server read-only: %d client sessions remain (read-only: %t): %w", len(clients), closed, err)
		}
	}
}

// waits reports whether the process list shows the statement waiting for its locks.
func (c *readOnlySwitch) waits(list []processlist.Session) bool {
	for _, other := range list {
		if other.ID == c.id {
			return strings.HasPrefix(other.State, "Waiting for ")
		}
	}
	return false
}

func (c *readOnlySwitch) pause(ctx context.Context) error {
	if c.finished() {
		return processlist.Pause(ctx)
	}
	select {
	case <-c.done:
	case <-time.After(processlist.Poll):
	case <-ctx.Done():
		return ctx.Err()
	}
	return nil
}

// releaseWaiters ends the wait for acknowledgements if any commit is waiting. The caller must have ensured that no
// result can reach a client.
func (c *readOnlySwitch) releaseWaiters(ctx context.Context) (bool, error) {
	m, err := c.s.Read(ctx)
	if err != nil {
		return false, err
	}
	if m.SemiSync.Waiting == 0 {
		return false, nil
	}
	// The released commits become readable although no replica may have them, so DemoteOptions.Admit no longer applies.
	if err := c.s.refuseClients(ctx); err != nil {
		return false, err
	}
	c.s.o.Log.Info("all clients are disconnected; releasing commits that are waiting for a semi-sync acknowledgement", "waiting", m.SemiSync.Waiting)
	return true, c.awaitAcknowledgements(ctx, false) // the statement may have taken effect despite an error
}

// awaitAcknowledgements enables or disables the semi-sync source.
func (c *readOnlySwitch) awaitAcknowledgements(ctx context.Context, wait bool) error {
	server, err := c.s.detect(ctx)
	if err != nil {
		return err
	}
	if err := c.s.ordered.send(ctx, c.s.reader, flavor.SetGlobal(server.SemiSync.SourceEnabled, onOff(wait)), nil); err != nil {
		return fmt.Errorf("setting whether commits wait for acknowledgements: %w", err)
	}
	return nil
}
