package mycnf

import (
	"maps"
	"math"
	"path"
	"slices"
	"strconv"
	"strings"
)

// Headings of a rendered file.
const (
	parametersComment = "Parameters of the Cluster."
	fileHeading       = "\n# Additional file "
	managedHeading    = "\n# From here on all is managed, and wins over what stands above.\n"
)

// split returns the user's part of a rendered file and the managed part. A user's file may repeat any heading, but the
// managed part comes last.
func split(optionFile string) (user, managedPart string) {
	at := strings.LastIndex(optionFile, managedHeading)
	if at < 0 {
		return "", ""
	}
	for _, heading := range []string{fileHeading, "\n# " + parametersComment + "\n"} {
		if from := strings.Index(optionFile[:at], heading); from >= 0 && at-from > len(user) {
			user = optionFile[from:at]
		}
	}
	return user, optionFile[at:]
}

// Requested is the value that a user's option asks for.
type Requested struct {
	Value string
	// Loose reports that the server starts even if it does not know the option.
	Loose bool
}

// UserOptions returns the user's options in a rendered file, by variable name. It leaves out options with a prefix that
// changes their meaning, and those in a section for one version, which this server may not read.
func UserOptions(optionFile string) map[string]Requested {
	user, _ := split(optionFile)
	options := map[string]Requested{}
	all := settings(nil, map[string]string{"": user})
	common := settings(nil, map[string]string{"": strings.ReplaceAll(user, "[mysqld-", "[other-")})
	for _, s := range all {
		name, loose := strings.CutPrefix(plainName(s.key), "loose_")
		if key, value := lookup(all, identity(s.key)); key != s.key || value != s.value || !slices.Contains(common, s) {
			continue
		}
		if name == "skip_name_resolve" || modern(name) == identity(name) {
			options[name] = Requested{s.value, loose}
		}
	}
	return options
}

// Scalar returns the number that a numeric or boolean value stands for. Sizes may have a unit.
func Scalar(value string) (n float64, ok bool) {
	switch value = strings.ToUpper(strings.TrimSpace(value)); value {
	case "ON", "TRUE":
		return 1, true
	case "OFF", "FALSE":
		return 0, true
	}
	if n, err := strconv.ParseFloat(value, 64); err == nil {
		return n, !math.IsNaN(n) && !math.IsInf(n, 0)
	}
	// The server ignores what follows a unit. Here that would turn text such as a password into a number.
	bytes, ok := size(value)
	unit := strings.TrimLeft(value, "0123456789")
	return float64(bytes), ok && slices.Contains([]string{"", "I", "B", "IB"}, unit[min(1, len(unit)):])
}

// Destination is a user's option that names where the server writes.
type Destination struct {
	// Key and Value are as the user wrote them.
	Key, Value string
	// Dir is the directory that must exist and be writable. It is "." for the data directory.
	Dir string
	// Example is a value that works.
	Example string
}

// destinations maps the options that name a file to a value that works.
var destinations = map[string]string{
	"slow_query_log_file": "slow.log", "general_log_file": "general.log", "audit_log_file": "audit.log",
}

// Destinations returns the user's options that name a log file or a temporary directory.
func Destinations(parameters, files map[string]string) []Destination {
	all := settings(parameters, files)
	var found []Destination
	for _, name := range slices.Sorted(maps.Keys(destinations)) {
		if key, value := lookup(all, name); value != "" {
			found = append(found, Destination{key, value, path.Dir(value), destinations[name]})
		}
	}
	if key, value := lookup(all, "innodb_tmpdir"); value != "" {
		found = append(found, Destination{key, value, path.Clean(value), "/var/lib/mysql"})
	}
	return found
}

// Value returns what the user has set an option to, in any spelling. An option with the prefix skip or disable is OFF.
func Value(parameters, files map[string]string, option string) (value string, set bool) {
	key, value := lookup(settings(parameters, files), option)
	if key != "" && strings.TrimPrefix(plainName(key), "loose_") != option {
		value = "OFF"
		if Enabled(parameters, files, option) {
			value = "ON"
		}
	}
	return value, key != ""
}
