package dumpfilter

import (
	"fmt"
	"slices"

	"cnmsql.co/operator/internal/mysql/sqlscript"
)

// Uncommitted is the error for a script that ends in a transaction with changes, which the server then rolls back.
type Uncommitted struct {
	// Line is that of the transaction's first change.
	Line int
}

func (u *Uncommitted) Error() string {
	return fmt.Sprintf("the changes from line %d on were rolled back, because the script ends in an open transaction: end it with COMMIT; "+
		"or, for a dry run, with ROLLBACK;", u.Line)
}

// transaction follows the session's transaction. A statement that it does not know counts as a commit, so it may miss
// an open transaction but never invents one.
type transaction struct {
	// begun is set after BEGIN, and manual while autocommit is off.
	begun, manual bool
	// firstChange is the line of the first uncommitted change; 0 if there is none.
	firstChange int
}

// follow records the effect of a statement that the client gets.
func (t *transaction) follow(statement sqlscript.Statement, head []sqlscript.Token) {
	switch {
	case len(head) == 0, isAny(head[0], "SELECT", "SHOW", "USE", "DO", "SAVEPOINT", "RELEASE"):
	case isAny(head[0], "INSERT", "REPLACE", "UPDATE", "DELETE", "LOAD"):
		if (t.begun || t.manual) && t.firstChange == 0 {
			t.firstChange = statement.Line
		}
	case head[0].Is("SET"):
		if value, found := statement.Assigned("autocommit"); found {
			global := slices.ContainsFunc(head, func(t sqlscript.Token) bool { return isAny(t, "GLOBAL", "PERSIST", "PERSIST_ONLY") })
			if t.manual = !global && isAny(value, "0", "OFF", "FALSE"); !t.manual {
				*t = transaction{}
			}
		}
	default:
		begins := head[0].Is("BEGIN") && len(head) <= 2 || head[0].Is("START") && len(head) > 1 && head[1].Is("TRANSACTION")
		t.begun, t.firstChange = begins, 0
	}
}

// atEnd returns the error of a script that ends here; nil if no change is lost.
func (t *transaction) atEnd() error {
	if t.firstChange == 0 {
		return nil
	}
	return &Uncommitted{Line: t.firstChange}
}
