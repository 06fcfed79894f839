// Package timezone turns the IANA time zones into rows of the server's time zone tables.
//
// The rules come from Go's time package. It reads the image's /usr/share/zoneinfo, and falls back on the copy that is
// compiled into the program.
package timezone

import (
	_ "embed"
	"slices"
	"strings"
)

// namesText lists the files of Go's lib/time/zoneinfo.zip except Factory. The time package cannot list its zones.
//
//go:embed names.txt
var namesText string

var names = strings.Fields(namesText)

// Canonical returns the IANA spelling of a zone's name, or "" if there is no such zone. Like the server, it ignores
// case. The result is safe in an SQL string.
func Canonical(name string) string {
	if i := slices.IndexFunc(names, func(n string) bool { return strings.EqualFold(n, name) }); i >= 0 {
		return names[i]
	}
	return ""
}

// SetDefault returns the statement that makes a zone the server's default. While the tables lack the zone, it changes
// nothing and does not fail.
func SetDefault(name string) string {
	return "SET GLOBAL time_zone = IF(" + IsLoaded(name) + ", '" + Canonical(name) + "', @@global.time_zone)"
}

// IsLoaded returns an SQL condition that is true if the server knows a zone.
func IsLoaded(name string) string {
	return "CONVERT_TZ('2000-01-01', '+00:00', '" + Canonical(name) + "') IS NOT NULL"
}
