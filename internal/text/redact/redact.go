// Package redact removes passwords from statements, and from the messages and logs that quote them.
//
// Such text may be truncated, or quoted once more as in PREPARE, so it cannot be read as tokens. In doubt, it is cut.
package redact

import (
	"regexp"
	"strings"

	"cnmsql.co/operator/internal/mysql/flavor"
)

const (
	// escaped is white space inside a string, or as the query log shows it.
	escaped = `\\+(?:[nrt]|x[0-9a-f]{2})`
	space   = `(?:[\s\v\x{a0}\x{fffd}]|` + escaped + `)`
	comment = `/\*|\*/|--` + space + `|#`
	// A word can follow the digits of a versioned comment directly.
	begin = `(?:^|[^a-z_-]|` + escaped + `)`
)

// spellings match where a secret can follow, beyond the plain forms that flavor.WithoutPasswords knows.
var spellings = regexp.MustCompile(`(?i)` + strings.Join([]string{
	`IDENTIFIED(?:` + space + `|['",|\\])*(?:(?:BY|VIA|WITH)\b|` + comment + `)`,
	begin + `(?:OLD_)?PASSWORD` + space + `*(?::?=|\(|` + comment + `)`,
	`(?:SET|[,/\d\n])` + space + `*PASSWORD` + space + `+FOR\b`,
	`(?:[(,/\d]|` + space + `)PASSWORD` + space + `*\\*['"]`,
	`(?:MASTER|SOURCE)_PASSWORD\b`,
	// Connection strings of federated tables.
	`\bPWD=`,
	`CONNECTION` + space + `*=?` + space + `*\\*['"]+\w+://|\b(?:mysql|mariadb)://`,
	// Functions that take a key or a password.
	`(?:[AD]ES_(?:EN|DE)CRYPT|VALIDATE_PASSWORD_STRENGTH|ED25519_PASSWORD|KEYRING_KEY_STORE)\b`,
}, "|"))

// Passwords cuts a statement, or a message that quotes one, where its credentials begin.
func Passwords(text string) string {
	text = flavor.WithoutPasswords(text)
	if at := spellings.FindStringIndex(text); at != nil {
		return text[:at[1]] + " <redacted>"
	}
	return text
}

var (
	quotesStatement = regexp.MustCompile(`(?i)\b(?:Query|Statement)(?: \(\w+\))?:|to use near '`)
	// beginsEntry matches a timestamp, or what follows the statement in a crash report.
	beginsEntry = regexp.MustCompile(`^(?:(?:\d{4}-\d\d-\d\d|\d{6})[T ]+\d+:\d\d:\d\d|Connection ID \(thread ID\))`)
)

// ErrorLog redacts the lines of a server's error log, in order. The zero value is ready for use.
type ErrorLog struct{ inStatement bool }

// Line returns false for the further lines of a quoted statement, since a password can be on a line of its own.
func (e *ErrorLog) Line(line string) (string, bool) {
	if e.inStatement && !beginsEntry.MatchString(line) {
		return "", false
	}
	cut := Passwords(line)
	e.inStatement = cut != line || quotesStatement.MatchString(line)
	return cut, true
}
