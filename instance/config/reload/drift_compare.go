package reload

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/server/mysql"
	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/mysql/mycnf"
	"cnmsql.co/operator/internal/protocol"
)

// maxDeviations bounds the size of a report.
const maxDeviations = 32

// compare describes a server from its options, its variables at startup and its latest reading.
func compare(dialect *flavor.Dialect, options map[string]mycnf.Requested, baseline map[string]string, now mysql.Settings) *protocol.Settings {
	found := map[string]protocol.Deviation{}
	for name, option := range options {
		if d, deviates := configured(dialect, name, option, now.Variables); deviates && !setByManager(dialect, name, now.SetBy) {
			found[name] = d
		}
	}
	for name, value := range now.Persisted {
		if _, reported := found[name]; !reported && !same(value, now.Variables[name]) {
			found[name] = protocol.Deviation{Variable: name, Kind: protocol.DeviationPersisted}
		}
	}
	for name := range now.SetBy {
		was, known := baseline[name]
		if is := now.Variables[name]; known && is != was && !setByManager(dialect, name, now.SetBy) {
			found[name] = protocol.Deviation{Variable: name, Kind: protocol.DeviationChanged, Expected: shown(was), Actual: shown(is)}
		}
	}
	deviations := slices.SortedFunc(maps.Values(found), func(a, b protocol.Deviation) int { return cmp.Compare(a.Variable, b.Variable) })
	return &protocol.Settings{
		Plugins: names(now.Plugins, mycnf.PluginName), Components: names(now.Components, mycnf.ComponentName),
		Deviations: deviations[:min(len(deviations), maxDeviations)], AccountVariables: accountVariables(now.Variables),
	}
}

// accountVariables returns protocol.Settings.AccountVariables.
func accountVariables(all map[string]string) map[string]string {
	var out map[string]string
	for _, name := range []string{"lower_case_table_names", "partial_revokes", "skip_name_resolve"} {
		if value, exists := all[name]; exists {
			if out == nil {
				out = map[string]string{}
			}
			out[name] = value
		}
	}
	return out
}

// configured compares one option with its variable.
func configured(dialect *flavor.Dialect, name string, option mycnf.Requested, variables map[string]string) (protocol.Deviation, bool) {
	actual, exists := variables[name]
	if !exists {
		target := mycnf.Target{Server: flavor.Server{Flavor: dialect.Flavor}}
		return protocol.Deviation{Variable: name, Kind: protocol.DeviationIgnored}, option.Loose && !target.Knows(name)
	}
	want, wantScalar := mycnf.Scalar(option.Value)
	got, gotScalar := mycnf.Scalar(actual)
	// With -1, and for a size or count with 0, the user leaves the value to the server.
	automatic := want < 0 || option.Value == "0" && slices.Contains(autosized, name)
	return protocol.Deviation{Variable: name, Kind: protocol.DeviationAdjusted, Expected: shown(option.Value), Actual: shown(actual)},
		wantScalar && gotScalar && want != got && !automatic
}

// autosized are the variables that the server sizes itself if they are 0.
var autosized = []string{"back_log", "innodb_buffer_pool_instances", "innodb_open_files", "max_relay_log_size", "open_files_limit"}

// setByManager reports whether the value is the instance manager's, or a session's rather than a setting. The account
// alone does not prove that: the manager's own SET SESSION overwrites the record of a user's SET GLOBAL.
//
// A server that does not record the account has an empty one in setBy. Its tuned variables count as the manager's.
func setByManager(dialect *flavor.Dialect, name string, setBy map[string]string) bool {
	if isPosition(name) || slices.Contains(dialect.Options.RoleVariables, name) {
		return true
	}
	user, set := setBy[name]
	return set && (user == api.AccountControl || user == "") && slices.ContainsFunc(tunedPrefixes, func(prefix string) bool { return strings.HasPrefix(name, prefix) })
}

var (
	// gtidSettings begin the names of the gtid_ variables that are settings rather than positions.
	gtidSettings = []string{"gtid_executed_", "gtid_strict_mode", "gtid_domain_id", "gtid_ignore_duplicates"}
	// tunedPrefixes begin the names of the other variables that the manager sets at run time.
	tunedPrefixes = []string{
		"rpl_semi_sync_", "clone_", "sync_binlog", "sync_relay_log", "innodb_flush_log_at_trx_commit",
		"binlog_expire_logs_seconds", "max_binlog_size", "group_replication_group_seeds", "group_replication_bootstrap_group",
	}
)

func isPosition(name string) bool {
	return strings.HasPrefix(name, "gtid_") && !slices.ContainsFunc(gtidSettings, func(prefix string) bool { return strings.HasPrefix(name, prefix) })
}

func same(a, b string) bool {
	x, xScalar := mycnf.Scalar(a)
	y, yScalar := mycnf.Scalar(b)
	return strings.EqualFold(a, b) || xScalar && yScalar && x == y
}

// shown returns a value if it cannot be a secret.
func shown(value string) string {
	if _, scalar := mycnf.Scalar(value); scalar && len(value) <= 32 {
		return value
	}
	return ""
}

func names(list []string, name func(string) string) []string {
	var out []string
	for _, item := range list {
		out = append(out, name(item))
	}
	slices.Sort(out)
	return slices.Compact(out)
}
