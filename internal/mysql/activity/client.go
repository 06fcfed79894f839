package activity

import (
	"bufio"
	"cmp"
	"errors"
	"fmt"
	"io"
	"regexp"
	"strconv"
	"strings"

	"cnmsql.co/operator/internal/mysql/errno"
)

// ClientArguments make the client print escaped rows at once, and continue after an error. The database marks the
// Reader's own statements in the digest table.
func ClientArguments() []string {
	return []string{
		"--batch", "--quick", "--unbuffered", "--force", "--skip-column-names", "--skip-reconnect", "--connect-timeout=35",
		"--database=information_schema",
	}
}

// Error is an error that the client printed.
type Error struct {
	Number  int
	Message string
}

func (e *Error) Error() string { return fmt.Sprintf("error %d: %s", e.Number, e.Message) }

// disconnected reports whether the number is one of the client's own, or MySQL's for an idle timeout.
func (e *Error) disconnected() bool { return e.Number/1000 == 2 || e.Number == int(errno.IdleTimeout) }

// row is a result row without its tag. A missing or NULL column is empty, or 0.
type row []string

var unescape = strings.NewReplacer(`\\`, `\`, `\n`, "\n", `\t`, "\t", `\0`, "\x00")

func (r row) text(column int) string {
	if column >= len(r) || r[column] == "NULL" {
		return ""
	}
	return unescape.Replace(r[column])
}

func (r row) number(column int) int64 {
	n, _ := strconv.ParseInt(r.text(column), 10, 64)
	return n
}

// results collects the rows of several queries by their first column, a constant tag. No line begins with a user's text.
type results struct {
	rows   map[string][]row
	failed []*Error
}

var errorLine = regexp.MustCompile(`^ERROR (\d+)[^:]*: (.*)`)

// maxLine leaves space for a GTID set with many gaps.
const maxLine = 4 << 20

// client is a running command-line client.
type client struct {
	in  io.Writer
	out *bufio.Scanner
}

// query runs statements in one round trip. It returns an error only if the connection is lost.
func (c client) query(into *results, statements ...string) error {
	if len(statements) == 0 {
		return nil
	}
	// If the client has exited, its output has the reason.
	_, _ = io.WriteString(c.in, strings.Join(statements, ";\n")+";\nSELECT 'end' LIMIT 1;\n")
	var last error
	for c.out.Scan() {
		line := c.out.Text()
		if line == "end" {
			return nil
		}
		if match := errorLine.FindStringSubmatch(line); match != nil {
			failure := &Error{Number: int(row(match).number(1)), Message: match[2]}
			if failure.disconnected() {
				return failure
			}
			last, into.failed = failure, append(into.failed, failure)
		} else if tag, columns, isRow := strings.Cut(line, "\t"); isRow {
			into.rows[tag] = append(into.rows[tag], strings.Split(columns, "\t"))
		}
	}
	return cmp.Or(last, c.out.Err(), errors.New("the connection to the Pod was closed"))
}
