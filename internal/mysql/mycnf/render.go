package mycnf

import (
	"fmt"
	"maps"
	"path"
	"slices"
	"strconv"
	"strings"

	"cnmsql.co/operator/internal/mysql/flavor"
)

// Defaults that users may override.
const (
	// defaultNetTimeout is in seconds: three of flavor.HeartbeatPeriod. The server's default is a minute.
	defaultNetTimeout = 6
	// defaultBinlogExpiry is in seconds, a week. The server's default is a month, enough to fill a small volume.
	defaultBinlogExpiry = 604800
)

// setting is one line of the file.
type setting struct{ key, value string }

// section is a run of settings under a comment of one line.
type section struct {
	comment  string
	settings []setting
}

// Render returns the option file. The same input always gives the same text. It returns an error for an invalid input,
// and for settings that [Target.Check] refuses, in case the caller has not checked them.
func Render(in Input) (string, error) {
	if err := in.validate(); err != nil {
		return "", fmt.Errorf("rendering my.cnf: %w", err)
	}
	if problems := in.check(); len(problems) > 0 {
		lines := make([]string, len(problems))
		for i, p := range problems {
			lines[i] = p.Error()
		}
		return "", fmt.Errorf("rendering my.cnf: %s", strings.Join(lines, "; "))
	}
	var b strings.Builder
	fmt.Fprintf(&b, "# Options of %s for %s %s. Written by the instance manager before each start: changes here are lost.\n", in.InstanceName, in.Server.Dialect().Name, in.Server.Version)
	b.WriteString("\n[mysqld]\n")
	write(&b, section{"Defaults. Parameters override them.", in.defaults()})
	write(&b, section{"Defaults of spec.mysql.tuning. Parameters override them.", in.tuning()})
	write(&b, section{parametersComment, settings(in.Parameters, nil)})
	for _, name := range slices.Sorted(maps.Keys(in.AdditionalFiles)) {
		// Each file starts in the server's section, whichever section the previous file ended in.
		fmt.Fprintf(&b, fileHeading+"%s.\n[mysqld]\n%s\n", strings.TrimSpace(name), strings.TrimSpace(in.AdditionalFiles[name]))
	}
	b.WriteString(managedHeading + "[mysqld]\n")
	for _, s := range in.managed() {
		write(&b, s)
	}
	b.WriteString(in.components())
	return b.String(), nil
}

// Fit returns the input without the user's settings that Render refuses. It is for a server with data when a later
// version refuses what an earlier one accepted: running without a setting is better than not running.
func (in Input) Fit() Input {
	t := in.target()
	parameters, files := map[string]string{}, map[string]string{}
	for _, key := range slices.Sorted(maps.Keys(in.Parameters)) {
		parameters[key] = in.Parameters[key]
		if len(t.Check(parameters)) > 0 {
			delete(parameters, key)
		}
	}
	for name, content := range in.AdditionalFiles {
		if !badText(name) {
			files[name] = t.fitFile(content)
		}
	}
	in.Parameters, in.AdditionalFiles = parameters, files
	if !slices.Contains(binlogFormats, in.BinlogFormat) || in.Mode == GroupReplication {
		in.BinlogFormat = ""
	}
	return in
}

func (in Input) target() Target {
	return Target{Server: in.Server, SemiSync: in.SemiSync.Enabled, BinlogFormat: in.BinlogFormat, Mode: in.Mode}
}

func (in Input) check() []Problem {
	t := in.target()
	problems := t.Check(in.Parameters)
	for _, name := range slices.Sorted(maps.Keys(in.AdditionalFiles)) {
		if badText(name) {
			problems = append(problems, Problem{strconv.Quote(name), "the file name has control characters", "rename it"})
		}
		problems = append(problems, t.CheckFile(name, in.AdditionalFiles[name])...)
	}
	return problems
}

func write(b *strings.Builder, s section) {
	if len(s.settings) == 0 {
		return
	}
	fmt.Fprintf(b, "\n# %s\n", s.comment)
	for _, o := range s.settings {
		b.WriteString(line(o.key, o.value) + "\n")
	}
}

// defaults returns the default settings, except those that the user sets in any spelling.
func (in Input) defaults() []setting {
	set := map[string]bool{}
	for key := range in.Parameters {
		set[identity(key)] = true
	}
	var out []setting
	say := func(key, value string) {
		if !set[identity(key)] {
			out = append(out, setting{key, value})
		}
	}
	add := func(key string, value uint64) { say(key, strconv.FormatUint(value, 10)) }
	own := in.Server.Dialect().Options
	// An explicit size would disable innodb_dedicated_server, and the number of instances only suits the size that it
	// was derived for.
	if !set["innodb_buffer_pool_size"] && !set["innodb_dedicated_server"] {
		size, instances := in.derivedPool()
		add("innodb_buffer_pool_size", size)
		if own.PoolInstances {
			add("innodb_buffer_pool_instances", instances)
		}
	} else if kept := in.keptPoolInstances(); kept > 0 && !set["innodb_dedicated_server"] {
		add("innodb_buffer_pool_instances", kept)
	}
	add("binlog_expire_logs_seconds", defaultBinlogExpiry)
	add(own.NetTimeout, defaultNetTimeout)
	if in.SemiSync.Enabled {
		add("sync_relay_log", 1)
	}
	// Without this only SUPER may create triggers and functions. The restriction protects statement-based replication.
	if in.binlogFormat() == "ROW" {
		say("log_bin_trust_function_creators", "ON")
	}
	say("skip_name_resolve", "ON")
	for _, s := range own.Defaults {
		say(s.Name, s.Value)
	}
	if in.Mode == GroupReplication {
		for _, s := range groupDefaults {
			say(s.key, s.value)
		}
	}
	return out
}

func fromTable(table []flavor.Setting) []setting {
	out := make([]setting, len(table))
	for i, s := range table {
		out[i] = setting{s.Name, s.Value}
	}
	return out
}

func (in Input) managed() []section {
	own := in.Server.Dialect().Options
	return []section{
		{"A server that starts accepts no clients, no writes, and follows nobody: roles are given at run time.", fromTable(own.Startup)},
		{"Identity.", []setting{
			{"server_id", strconv.FormatUint(uint64(in.ServerID), 10)},
			{"report_host", in.ReportHost},
			{"report_port", strconv.Itoa(int(in.Port))},
		}},
		{"Replication.", in.replication()},
		modeSections[in.Mode](in),
		{"Network.", append([]setting{
			{"port", strconv.Itoa(int(in.Port))},
			{"bind_address", "*"},
			{"socket", in.SocketPath},
		}, fromTable(own.Network)...)},
		{"TLS.", in.tls()},
		{"Files.", in.files()},
		{"Plugins.", in.plugins()},
	}
}

func (in Input) replication() []setting {
	binlog, relay := path.Join(in.BinlogDir, "binlog"), path.Join(in.BinlogDir, "relay")
	own := in.Server.Dialect().Options
	out := slices.Concat(fromTable(own.GTID), []setting{
		{"log_bin", binlog},
		{"log_bin_index", binlog + ".index"},
		{"binlog_format", in.binlogFormat()},
		{own.LogReplicaUpdates, "ON"},
		{"relay_log", relay},
		{"relay_log_index", relay + ".index"},
	}, fromTable(own.Replica))
	if !in.Server.CommitOrderPreserved {
		out = append(out, setting{"replica_parallel_type", "LOGICAL_CLOCK"})
	}
	return out
}

// semiSync always loads both plugins, so that semi-sync can be enabled on a running server. Otherwise every server
// would need a restart, and until then no replica could acknowledge and no primary could wait. With both sides off, the
// plugins do nothing.
func (in Input) semiSync() []setting {
	names := in.Server.SemiSync
	out := []setting{
		{"plugin_load_add", names.SourcePlugin},
		{"plugin_load_add", names.ReplicaPlugin},
		{names.SourceEnabled, "OFF"},
		{names.ReplicaEnabled, "OFF"},
		{names.SourceTimeout, strconv.FormatInt(in.SemiSync.TimeoutMillis, 10)},
		{names.WaitForReplicaCount, strconv.Itoa(in.SemiSync.WaitForReplicaCount)},
		{names.WaitPoint, "AFTER_SYNC"},
		{names.WaitNoReplica, "ON"},
	}
	// Built-in semi-sync has no plugins, and no variable for the count.
	out = slices.DeleteFunc(out, func(s setting) bool { return s.key == "" || s.value == "" })
	// A flavor may start with one side on.
	for _, own := range in.Server.Dialect().Options.Startup {
		out = slices.DeleteFunc(out, func(s setting) bool { return s.key == own.Name })
	}
	if in.SemiSync.Enabled {
		out = append(out, setting{"sync_binlog", "1"}, setting{"innodb_flush_log_at_trx_commit", "1"})
	}
	return out
}

func (in Input) tls() []setting {
	if in.TLS == (TLS{}) {
		return nil
	}
	return []setting{{"ssl_ca", in.TLS.CA}, {"ssl_cert", in.TLS.Cert}, {"ssl_key", in.TLS.Key}}
}

func (in Input) files() []setting {
	out := append([]setting{
		{"datadir", in.DataDir},
		{"pid_file", in.PidFile},
		{"tmpdir", in.TmpDir},
	}, fromTable(in.Server.Dialect().Options.Files)...)
	if in.ErrorLog != "" {
		out = append(out, setting{"log_error", in.ErrorLog})
	}
	return out
}
