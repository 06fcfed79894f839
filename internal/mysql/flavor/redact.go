package flavor

import "regexp"

// gap is white space or comments between two words. The text may be a message that quotes part of a statement, so it
// cannot be read as tokens.
const gap = `(?:\s|/\*M?!\d*|\*/|/\*(?:[^*]|\*+[^*/])*\*+/|(?:--|#).*\n)`

// credentials matches the words after which a statement can have a password.
var credentials = regexp.MustCompile(`(?i)\bIDENTIFIED` + gap + `+(BY|VIA|WITH)\b|\bSET` + gap + `+PASSWORD\b|` +
	`\bPASSWORD` + gap + `*\(|\bPASSWORD` + gap + `+['"]|\b(MASTER|SOURCE)_PASSWORD\b`)

// WithoutPasswords cuts a statement, or a message that quotes one, where its credentials begin. MariaDB writes account
// statements to the binary log verbatim, and the applier quotes them in its errors.
func WithoutPasswords(text string) string {
	at := credentials.FindStringIndex(text)
	if at == nil {
		return text
	}
	return text[:at[1]] + " <redacted>"
}
