package proxy

import (
	"context"
	"errors"

	"cnmsql.co/operator/internal/mysql/errno"
	"cnmsql.co/operator/internal/proxy/closing"
	"cnmsql.co/operator/internal/proxy/rolestream"
	"cnmsql.co/operator/internal/proxy/wire"
)

// drainTimeout explains why the session did not leave in time.
func (s *session) drainTimeout() *closing.Error {
	cause := "the server was too slow to inspect the idle session; give it more CPU, or open fewer connections"
	if s.running || s.history.inTransaction() || s.statements.busy() || s.history.locks.held > 0 {
		cause = "the session still had a statement, transaction, cursor or lock; end those sooner"
	}
	return closing.Because(closing.DrainTimeout, "the primary has stepped down, and %s", cause)
}

// missedDrain reports whether the session is still on a server that has stepped down, and so would refuse its writes.
func (s *session) missedDrain() bool {
	return s.server.seat.overdue.Load() && s.proxy.router.current.Load().Phase == rolestream.RouteNoPrimary
}

// mayLeave reports whether the server drains, and the session is not known to be in the middle of something.
func (s *session) mayLeave() bool {
	return s.proxy.router.drain() != nil && !s.statements.busy() && !s.history.inTransaction()
}

// leave takes the session off its server, unless it turns out to be in a transaction or the drain has ended.
func (s *session) leave(ctx context.Context) error {
	if s.history.statusUnknown {
		r, err := s.server.Do(wire.Ping.With(""))
		if err != nil {
			return err
		}
		s.history.pinged(r.Status)
	}
	drain := s.proxy.router.drain()
	if drain == nil || !s.mayLeave() {
		return nil
	}
	defer drain.Moving()()
	if err := s.proxy.leaving.Acquire(ctx, 1); err != nil {
		return err
	}
	defer s.proxy.leaving.Release(1)
	if s.proxy.router.drain() != drain {
		return nil
	}
	if err := s.checkMovable(); err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, rolestream.MaxDrainTime)
	defer cancel()
	s.server.Timeout = rolestream.MaxDrainTime
	s.proxy.directory.depart(s.id)
	captured, err := captureState(stateSource{
		Conn: s.server.Conn, Dialect: s.history.dialect(), Catalog: &s.proxy.variables, Seen: s.history.seen,
		MayHaveSavepoint: s.history.called && !s.history.status.Has(wire.Autocommit),
		HasUserVariables: func(marker string) (bool, error) { return drain.HasUserVariables(ctx, marker) },
	})
	if failedOn(s.server.Conn, err) {
		return err
	}
	s.server.inUse.Store(false)
	_, _ = s.server.Do(wire.Quit.With(""))
	if _, unmovable := errors.AsType[*closing.Error](err); err != nil && !unmovable && s.missedDrain() {
		return s.drainTimeout()
	}
	if err != nil {
		return moveFailure("reading the session's state", err)
	}
	s.disconnect()
	s.state, s.moved = captured, true
	s.history.left(captured)
	return nil
}

func (s *session) checkMovable() error {
	if len(s.proxy.authenticator.Passwords(s.login.User)) == 0 {
		return closing.Because(closing.NoSecret, "no Secret has the password of %q; add it to the annotation mysql.cnmsql.co/proxy-secret, or to proxy patch --secret", s.login.User)
	}
	if err := s.history.checkMovable(); err != nil {
		return err
	}
	return s.statements.checkMovable(s.history.scope)
}

// arrive waits for a primary, and restores the session there.
func (s *session) arrive(ctx context.Context) (err error) {
	s.proxy.directory.hold(s.id)
	for _, password := range s.proxy.authenticator.Passwords(s.login.User) {
		err = s.connect(ctx, func(ctx context.Context, b *backend) error { return s.restore(ctx, b, password) })
		if wire.CodeOf(err) != errno.AccessDenied {
			break
		}
	}
	switch {
	case wire.CodeOf(err) == errno.AccessDenied:
		return closing.Because(closing.Password, "the new primary refuses the Secret's password for %q; after a rotation, the Pod gets the new one within about a minute", s.login.User)
	case err != nil:
		return moveFailure("restoring the session on the new primary", err)
	case s.clientGone.Load(): // it has given up on its command
		return errClientLeft
	}
	s.state = nil
	s.pair()
	s.proxy.metrics.moved.Inc()
	return ctx.Err()
}

func (s *session) restore(ctx context.Context, b *backend, password string) error {
	if err := s.proxy.authenticator.Again(ctx, b.loginServer, s.login, password); err != nil {
		return err
	}
	if s.option != nil {
		if _, err := b.Do(s.option); err != nil {
			return err
		}
	}
	return s.state.Restore(b.Conn, func() error { return s.statements.prepareAgain(b.Conn) })
}

func moveFailure(doing string, err error) error {
	if why, is := errors.AsType[*closing.Error](err); is {
		return why
	}
	return closing.Because(closing.MoveFailed, "%s: %v", doing, err)
}
