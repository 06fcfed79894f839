package mysql

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"cnmsql.co/operator/instance/flavor"
	"cnmsql.co/operator/instance/mysql/internal/processlist"
)

// DemoteOptions bound the parts of a step-down.
type DemoteOptions struct {
	// DrainAfter is how long client transactions that keep the server from becoming read-only may take to
	// finish by themselves before their connections are killed. It is cut short by a lock cycle; see drain.
	DrainAfter time.Duration
	// Admit lets clients begin sessions again once theirs have ended: to read, where nobody else is going to take
	// their writes.
	Admit bool
}

// Demote makes a writable server read-only, in the one order in which no client is told of a commit that
// the replicas do not have:
//
//  1. SET GLOBAL super_read_only = ON is sent. From when it waits for its locks, no new statement begins to
//     write.
//  2. When it has succeeded, or after DrainAfter, clients are refused, and their connections are killed until
//     every one that was there before is gone or shut. A commit that waits for acknowledgements is not ended
//     by that, but nobody can be answered any more.
//  3. Only then, if commits still wait for acknowledgements, the source side of semi-synchronous replication
//     is switched off, which lets them go. Earlier it would have answered clients that their unacknowledged
//     commits succeeded.
//  4. When the statement has returned, read-only is read back.
//
// Where a kill ends the wait for an acknowledgement, steps 2 and 3 would be unsafe: see withoutReleasing.
//
// Anything else than a confirmed read-only server is an error; the statement is then taken back, and before it what
// step 3 did. Repeated on a read-only server it only ends the clients' sessions.
//
// Clients stay refused until OpenWrites or AdmitClients: a client that is still led here connects anew
// elsewhere a moment later, instead of keeping a session with a server that will not take its writes.
func (s *Server) Demote(ctx context.Context, o DemoteOptions) error {
	ctx, cancel := step(ctx)
	defer cancel()
	c, err := s.startClosing(ctx)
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
		if _, err := s.reader.ExecContext(ctx, s.d.Writes.RefuseClients); err != nil {
			return fmt.Errorf("refusing clients: %w", err)
		}
	}
	released, err := c.endClients(ctx)
	if err != nil {
		if released {
			// Before the closing is taken back: whoever waited behind it would commit without an acknowledgement.
			again, cancel := context.WithTimeout(context.WithoutCancel(ctx), s.o.Timeout)
			defer cancel()
			err = errors.Join(err, c.awaitAcknowledgements(again, true))
		}
		return err
	}
	return s.confirmReadOnly(ctx)
}

// endClients returns when the closing has succeeded and no client can be answered that was connected before. It tells
// whether the wait for acknowledgements was ended for that.
func (c *closing) endClients(ctx context.Context) (released bool, err error) {
	var upTo uint64 // sessions begun later met the closed door
	for {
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
		if waits && len(processlist.Living(list, upTo, c.s.sessions.IsClient)) == 0 {
			if closed {
				return released, nil
			}
			if !released {
				if released, err = c.releaseWaiters(ctx); err != nil {
					return released, err
				}
			}
		}
		if err := c.pause(ctx); err != nil {
			return released, fmt.Errorf("making the server read-only: %d client sessions remain (read-only: %t): %w", len(clients), closed, err)
		}
	}
}

// waits tells whether the statement was seen to wait for its locks.
func (c *closing) waits(list []processlist.Session) bool {
	for _, other := range list {
		if other.ID == c.id {
			return strings.HasPrefix(other.State, "Waiting for ")
		}
	}
	return false
}

func (c *closing) pause(ctx context.Context) error {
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

// releaseWaiters ends the wait for acknowledgements, if somebody waits. The caller made sure that no client
// can be answered.
func (c *closing) releaseWaiters(ctx context.Context) (bool, error) {
	m, err := c.s.Read(ctx)
	if err != nil {
		return false, err
	}
	if m.SemiSync.Waiting == 0 {
		return false, nil
	}
	c.s.o.Log.Info("all clients are disconnected; releasing commits that are waiting for a semi-sync acknowledgement", "waiting", m.SemiSync.Waiting)
	return true, c.awaitAcknowledgements(ctx, false) // with an error, too, it may have happened
}

// awaitAcknowledgements lets commits wait for acknowledgements, or ends that.
func (c *closing) awaitAcknowledgements(ctx context.Context, wait bool) error {
	server, err := c.s.detect(ctx)
	if err != nil {
		return err
	}
	if err := c.s.ordered.send(ctx, c.s.reader, flavor.SetGlobal(server.SemiSync.SourceEnabled, onOff(wait)), nil); err != nil {
		return fmt.Errorf("setting whether commits wait for acknowledgements: %w", err)
	}
	return nil
}
