package proxy

import (
	"context"
	"fmt"
	"slices"
	"time"

	"cnmsql.co/operator/internal/mysql/errno"
	"cnmsql.co/operator/internal/proxy/closing"
	"cnmsql.co/operator/internal/proxy/wire"
)

// command handles the client's next command.
func (s *session) command(ctx context.Context) error {
	s.turn, s.client.Sequence = awaitsReply, 1
	h, err := s.client.Peek()
	if err != nil {
		return err
	}
	if s.mayCompress && h.Compressed() {
		s.turn = commandCompressed
		return closing.Because(closing.MalformedPacket, "the client uses compression, which is not offered; turn it off in the driver")
	}
	s.mayCompress = false
	if s.turn = commandUnread; h.Length == 0 || h.Sequence != 0 {
		return fmt.Errorf("%w: a command is empty or out of order", wire.ErrMalformed)
	}
	command := wire.Command(h.Data[0])
	if !command.Answered() {
		s.turn = expectsNothing
	}
	switch {
	case !command.Known():
		command, h.Data[0] = wire.Sleep, byte(wire.Sleep)
	case command == wire.Quit:
		if s.server != nil {
			_, _ = s.server.Do(wire.Quit.With(""))
		}
		return errClientLeft
	case command == wire.CloseStatement:
		return s.closeStatement(h)
	}
	return s.onPrimary(ctx, command, h)
}

// onPrimary runs a command, after moving the session if that is due.
func (s *session) onPrimary(ctx context.Context, command wire.Command, h wire.Head) error {
	if s.server != nil && s.mayLeave() && !s.belongsWithLast(h) && s.awaitRelease() <= 0 {
		if err := s.leave(ctx); err != nil {
			return err
		}
	}
	if s.server == nil {
		if err := s.arrive(ctx); err != nil {
			return err
		}
		if s.proxy.directory.takeInterrupt(s.id) && command.Answered() {
			return s.refuse(&wire.Error{Code: errno.Interrupted, State: "70100", Message: "Query execution was interrupted"})
		}
	}
	if s.missedDrain() {
		return s.drainTimeout()
	}
	return s.dispatch(command, h)
}

// belongsWithLast reports whether a command is what a lingering session waits for, or may lead up to that.
func (s *session) belongsWithLast(h wire.Head) bool {
	if time.Until(s.history.lingerUntil) <= 0 {
		return false
	}
	var facts statementFacts
	switch wire.Command(h.Data[0]) {
	case wire.Query:
		facts = s.scanHead(h)
	case wire.Execute:
		if st := s.statements.find(h); st != nil {
			facts = st.facts
		}
	default:
		return true
	}
	return facts.Reads != 0 || s.history.transactionSet
}

func (s *session) dispatch(command wire.Command, h wire.Head) error {
	switch command {
	case wire.Query:
		return s.query(h)
	case wire.Prepare:
		return s.prepare(h)
	case wire.Execute, wire.Fetch, wire.SendLongData, wire.ResetStatement:
		return s.useStatement(command, h)
	case wire.ProcessKill:
		return s.killProcess(h)
	case wire.ChangeUser:
		s.turn = awaitsReply
		admitted, err := s.proxy.authenticator.ChangeUser(s.client, s.server.loginServer, s.login, s.moved)
		if err == nil {
			s.begin(admitted)
		}
		return err
	case wire.BinlogDump, wire.BinlogDumpGTID:
		s.proxy.router.exempt(&s.server.seat)
	default:
	}
	payload := slices.Clone(h.Data)
	r, err := s.exchange(h, wire.Edit{})
	if err != nil || r.Err != nil {
		return err
	}
	switch command {
	case wire.InitDB:
		s.history.scope.schema = string(payload[1:])
	case wire.SetOption:
		s.option = payload
	case wire.Refresh:
		s.history.flushed = true
	case wire.ResetConnection:
		s.server.Sent = 0
		s.history.reset()
		s.statements.clear()
	default:
	}
	return nil
}

// refuse answers a command with an error, and keeps the session.
func (s *session) refuse(e *wire.Error) error {
	s.turn = awaitsReply
	if err := s.client.Relay(nil, wire.Edit{}); err != nil {
		return err
	}
	return s.client.Send(e.Payload())
}
