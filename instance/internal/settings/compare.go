package settings

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/mycnf"
	"cnmsql.co/operator/instance/mysql"
	"cnmsql.co/operator/instance/protocol"
)

// maxDeviations bounds the size of a report.
const maxDeviations = 32

// compare describes a server from its options, its variables at startup and its latest reading.
func compare(options map[string]mycnf.Requested, baseline map[string]string, now mysql.Settings) *protocol.Settings {
	found := map[string]protocol.Deviation{}
	for name, option := range options {
		if d, deviates := configured(name, option, now.Variables); deviates && !setByManager(name, now.SetBy[name]) {
			found[name] = d
		}
	}
	for name, value := range now.Persisted {
		if _, reported := found[name]; !reported && !same(value, now.Variables[name]) {
			found[name] = protocol.Deviation{Variable: name, Kind: protocol.DeviationPersisted}
		}
	}
	for name, user := range now.SetBy {
		was, known := baseline[name]
		if is := now.Variables[name]; known && is != was && !setByManager(name, user) {
			found[name] = protocol.Deviation{Variable: name, Kind: protocol.DeviationChanged, Expected: shown(was), Actual: shown(is)}
		}
	}
	deviations := slices.SortedFunc(maps.Values(found), func(a, b protocol.Deviation) int { return cmp.Compare(a.Variable, b.Variable) })
	return &protocol.Settings{
		Plugins: names(now.Plugins, mycnf.PluginName), Components: names(now.Components, mycnf.ComponentName),
		Deviations: deviations[:min(len(deviations), maxDeviations)],
	}
}

// configured compares one option with its variable.
func configured(name string, option mycnf.Requested, variables map[string]string) (protocol.Deviation, bool) {
	actual, exists := variables[name]
	if !exists {
		return protocol.Deviation{Variable: name, Kind: protocol.DeviationIgnored}, option.Loose && !mycnf.IsKnownOption(name)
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
func setByManager(name, user string) bool {
	if strings.HasPrefix(name, "gtid_") && !strings.HasPrefix(name, "gtid_executed_") || slices.Contains(roleVariables, name) {
		return true
	}
	return user == api.AccountControl && slices.ContainsFunc(tunedPrefixes, func(prefix string) bool { return strings.HasPrefix(name, prefix) })
}

var (
	// roleVariables follow the role, and the manager restores them if a user changes them.
	roleVariables = []string{"read_only", "super_read_only", "offline_mode"}
	// tunedPrefixes begin the names of the other variables that the manager sets at run time.
	tunedPrefixes = []string{
		"rpl_semi_sync_", "clone_", "sync_binlog", "sync_relay_log", "innodb_flush_log_at_trx_commit",
		"binlog_expire_logs_seconds", "max_binlog_size",
	}
)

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
