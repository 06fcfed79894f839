package proxy

import (
	"strconv"

	"cnmsql.co/operator/internal/proxy/closing"
)

// The counters of state that a session can give up again. One that a flavor lacks counts as 0.
const (
	temporaryTables = "Com_create_temporary_table"
	alters          = "Com_alter_table"
	renames         = "Com_rename_table"
	prepares        = "Com_prepare_sql"
	immediates      = "Com_execute_immediate"
	// closes counts each statement that is freed, however it was prepared. Com_dealloc_sql would count failures too.
	closes = "Com_stmt_close"
)

// seenState is what the proxy has relayed since the last login or reset.
type seenState struct {
	// Created is how many tables on dialectMySQL, or sequences on dialectMariaDB, are known not to have been temporary.
	Created int
	// Temporary counts the CREATE TEMPORARY TABLE statements whose tables the caller knows to be dropped, unless they
	// were renamed. Altered counts the ALTER TABLE statements that renamed nothing.
	Temporary, Altered int
	// Closed counts the statements that COM_STMT_CLOSE has freed.
	Closed int
	// Opaque is whether a PREPARE or EXECUTE IMMEDIATE may have hidden a change of the session.
	Opaque bool
}

// explain returns an error if the server has counted more, and so may still hold a temporary table or a statement.
func (s seenState) explain(counts map[string]string, d *serverDialect) error {
	count := func(name string) int {
		n, _ := strconv.Atoi(counts[name])
		return n
	}
	switch prepared := count(prepares) + count(immediates); {
	case counts[d.createCounter] != strconv.Itoa(s.Created+s.Temporary-count(temporaryTables)):
		return closing.Because(closing.TemporaryTable, "the session may have a temporary table or sequence")
	case s.Temporary > 0 && count(alters)+count(renames) != s.Altered:
		return closing.Because(closing.TemporaryTable, "the session may have renamed a temporary table")
	case prepared > 0 && s.Opaque:
		return closing.Because(closing.SQLPrepare, "the text of a PREPARE or EXECUTE IMMEDIATE may have changed the session")
	case prepared > 0 && prepared != count(closes)-s.Closed:
		return closing.Because(closing.SQLPrepare, "a PREPARE has failed, or was not deallocated")
	}
	return nil
}
