package proxy

import (
	"strconv"

	"cnmsql.co/operator/internal/mysql/sqltoken"
)

// killStatement is a KILL statement.
type killStatement struct {
	// ID is the connection ID, between Before and After in the text. It is 0 if the statement names its target otherwise.
	ID            uint32
	Before, After string
	// Query is whether the target's connection stays open.
	Query bool
}

// parseKill reads a text that is one KILL statement. It reports false if the target may be a computed connection ID.
func parseKill(mode sqltoken.Mode, text string) (k killStatement, ok bool) {
	r := mode.Reader(text)
	if skipPrefix(r); !r.Take("KILL") {
		return k, false
	}
	r.Skip("HARD", "SOFT", "CONNECTION")
	k.Query = r.Take("QUERY")
	if r.TakeAny("USER", "ID") {
		return k, true
	}
	if !r.Take("CONNECTION_ID", "(", ")") {
		r.Skip("(")
		id, err := strconv.ParseUint(r.Value(), 10, 32)
		if err != nil {
			return k, false
		}
		k.ID, k.Before, k.After = uint32(id), text[:r.Start], text[r.End():]
		r.Advance()
	}
	r.Skip(")", ";")
	return k, r.Done()
}

// softenKill returns the text with SOFT added, if it begins with a KILL that says neither HARD nor SOFT. On MariaDB a hard kill
// reports success for commits that no replica has acknowledged.
func softenKill(mode sqltoken.Mode, text string) string {
	r := mode.Reader(text)
	if skipPrefix(r); !r.Take("KILL") || r.TakeAny("HARD", "SOFT") {
		return text
	}
	return text[:r.Taken] + " SOFT " + text[r.Taken:]
}

// parseUse returns the schema of a text that is one USE statement.
func parseUse(mode sqltoken.Mode, text string) (schema string, ok bool) {
	r := mode.Reader(text)
	if skipPrefix(r); !r.Take("USE") {
		return "", false
	}
	schema, ok = r.TakeName()
	r.Skip(";")
	return schema, ok && r.Done() && !r.AfterVersionComment
}

// skipPrefix takes MariaDB's SET STATEMENT ... FOR.
func skipPrefix(r *sqltoken.Reader) {
	for r.Take("SET", "STATEMENT") {
		for depth := 0; !r.Done() && !r.Is(";") && (depth > 0 || !r.Take("FOR")); r.Advance() {
			if r.Is("(") {
				depth++
			} else if r.Is(")") {
				depth--
			}
		}
	}
}
