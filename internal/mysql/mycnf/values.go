package mycnf

import (
	"regexp"
	"slices"
	"strings"
)

// valueRule constrains the value of an option.
type valueRule struct {
	name           string // as spellings returns it; a leading asterisk matches any prefix
	good           func(value string) bool
	reason, remedy string
}

// about reports whether the rule covers any interpretation of a key.
func (r valueRule) about(spellings []string) bool {
	end, family := strings.CutPrefix(r.name, "*")
	return slices.ContainsFunc(spellings, func(name string) bool { return name == end || family && strings.HasSuffix(name, end) })
}

var valueRules = []valueRule{
	// Without a valid version, the server starts without TLS.
	{"tls_version", regexp.MustCompile(`(?i)^ *TLSv1\.[23]( *, *TLSv1\.[23])* *$`).MatchString, "replication requires TLS", "use TLSv1.2, TLSv1.3 or both, separated by a comma"},
	{"tls_ciphersuites", func(v string) bool { return strings.TrimSpace(v) != "" }, "replication requires TLS, and an empty list disables every TLS 1.3 cipher suite", "remove it or list at least one cipher suite"},
	{refusedEngines, func(v string) bool { return lists(v, notCloned...) }, "CLONE copies only InnoDB data, so tables of other engines would be empty on new replicas", "keep " + strings.Join(notCloned, ", ") + " in the list"},
	{"protocol_compression_algorithms", func(v string) bool { return lists(v, "uncompressed") }, "the instance manager connects without compression and would be refused", "keep uncompressed in the list"},
	{defaultTimeZone, isTimeZone, "it is not a time zone, and mysqld would not start", "use an IANA name such as Europe/Berlin, an offset such as +02:00, or SYSTEM"},
	{"max_allowed_packet", atLeast(2 << 20), "cloning a new instance would fail", "use 2M or more"},
	{"replica_max_allowed_packet", atLeast(2 << 20), "replication would stop at the first larger event", "remove it; the default, 1G, is the maximum"},
	{"default_storage_engine", isInnoDB, "the operator relies on InnoDB", "remove it"},
	{"enforce_storage_engine", func(v string) bool { return isInnoDB(v) || strings.TrimSpace(v) == "" }, "the operator relies on InnoDB", "remove it; with an sql_mode without NO_ENGINE_SUBSTITUTION, tables of other engines become InnoDB"},
	{"default_tmp_storage_engine", regexp.MustCompile(`(?i)^ *(InnoDB|MEMORY) *$`).MatchString, "clients could not create temporary tables", "remove it, or use MEMORY and remove that engine from " + refusedEngines},
	{"thread_handling", func(v string) bool { return !strings.EqualFold(strings.TrimSpace(v), "no-threads") }, "only the instance manager could connect", "remove it"},
	{"innodb_flush_method", func(v string) bool { return !strings.EqualFold(strings.TrimSpace(v), "nosync") }, "commits would not be flushed to disk", "remove it"},
	{groupPrefix + "message_cache_size", atLeast(128 << 20), "mysqld would raise it to its minimum", "use 128M or more"},
	{groupPrefix + "flow_control_mode", regexp.MustCompile(`(?i)^ *(QUOTA|DISABLED) *$`).MatchString, "the plugin would not load", "use QUOTA or DISABLED"},
	{groupPrefix + "transaction_size_limit", isSize, notASize, asASize},
	{"*_size", isSize, notASize, asASize},
	{"innodb_redo_log_capacity", isSize, notASize, asASize},
}

const (
	notASize = "mysqld cannot parse the value as a size and would not start"
	asASize  = "use a whole number with an optional K, M, G or T, such as 1536M instead of 1.5G"
)

func atLeast(least uint64) func(value string) bool {
	return func(v string) bool { n, is := size(strings.TrimSpace(v)); return is && n >= least }
}

// isSize also accepts -1, with which the server chooses some sizes itself.
func isSize(v string) bool {
	v = strings.TrimSpace(v)
	_, is := size(v)
	return is || v == "-1"
}

func isInnoDB(v string) bool { return strings.EqualFold(strings.TrimSpace(v), "InnoDB") }

// refusedEngines is the option that lists the engines in which no table can be created.
const refusedEngines = "disabled_storage_engines"

// notCloned lists the engines whose data the clone plugin omits. It copies only InnoDB data.
var notCloned = []string{"MyISAM", "ARCHIVE", "CSV"}

// lists reports whether a comma-separated list contains all of these, in any case.
func lists(value string, all ...string) bool {
	there := strings.Split(strings.ToLower(strings.ReplaceAll(value, " ", "")), ",")
	return !slices.ContainsFunc(all, func(one string) bool { return !slices.Contains(there, strings.ToLower(one)) })
}
