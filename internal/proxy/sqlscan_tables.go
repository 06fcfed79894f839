package proxy

import "cnmsql.co/operator/internal/mysql/sqltoken"

// tableName is a table's name as it was written. Schema is empty for the current one.
type tableName struct{ Schema, Name string }

// tableChange is what one statement does to tables.
type tableChange struct {
	// Created are temporary. Dropped may be any tables, and need not have existed.
	Created, Dropped []tableName
	// Alters is whether it is an ALTER TABLE that renames nothing.
	Alters bool
}

// parseTableChanges returns the changes of the first statements of a text that has succeeded. It stops at a statement
// after which the rest may not have run as it reads, such as the start of a routine's body, or USE.
func parseTableChanges(mode sqltoken.Mode, text string) (changes []tableChange) {
	for r := mode.Reader(text); !r.Done(); r.Advance() {
		change, understood := parseTableChange(r)
		certain := understood && !r.AfterVersionComment
		for ; certain && !r.Done() && !r.Is(";"); r.Advance() {
			change.Alters = change.Alters && !r.Is("RENAME")
		}
		if !certain {
			break
		}
		changes = append(changes, change)
	}
	return changes
}

func parseTableChange(r *sqltoken.Reader) (c tableChange, understood bool) {
	switch skipPrefix(r); {
	case r.Take("CREATE", "TEMPORARY", "TABLE"), r.Take("CREATE", "OR", "REPLACE", "TEMPORARY", "TABLE"):
		r.Take("IF", "NOT", "EXISTS")
		c.Created = takeTables(r)
	case r.Take("DROP"):
		if r.Skip("TEMPORARY"); r.TakeAny("TABLE", "TABLES") {
			r.Take("IF", "EXISTS")
			c.Dropped = takeTables(r)
		}
	case r.Take("ALTER", "TABLE"):
		c.Alters = true
	default:
		return c, r.Is("SELECT", "WITH", "INSERT", "REPLACE", "UPDATE", "DELETE", "TRUNCATE", "DO", "START", "COMMIT", "ROLLBACK")
	}
	return c, true
}

// takeTables returns nil unless it can read the whole list.
func takeTables(r *sqltoken.Reader) (tables []tableName) {
	for more := true; more; more = r.Take(",") {
		t := tableName{Name: takeName(r)}
		if r.Take(".") {
			t = tableName{Schema: t.Name, Name: takeName(r)}
		}
		if t.Name == "" {
			return nil
		}
		tables = append(tables, t)
	}
	return tables
}

// takeName also takes a string, which in a statement that has succeeded is a name with ANSI_QUOTES.
func takeName(r *sqltoken.Reader) string {
	name, ok := r.TakeName()
	if !ok && r.Kind == sqltoken.String {
		name = r.Value()
		r.Advance()
	}
	return name
}
