package mycnf

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"cnmsql.co/operator/internal/mysql/flavor"
)

// Problem is a rejected setting. Error joins its three parts into a message for the user.
type Problem struct {
	// Key is the parameter as the user wrote it. In a file it is "name:line: option".
	Key string
	// Reason says what is wrong, without repeating the value.
	Reason string
	// Remedy says what to do.
	Remedy string
}

// Error returns the problem as one line.
func (p Problem) Error() string { return fmt.Sprintf("%s: %s: %s", p.Key, p.Reason, p.Remedy) }

// Target describes the server that settings are meant for. With the zero value, the checks find only what is wrong on
// every server.
type Target struct {
	// Server is the version; the zero value is an unknown one. With only Flavor set, the flavor is known.
	Server flavor.Server
	// SemiSync is true if semi-synchronous replication is enabled.
	SemiSync bool
	// BinlogFormat is the Cluster's; empty means ROW.
	BinlogFormat string
	// Mode is the Cluster's.
	Mode Mode
}

// Check returns the problems of user parameters, sorted by key: managed options in any spelling, options that the
// version has removed, values out of bounds, and text that cannot be written to an option file.
func (t Target) Check(parameters map[string]string) []Problem {
	var problems []Problem
	seen := map[string]string{}
	for _, key := range slices.Sorted(maps.Keys(parameters)) {
		if p, bad := t.checkOption(key, parameters[key]); bad {
			problems = append(problems, p)
			continue
		}
		if first, twice := seen[identity(key)]; twice {
			problems = append(problems, Problem{key, fmt.Sprintf("it is the same option as %s", first), "keep one of them"})
		}
		seen[identity(key)] = key
	}
	return problems
}

// checkOption returns the first problem of one option.
func (t Target) checkOption(key, value string) (Problem, bool) {
	shown := strings.ToValidUTF8(fmt.Sprintf("%.80s", key), "?")
	if badText(key) {
		shown = strconv.QuoteToASCII(shown)
	}
	if len(key) > maxKey {
		return Problem{shown, "the option name is too long", "remove it"}, true
	}
	if r, found := t.ruleFor(key); found && !r.allows(key, value) && !t.redundant(key, value) {
		return Problem{shown, r.Reason, r.Remedy}, true
	}
	switch {
	case !isKey(key):
		return Problem{shown, "the option name is invalid", "write it in lower case, with letters, digits, underscores, dashes and dots only"}, true
	case badText(value):
		return Problem{shown, "the value contains a line break, a control character or invalid UTF-8", "write it on one line"}, true
	case len(line(key, value)) > maxLine:
		return Problem{shown, "the value is too long for an option file", fmt.Sprintf("keep it below %d bytes", maxLine)}, true
	}
	if reason, remedy, refused := t.foreign(key); refused {
		return Problem{shown, reason, remedy}, true
	}
	return t.checkValue(shown, key, value)
}

// checkValue returns the first problem of an option that users may set.
func (t Target) checkValue(shown, key, value string) (Problem, bool) {
	names := spellings(key)
	for _, name := range names {
		if b, bounded := bounds[name]; bounded && !b.holds(value) {
			return Problem{shown, b.reason, fmt.Sprintf("use a number from %d to %d", b.least, b.most)}, true
		}
	}
	for _, r := range valueRules {
		if r.about(names) && !r.good(value) {
			return Problem{shown, r.reason, r.remedy}, true
		}
	}
	if t.Server != (flavor.Server{}) {
		if r, lacks := t.Server.Lacks(plainName(key)); lacks {
			return Problem{shown, fmt.Sprintf("%s %s no longer has this option and would not start", t.Server.Dialect().Name, t.Server.Version), r.Use}, true
		}
	}
	return Problem{}, false
}

// plainName normalizes the case and dashes of a key, but keeps the words master and slave. It also keeps the prefix
// loose-, which allows the option to be unknown.
func plainName(key string) string { return strings.ReplaceAll(strings.ToLower(key), "-", "_") }

// bound limits a number that users may set.
type bound struct {
	least, most uint64
	reason      string
}

// bounds are the limits of options that users may set, by name as spellings returns it.
var bounds = map[string]bound{
	// At least two of flavor.HeartbeatPeriod; at most the server's own default.
	"replica_net_timeout": {4, 60, "replicas would detect a failed primary too late or too early"},
	"max_connections":     {20, 100_000, "the instance manager and the replicas need connections of their own"},

	groupPrefix + "member_expel_timeout":         {0, 3600, "it is a number of seconds, at most an hour"},
	groupPrefix + "unreachable_majority_timeout": {1, 3600, "without a timeout, commits on a primary that lost its majority would hang forever"},
	groupPrefix + "recovery_reconnect_interval":  {1, 3600, "it is the number of seconds between attempts to catch up"},
	groupPrefix + "recovery_retry_count":         {1, 1000, "a member that cannot catch up must give up, so that the reason is reported"},
}

func (b bound) holds(value string) bool {
	n, err := strconv.ParseUint(strings.TrimSpace(value), 10, 64)
	return err == nil && n >= b.least && n <= b.most
}
