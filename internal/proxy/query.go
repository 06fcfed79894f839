package proxy

import (
	"cnmsql.co/operator/internal/proxy/closing"
	"cnmsql.co/operator/internal/proxy/wire"
)

// query relays a COM_QUERY.
func (s *session) query(h wire.Head) error {
	if !h.Whole() {
		return s.longQuery(h)
	}
	facts, text, edit := s.scanHead(h), "", wire.Edit{}
	if facts.Uses || facts.SetsParsing || facts.Kills {
		text = string(h.Data[1:])
	}
	if err := s.history.checkReads(facts.Reads); err != nil {
		return err
	}
	if facts.Kills {
		translated, refusal := s.translateKill(text)
		if refusal != nil {
			return s.refuse(refusal)
		}
		edit = replaceWith(h, wire.Query.With(translated))
	}
	changes := s.history.tableChanges(facts, h.Data)
	r, err := s.exchange(h, edit)
	s.history.changedTables(changes, s.history.scope, &r)
	s.history.ran(facts, text, &r, s.proxy.options.Linger)
	return err
}

// longQuery scans the text while it is relayed, and withholds its end if it must not run.
func (s *session) longQuery(h wire.Head) error {
	var facts statementFacts
	var changes []tableChange
	var kept *[]byte
	if h.Length <= maxTableCommand && s.scanHead(h).ChangesTables {
		kept = new([]byte)
	}
	r, err := s.exchange(h, s.scanning(kept, func(f statementFacts) error {
		if kept != nil {
			changes = s.history.tableChanges(f, *kept)
		}
		if facts = f; f.Kills && s.proxy.directory.anyMoved() {
			return closing.Because(closing.Diagnostics, "%s", computedKill)
		}
		return s.history.checkReads(f.Reads)
	}))
	s.history.changedTables(changes, s.history.scope, &r)
	s.history.ran(facts, "", &r, s.proxy.options.Linger)
	return err
}

func (s *session) scanHead(h wire.Head) statementFacts {
	scanner := newStatementScanner(s.history.mode())
	scanner.Scan(h.Data[1:], true)
	return s.factsOf(&scanner)
}

// scanning returns an Edit that scans a command's text, and appends its payload to kept unless that is nil.
func (s *session) scanning(kept *[]byte, scanned func(statementFacts) error) wire.Edit {
	scanner, commandByte := newStatementScanner(s.history.mode()), 1
	return wire.Edit{Watch: func(piece []byte, last bool) error {
		if kept != nil {
			*kept = append(*kept, piece...)
		}
		scanner.Scan(piece[commandByte:], last)
		if commandByte = 0; !last {
			return nil
		}
		return scanned(s.factsOf(&scanner))
	}}
}

func (s *session) factsOf(scanner *statementScanner) statementFacts {
	if s.history.backslashInCharacters && scanner.Ambiguous() || scanner.Executes && s.history.seen.Opaque {
		scanner.Reads = usesAllResults
	}
	scanner.ChangesTables = scanner.ChangesTables && !scanner.Ambiguous()
	return scanner.statementFacts
}

func replaceWith(h wire.Head, payload []byte) wire.Edit {
	return wire.Edit{Prefix: h.Length, Replace: func([]byte) []byte { return payload }}
}
