package proxy

import (
	"cmp"
	"strings"
	"unicode"

	"cnmsql.co/operator/internal/proxy/wire"
)

// Temporary tables are followed up to this number at a time, in commands of up to this size.
const (
	maxTemporaryTables = 256
	maxTableCommand    = 64 << 10
)

// tableKey is equal only for the same table.
type tableKey struct {
	scope
	name string
}

func (in scope) key(t tableName) tableKey {
	in.schema = strings.Clone(cmp.Or(t.Schema, in.schema))
	if !strings.ContainsFunc(t.Schema+t.Name, func(c rune) bool { return c > unicode.MaxASCII }) {
		in.settings = 0 // the character set does not matter
	}
	return tableKey{in, strings.Clone(t.Name)}
}

// tableChanges reads a COM_QUERY or COM_STMT_PREPARE before it runs. command is empty if it was not kept.
func (h *history) tableChanges(f statementFacts, command []byte) []tableChange {
	if !f.ChangesTables || len(command) == 0 {
		return nil
	}
	return parseTableChanges(h.mode(), string(command[1:]))
}

// changedTables follows the session's temporary tables, which an ordinary account cannot list. Missing a statement only
// closes the session: a missed DROP leaves the name here, and the server's counters reveal a CREATE or a new name.
func (h *history) changedTables(changes []tableChange, in scope, r *wire.Response) {
	if r.Err != nil {
		return
	}
	for _, c := range changes {
		if c.Alters {
			h.seen.Altered++
		}
		for _, t := range c.Dropped {
			delete(h.temporary, in.key(t))
		}
		for _, t := range c.Created {
			h.addTemporary(in.key(t))
		}
	}
}

func (h *history) addTemporary(key tableKey) {
	if key.schema == "" || len(h.temporary) == maxTemporaryTables {
		return
	}
	if h.temporary == nil {
		h.temporary = map[tableKey]struct{}{}
	}
	h.temporary[key] = struct{}{}
	h.seen.Temporary++
}
