package dumpfilter

import (
	"bytes"
	"errors"
	"fmt"

	"cnmsql.co/operator/internal/mysql/sqlscript"
)

// ErrDumpIncomplete is the error for a dump that ends between two statements, before its last line.
var ErrDumpIncomplete = errors.New(`the dump is incomplete, and only its beginning was loaded: it lacks its last line, "-- Dump completed". ` +
	"Make or copy it again. To load a part on purpose, remove the comment that names the dump tool")

// gzipMagic begins every gzip file.
const gzipMagic = "\x1f\x8b"

// Delimiter returns the text that would end a further statement.
func (f *Filter) Delimiter() string { return f.scanner.Delimiter() }

// whole returns the piece to pass on, or refuses one that may be only the beginning of a statement.
func (f *Filter) whole(statement sqlscript.Statement) (sqlscript.Statement, error) {
	first := !f.begun
	f.begun = f.begun || len(statement.SQL) > 0
	switch {
	case first && bytes.HasPrefix(statement.Raw, []byte(gzipMagic)):
		return statement, &Refusal{Line: 1, Reason: "the input is compressed: pipe it through gunzip"}
	case !statement.Unfinished, first && isQueryLine(statement):
		return statement, nil
	case isQuit(statement):
		return sqlscript.Statement{}, nil
	}
	return statement, &Refusal{Line: statement.Line, Reason: fmt.Sprintf(
		"the input ends inside this statement or comment, so it may have been cut off. If it is complete, end it with %s", f.Delimiter())}
}

// isQueryLine reports whether a statement is a query that ends with its line, as from echo.
func isQueryLine(statement sqlscript.Statement) bool {
	head := statement.Tokens(1)
	return len(head) == 1 && isAny(head[0], "SELECT", "SHOW") && bytes.HasSuffix(statement.Raw, []byte("\n"))
}

func isQuit(statement sqlscript.Statement) bool {
	head := statement.Tokens(2)
	return len(head) == 1 && isAny(head[0], "QUIT", "EXIT")
}
