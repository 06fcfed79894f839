package proxy

import (
	"cnmsql.co/operator/internal/proxy/closing"
	"cnmsql.co/operator/internal/proxy/wire"
)

// prepare relays a COM_STMT_PREPARE.
func (s *session) prepare(h wire.Head) error {
	st := &statement{scope: s.history.scope}
	var kept *[]byte
	if h.Length < wire.MaxFrame && s.statements.budget.TryAcquire(int64(h.Length)) {
		st.command, kept = make([]byte, 0, h.Length), &st.command
	}
	r, err := s.exchange(h, s.scanning(kept, func(f statementFacts) error {
		st.facts = f
		return nil
	}))
	if err != nil || r.Err != nil {
		s.statements.remove(st)
	} else {
		st.serverID, st.parameters = r.StatementID, r.Parameters
		s.statements.add(st)
	}
	if s.history.mariaDB {
		s.statements.last = st.id
	}
	return err
}

// useStatement relays a command that names a prepared statement.
func (s *session) useStatement(command wire.Command, h wire.Head) error {
	st := s.statements.translate(h)
	if st != nil && st.serverID == 0 {
		return closing.Because(closing.PreparedStatement, "the new primary could not prepare this statement; reconnect")
	}
	if st != nil && command == wire.Execute {
		return s.execute(st, h)
	}
	r, err := s.exchange(h, wire.Edit{})
	switch {
	case st == nil:
	case command == wire.SendLongData:
		st.longData = true
	case command == wire.Fetch:
		st.cursor = r.Err == nil && !r.Status.Has(wire.LastRowSent)
	default:
		st.cursor, st.longData = false, false
	}
	return err
}

func (s *session) execute(st *statement, h wire.Head) error {
	if err := s.history.checkReads(st.facts.Reads); err != nil {
		return err
	}
	edit := st.binding()
	if st.facts.Kills {
		text := s.boundKill(st, h)
		translated, refusal := s.translateKill(text)
		if refusal != nil {
			return s.refuse(refusal)
		}
		if translated != text { // KILL has the same response in both protocols
			edit = replaceWith(h, wire.Query.With(translated))
		}
	}
	r, err := s.exchange(h, edit)
	st.cursor, st.longData = r.OpenedCursor(), false
	s.history.changedTables(s.history.tableChanges(st.facts, st.command), st.scope, &r)
	s.history.ran(st.facts, "", &r, s.proxy.options.Linger)
	return err
}

// closeStatement relays a COM_STMT_CLOSE. It does not wait for a primary.
func (s *session) closeStatement(h wire.Head) error {
	if st := s.statements.translate(h); st != nil {
		s.statements.remove(st)
		if s.server != nil && st.serverID != 0 {
			s.history.seen.Closed++
		}
	}
	if s.server == nil {
		return s.client.Relay(nil, wire.Edit{})
	}
	_, err := s.exchange(h, wire.Edit{})
	return err
}
