package querylog

import (
	"bytes"
	"strconv"
)

// header is the text before an entry's statement:
//
//	# Time: 2026-01-02T03:04:05.678901Z            MariaDB omits it within the same second
//	# User@Host: app[app] @  [10.0.0.1]  Id:    12
//	# Query_time: 2.000312  Lock_time: 0.000000    among other lines of this form
//	use shop;                                      if the previous entry had another database
//	SET timestamp=1767323043;
type header []byte

const (
	timePrefix    = "# Time: "
	accountPrefix = "# User@Host: "
)

func hasPrefix(text []byte, prefix string) bool {
	return len(text) >= len(prefix) && string(text[:len(prefix)]) == prefix
}

// between returns the text from after the first open up to the next of the characters in closers.
func between(text []byte, open, closers string) []byte {
	_, text, _ = bytes.Cut(text, []byte(open))
	if end := bytes.IndexAny(text, closers); end >= 0 {
		return text[:end]
	}
	return text
}

func cutLine(text []byte) (line, rest []byte, whole bool) { return bytes.Cut(text, []byte("\n")) }

// headerAt returns the complete header that text begins with, or nil.
func headerAt(text []byte) header {
	rest := text
	if hasPrefix(rest, timePrefix) {
		_, rest, _ = cutLine(rest)
	}
	if !hasPrefix(rest, accountPrefix) {
		return nil
	}
	_, rest, _ = cutLine(rest)
	timed := false
	for hasPrefix(rest, "#") && !hasPrefix(rest, accountPrefix) {
		timed = timed || hasPrefix(rest, "# Query_time: ")
		_, rest, _ = cutLine(rest)
	}
	if hasPrefix(rest, "use ") {
		_, rest, _ = cutLine(rest)
	}
	set, rest, whole := cutLine(rest)
	if !timed || !whole || !hasPrefix(set, "SET ") || !bytes.Contains(set, []byte("timestamp=")) {
		return nil
	}
	return text[:len(text)-len(rest)]
}

// bannerAt returns the size of the three lines that the server writes when it opens the file, or 0 if text does not
// begin with them.
func bannerAt(text []byte) int {
	program, rest, _ := cutLine(text)
	if !bytes.HasSuffix(program, []byte("started with:")) || !hasPrefix(rest, "Tcp port: ") {
		return 0
	}
	_, rest, _ = cutLine(rest)
	columns, rest, whole := cutLine(rest)
	if !whole || !endsBanner(columns) {
		return 0
	}
	return len(text) - len(rest)
}

func endsBanner(line []byte) bool {
	return hasPrefix(line, "Time") && bytes.Contains(line, []byte(" Id Command"))
}

// number returns the value after a label, or 0.
func (h header) number(label string) float64 {
	text := between(h, label, " ;\n")
	if len(text) == 0 || text[0] < '0' || text[0] > '9' {
		return 0
	}
	n, err := strconv.ParseFloat(string(text), 64)
	if err != nil {
		return 0
	}
	return n
}

func (h header) user() []byte     { return between(h, accountPrefix, "[\n") }
func (h header) seconds() float64 { return h.number("\n# Query_time: ") }

// start and end are Unix times.
func (h header) start() float64 { return header(between(h, "\nSET ", "\n")).number("timestamp=") }
func (h header) end() float64   { return h.start() + h.seconds() }

// executed is true if the statement got past the server's parser. False proves nothing.
func (h header) executed() bool {
	return h.number("Lock_time: ")+h.number("Rows_sent: ")+h.number("Rows_examined: ") > 0
}

// database returns the database if the header has it. MariaDB and Percona Server always name it.
func (h header) database() (name []byte, known bool) {
	if bytes.Contains(h, []byte(" Schema: ")) {
		name, _, _ = bytes.Cut(between(h, " Schema: ", "\n"), []byte("  "))
		return name, true
	}
	name = bytes.TrimSuffix(between(h, "\nuse ", "\n"), []byte(";"))
	return name, len(name) > 0
}
