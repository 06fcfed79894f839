package mycnf

import (
	"regexp"
	"strings"

	"cnmsql.co/operator/internal/mysql/timezone"
)

const defaultTimeZone = "default_time_zone"

// unnamedTimeZone matches the time zones that need no tables.
var unnamedTimeZone = regexp.MustCompile(`(?i)^ *(SYSTEM|[+-][0-9]{1,2}:[0-9]{2}) *$`)

func isTimeZone(value string) bool {
	return unnamedTimeZone.MatchString(value) || timezone.Canonical(value) != ""
}

// NamedTimeZone returns the user's default_time_zone if it is a name, such as Europe/Berlin, and otherwise "".
func NamedTimeZone(parameters, files map[string]string) string {
	_, value := lookup(settings(parameters, files), defaultTimeZone)
	return timezone.Canonical(strings.TrimSpace(value))
}

// NamedTimeZoneIn is NamedTimeZone for a rendered option file.
func NamedTimeZoneIn(optionFile string) string {
	user, _ := split(optionFile)
	return NamedTimeZone(nil, map[string]string{"": user})
}

// StartArgs returns the arguments that must follow a rendered option file on mysqld's command line.
//
// The server refuses to start with a default_time_zone that its tables lack, and a new or cloning server has no tables.
// So it starts without a named one, and InitFile sets it before the first client connects.
func StartArgs(optionFile string) []string {
	if NamedTimeZoneIn(optionFile) == "" {
		return nil
	}
	return []string{"--default-time-zone=SYSTEM"}
}

// setTimeZone is the part of InitFile that undoes StartArgs.
func setTimeZone(optionFile string) string {
	if zone := NamedTimeZoneIn(optionFile); zone != "" {
		return timezone.SetDefault(zone) + ";\n"
	}
	return ""
}
