package survey

import (
	"regexp"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"
)

// The functions in this file give one spelling to what the series show differently.

// unless returns the empty string for a default value.
func unless(value string, defaults ...string) string {
	if slices.Contains(defaults, value) {
		return ""
	}
	return value
}

// text escapes bytes that JSON would replace.
func text(value string) string {
	if utf8.ValidString(value) {
		return value
	}
	return strconv.Quote(value)
}

// narrow replaces four-byte characters, which only some servers show in information_schema. Others show one or four
// question marks.
func narrow(value string) string {
	if !mayBeLossy(value) {
		return text(value)
	}
	return lostCharacters.ReplaceAllString(text(value), "?")
}

var lostCharacters = regexp.MustCompile(`[?\x{10000}-\x{10FFFF}]+`)

func mayBeLossy(shown string) bool {
	return strings.ContainsFunc(shown, func(r rune) bool { return r == '?' || r > 0xFFFF })
}

func collation(name string) string { return strings.Replace(name, "utf8_", "utf8mb3_", 1) }

var displayWidth = regexp.MustCompile(`^([a-z]*int|year)\(\d+\)( unsigned)?$`)

// dataType keeps the display widths that clients act on.
func dataType(shown string) string {
	switch {
	case shown == "geomcollection":
		return "geometrycollection"
	case shown != "tinyint(1)" && displayWidth.MatchString(shown):
		return displayWidth.ReplaceAllString(shown, "$1$2")
	}
	return narrow(strings.TrimSuffix(shown, " /* mariadb-5.3 */"))
}

// retiredModes do not exist in MySQL 8.0. A server lists the parts of a combination beside its name.
var retiredModes = strings.Fields("NO_AUTO_CREATE_USER NO_FIELD_OPTIONS NO_KEY_OPTIONS NO_TABLE_OPTIONS DB2 MAXDB MSSQL MYSQL323 MYSQL40 ORACLE POSTGRESQL")

func (c *catalog) sqlMode(shown string) string {
	modes := slices.DeleteFunc(strings.Split(shown, ","), func(m string) bool { return !c.Dialect.IsMariaDB() && slices.Contains(retiredModes, m) })
	if i := slices.Index(modes, "INVALID_DATES"); i >= 0 { // its name in mysql.proc
		modes[i] = "ALLOW_INVALID_DATES"
	}
	slices.Sort(modes)
	return strings.Join(modes, ",")
}

var unescape = strings.NewReplacer(`\\`, `\`, `\'`, `'`, `\n`, "\n", `\r`, "\r", `\0`, "\x00", `\Z`, "\x1a")

// expression undoes what MySQL's data dictionary does to the expressions of a table: it escapes them like a string, and
// takes each byte for a character.
func (c *catalog) expression(shown string) string {
	if !c.hasDictionary() || shown == "" {
		return shown
	}
	shown = unescape.Replace(shown)
	var raw []byte
	for _, r := range shown {
		if r > 0xFF {
			return shown
		}
		raw = append(raw, byte(r))
	}
	if !utf8.Valid(raw) {
		return shown
	}
	return string(raw)
}
