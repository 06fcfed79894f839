package activity

import (
	"errors"
	"regexp"
	"strconv"
	"strings"
)

// This file reads the open transactions from SHOW ENGINE INNODB STATUS.
//
// It stands in for information_schema.INNODB_TRX. On MySQL 9.7, every read of that table fails while a transaction runs a
// statement that is not valid utf8mb3. No other table has the number of rows that a transaction has changed. The status
// leaves out the transactions that have only read.

const (
	// EngineStatusQuery returns one row: Engine, an empty name, and the status. It needs the PROCESS privilege.
	EngineStatusQuery = "SHOW ENGINE INNODB STATUS"
	// Engine is the first column of that row.
	Engine = "InnoDB"
)

// EngineTransaction is an open transaction of a session.
type EngineTransaction struct {
	ID                                         string
	Session, Seconds, RowsLocked, RowsModified int64
	WaitsForRow                                bool
}

// entry matches the lines that precede a transaction's statement. A statement that imitates them can add a transaction,
// but cannot hide one.
var entry = regexp.MustCompile(`\n---TRANSACTION (\d+), ACTIVE (?:\(PREPARED\) )?(\d+) sec.*\n` +
	`(?:mysql tables in use .*\n)?((?:[^-\n].*\n)??)(?:ROLLING BACK |COMMITTING )?MySQL thread id (\d+),`)

var (
	rowLocks    = regexp.MustCompile(`(\d+) row lock\(s\)`)
	undoEntries = regexp.MustCompile(`undo log entries (\d+)`)
)

var errIncomplete = errors.New("the InnoDB status does not list all transactions")

// EngineTransactions parses a status. The server cuts it to 1 MB, at the start of the list or at its own end. The transactions
// that remain are then returned with an error.
func EngineTransactions(status string) (open []EngineTransaction, err error) {
	for _, m := range entry.FindAllStringSubmatch(status, -1) {
		open = append(open, EngineTransaction{
			ID: m[1], Session: number(m[4]), Seconds: number(m[2]), WaitsForRow: strings.HasPrefix(m[3], "LOCK WAIT"),
			RowsLocked: count(rowLocks, m[3]), RowsModified: count(undoEntries, m[3]),
		})
	}
	if !strings.Contains(status, "\nLIST OF TRANSACTIONS FOR EACH SESSION:\n") || !strings.Contains(status, "\nEND OF INNODB MONITOR OUTPUT\n") {
		err = errIncomplete
	}
	return open, err
}

// count finds a counter. The server leaves out one that is 0.
func count(counter *regexp.Regexp, line string) int64 {
	if m := counter.FindStringSubmatch(line); m != nil {
		return number(m[1])
	}
	return 0
}

func number(digits string) int64 {
	n, _ := strconv.ParseInt(digits, 10, 64) // an overflow gives the maximum
	return n
}
