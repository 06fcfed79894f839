package mycnf_test

import (
	"strings"
	"testing"

	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/mysql/mycnf"
)

func TestManagedOptionsAreRefusedInEverySpelling(t *testing.T) {
	for _, key := range []string{
		"super_read_only", "super-read-only", "super_read-only", "SUPER_READ_ONLY", "Super-Read-Only", "super_read_onl", "super-read", "loose-super-read-only",
		"loose_super_read_only", "skip-super-read-only", "skip_super_read_only", "disable-super_read_only", "enable_super_read_only", "maximum-super-read-only",
		"loose-skip-super-read-only", "skip-loose-super-read-only", "loose-loose-super_read_only", "LOOSE-super_read_only", "plugin-super_read_only",
		"read_only", "read-only", "server_id", "server-id", "loose_server-id", "gtid_mode", "gtid-mod", "enforce-gtid-consistency", "log_bin", "log-bin",
		"skip-log-bin", "disable_log_bin", "log_bin_index", "log_replica_updates", "log_slave_updates", "log-slave-updates", "skip-log-slave-updates",
		"skip_replica_start", "skip-slave-start", "skip_slave_start", "relay_log", "relay-log", "relay_log_recovery", "relay-log-index", "relay_log_info_file",
		"relay_log_purge", "datadir", "socket", "port", "bind_address", "bind-address", "report_host", "report-port", "report_user", "plugin_load",
		"plugin-load-add", "plugin_load_add", "rpl_semi_sync_source_enabled", "rpl-semi-sync-master-enabled", "rpl_semi_sync_slave_enabled", "rpl_semi_sync_source",
		"loose-rpl_semi_sync_source_timeout", "plugin-rpl_semi_sync_source_enabled", "plugin_rpl_semi_sync_replica", "ssl_ca", "ssl-cert", "ssl-key", "ssl_capath", "ssl",
		"skip-ssl", "secure_file_priv", "secure-file-priv", "persisted_globals_load", "persisted-globals-load", "disable-persisted-globals-load", "pid_file", "pid-file",
		"init_file", "init-file", "init_slave", "user", "basedir", "innodb_directories", "mysqlx", "skip-mysqlx", "mysqlx_port", "mysqlx-bind-address", "tmpdir", "log_error",
		"log-error", "skip_networking", "skip-networking", "skip_grant_tables", "skip-grant-tables", "replicate_do_db", "replicate-ignore-table", "binlog_do_db",
		"slave_skip_errors", "slave-exec-mode", "replica_parallel_type", "slave_preserve_commit_order", "binlog_format", "offline_mode", "group_replication_group_name",
		"loose-group_replication_start_on_boot", "innodb_force_recovery", "innodb_read_only", "transaction-read-only", "transaction_read_only", "skip-innodb", "chroot", "initialize", "initialize-insecure",
		"initialize_ins", "help", "defaults_file", "defaults-extra-file", "clone", "plugin_clone", "terminology_use_previous", "performance_schema", "skip-performance-schema", "tc_heuristic_recover",
	} {
		problems := mycnf.Target{}.Check(map[string]string{key: "2"})
		if len(problems) != 1 {
			t.Errorf("%s: %d problems", key, len(problems))
			continue
		}
		p := problems[0]
		if p.Key != key || p.Reason == "" || p.Remedy == "" || strings.Contains(p.Reason, "the option name is") {
			t.Errorf("%s: %+v", key, p)
		}
	}
}

func TestUnmanagedOptionsAreAccepted(t *testing.T) {
	parameters := map[string]string{
		"max_connections": "200", "innodb_buffer_pool_size": "1G", "skip_name_resolve": "ON", "loose-audit_log_format": "JSON", "log_bin_trust_function_creators": "ON",
		"binlog_expire_logs_seconds": "3600", "replica_parallel_workers": "8", "slave_compressed_protocol": "ON", "sync_binlog": "0", "sync_relay_log": "0",
		"innodb_flush_log_at_trx_commit": "2", "tls_version": "TLSv1.3", "validate_password.policy": "STRONG", "log_error_verbosity": "3", "read_buffer_size": "1M",
		"sql_mode": "", "init_connect": "SET @a = 1", "slow_query_log": "ON", "port_open_timeout": "1", "admin_port": "33062", "performance_schema_digests_size": "100",
		"event_scheduler": "OFF", "replica_net_timeout": "4", "innodb_doublewrite": "OFF", "require_secure_transport": "ON", "user_statistics": "1",
	}
	if problems := (mycnf.Target{}).Check(parameters); len(problems) != 0 {
		t.Errorf("%v", problems)
	}
}

func TestUserOptionsAreFoundInEverySpelling(t *testing.T) {
	for _, tc := range []struct {
		parameters, files map[string]string
		is                bool
	}{
		{nil, nil, false},
		{map[string]string{"sync_relay_log_info": "1"}, nil, false},
		{map[string]string{"loose-sync-relay-log": "1"}, nil, true},
		{nil, map[string]string{"a.cnf": "# sync_relay_log = 1\n[client]\nsync_relay_log = 1"}, false},
		{nil, map[string]string{"a.cnf": "max_connections=50", "b.cnf": "[mysqldump]\nquick\n[mysqld]\n sync-relay-log = 0 # fast"}, true},
	} {
		if got := mycnf.Sets(tc.parameters, tc.files, "sync_relay_log"); got != tc.is {
			t.Errorf("%v, %q: %t", tc.parameters, tc.files, got)
		}
	}
}

func TestAServerWithoutTLSIsRefused(t *testing.T) {
	for value, good := range map[string]bool{"TLSv1.3": true, "TLSv1.2,TLSv1.3": true, "tlsv1.2, TLSv1.3": true, "": false, "TLSv1": false, "TLSv1.2,TLSv1.1": false, "ON": false} {
		for _, key := range []string{"tls_version", "loose-tls-version"} {
			if problems := (mycnf.Target{}).Check(map[string]string{key: value}); (len(problems) == 0) != good {
				t.Errorf("%s = %q: %v", key, value, problems)
			}
		}
	}
}

// mysqld's own validation accepts these values, but they break connections, cloning or the manager's assumptions.
func TestValuesThatBreakTheOperatorAreRefused(t *testing.T) {
	for _, tc := range []struct {
		key, bad, good string
	}{
		{"tls_ciphersuites", "", "TLS_AES_256_GCM_SHA384"},
		{"protocol_compression_algorithms", "zlib,zstd", "zstd, uncompressed"},
		{"default-time-zone", "Berlin", "+02:00"},
		{"default_time_zone", "Europe/Berlin'", "europe/berlin"},
		{"default_time_zone", "", "system"},
		{"max_allowed_packet", "1M", "64M"},
		{"loose_max_allowed_packet", "2097151", "2097152"},
		{"innodb_flush_method", "nosync", "O_DIRECT"},
		{"replica_max_allowed_packet", "1024", "1G"},
		{"slave-max-allowed-packet", "1M", "512M"},
		{"default_storage_engine", "MyISAM", "innodb"},
		{"default-tmp-storage-engine", "MyISAM", "InnoDB"},
		{"default_tmp_storage_engine", "", "memory"},
		{"transaction_read_only", "ON", "OFF"},
		{"transaction-read-only", "", "0"},
		{"binlog_error_action", "IGNORE_ERROR", "ABORT_SERVER"},
		{"thread_handling", "no-threads", "one-thread-per-connection"},
		{"innodb_buffer_pool_size", "80%", "10Gi"},
		{"innodb-buffer-pool-size", "1.5G", "1536m"},
		{"loose_sort_buffer_size", "10 GB", "10GB"},
		{"innodb_redo_log_capacity", "lots", "8589934592"},
		{"performance_schema_accounts_size", "", "-1"},
	} {
		if problems := (mycnf.Target{}).Check(map[string]string{tc.key: tc.bad}); len(problems) != 1 || problems[0].Remedy == "" {
			t.Errorf("%s = %q: %v", tc.key, tc.bad, problems)
		}
		if problems := (mycnf.Target{}).Check(map[string]string{tc.key: tc.good}); len(problems) != 0 {
			t.Errorf("%s = %q: %v", tc.key, tc.good, problems)
		}
	}
	// These prefixes invert the value.
	for key, value := range map[string]string{"skip_transaction_read_only": "0", "loose-disable-binlog-error-action": "ABORT_SERVER"} {
		if problems := (mycnf.Target{}).Check(map[string]string{key: value}); len(problems) != 1 {
			t.Errorf("%s = %s: %v", key, value, problems)
		}
	}
}

func TestDurabilityIsManagedWithSemiSync(t *testing.T) {
	for _, key := range []string{"sync_binlog", "sync-binlog", "loose_sync_binlog", "innodb_flush_log_at_trx_commit", "innodb-flush-log-at-trx-comm"} {
		if problems := (mycnf.Target{SemiSync: true}).Check(map[string]string{key: "2"}); len(problems) != 1 {
			t.Errorf("%s with semi-sync: %v", key, problems)
		}
		if problems := (mycnf.Target{}).Check(map[string]string{key: "1"}); len(problems) != 0 {
			t.Errorf("%s without semi-sync: %v", key, problems)
		}
	}
}

func TestKeysAndValuesThatDoNotFitALineAreRefused(t *testing.T) {
	for key, value := range map[string]string{
		"":                               "1",
		" x":                             "1",
		"x ":                             "1",
		"x y":                            "1",
		"x=y":                            "1",
		"x\nsuper_read_only":             "OFF",
		"[client]":                       "",
		"!include":                       "/etc/x",
		"--x":                            "1",
		"#x":                             "1",
		"Max_Connections":                "100",
		"é":                              "1",
		"x\x00":                          "1",
		"a":                              "1\nsuper_read_only = OFF",
		"b":                              "1\r",
		"c":                              "1\x00",
		"d":                              "\xff",
		"e":                              "a\tb",
		"f":                              strings.Repeat("x", 4000),
		strings.Repeat("g", 1<<16):       "1",
		strings.Repeat("skip_", 200_000): "1",
	} {
		problems := mycnf.Target{}.Check(map[string]string{key: value})
		if len(problems) != 1 {
			t.Errorf("%.40q = %.40q: %v", key, value, problems)
			continue
		}
		if text := problems[0].Error(); len(text) > 400 || strings.ContainsAny(text, "\n\x00") {
			t.Errorf("%.40q: the message is not printable: %.500q", key, text)
		}
	}
}

func TestValuesOutOfBoundsAreRefused(t *testing.T) {
	for key, values := range map[string][]string{
		"replica_net_timeout": {"3", "61", "0", "", "x", "-1", "5s"}, "slave-net-timeout": {"3600"}, "loose_replica_net_timeout": {"1"}, "max_connections": {"1", "19", "1000000"},
	} {
		for _, value := range values {
			problems := mycnf.Target{}.Check(map[string]string{key: value})
			if len(problems) != 1 || !strings.Contains(problems[0].Remedy, "number from") {
				t.Errorf("%s = %q: %v", key, value, problems)
			}
		}
	}
}

func TestTheSameOptionTwiceIsRefused(t *testing.T) {
	for _, pair := range [][2]string{{"max_connections", "max-connections"}, {"replica_net_timeout", "slave_net_timeout"}, {"loose_x", "x"}, {"name_resolve", "skip_name_resolve"}} {
		problems := mycnf.Target{}.Check(map[string]string{pair[0]: "30", pair[1]: "31"})
		if len(problems) != 1 || !strings.Contains(problems[0].Error(), pair[0]) || !strings.Contains(problems[0].Error(), pair[1]) {
			t.Errorf("%v: %v", pair, problems)
		}
	}
}

func TestOptionsThatTheVersionLacksAreRefused(t *testing.T) {
	for _, c := range []struct {
		version, key string
		lacks        bool
	}{
		{"8.0.42", "expire_logs_days", false}, {"8.4.0", "expire_logs_days", true}, {"8.4.0", "expire-logs-days", true}, {"8.4.0", "loose_expire_logs_days", false},
		{"8.4.0", "default-authentication-plugin", true}, {"8.4.0", "master_info_repository", true}, {"8.4.0", "skip-host-cache", true}, {"8.0.30", "query_cache_size", true},
		{"9.7.4", "innodb_log_file_size", true}, {"8.4.0", "innodb_log_file_size", false},
	} {
		server, err := flavor.Detect(c.version)
		if err != nil {
			t.Fatal(err)
		}
		problems := mycnf.Target{Server: server}.Check(map[string]string{c.key: "1"})
		if (len(problems) == 1) != c.lacks {
			t.Errorf("%s on %s: %v", c.key, c.version, problems)
		}
		if c.lacks && !strings.Contains(problems[0].Reason, c.version) {
			t.Errorf("%v does not name the version", problems[0])
		}
	}
}

func TestProblemsAreSorted(t *testing.T) {
	problems := mycnf.Target{}.Check(map[string]string{"port": "1", "datadir": "/", "user": "x", "read_only": "0"})
	var keys []string
	for _, p := range problems {
		keys = append(keys, p.Key)
	}
	if got := strings.Join(keys, " "); got != "datadir port read_only user" {
		t.Errorf("order %s", got)
	}
}

func TestAdditionalFilesAreHeldToTheSameRules(t *testing.T) {
	for _, c := range []struct{ name, content, at string }{
		{"nothing", "", ""},
		{"comments and blanks", "# super_read_only = OFF\n; port=1\n\n  \t\r\n", ""},
		{"a user's option", "[mysqld]\nmax_connections = 200 # enough\r\ninit_connect='a # b'\n\tskip-name-resolve\n", ""},
		{"bounds behind quotes and comments", "max_connections = \"200\" # x\nreplica_net_timeout='10'", ""},
		{"clients' sections", "[client]\nsocket = /x\nport=1\n[mysql]\nuser = x\n[mysqldump]\nuser = x\n", ""},
		{"sections of what starts servers", "[mysqld_safe]\nlog-error = /x\n[mysqld_multi]\nuser = x\n", ""},
		{"sections of another vendor's server", "[client-server]\nsocket = /x\n[mariadbd-11.8]\nread_only=0\n[galera]\nbind-address=::", ""},
		{"no section", "super_read_only = OFF", "x.cnf:1: super_read_only"},
		{"a section", "[mysqld]\n\n  super-read-only=0", "x.cnf:3: super-read-only"},
		{"the section of a version", "[mysqld-8.4]\nread_only=0", "x.cnf:2: read_only"},
		{"the section of all servers", "[server]\nread_only=0", "x.cnf:2: read_only"},
		{"the section of an engine", "[mysql_cluster]\nbinlog_ignore_db=app", "x.cnf:2: binlog_ignore_db"},
		{"a section in capitals", "[MySQLd]\nread_only=0", "x.cnf:2: read_only"},
		{"back in the server's section", "[client]\nport=1\n[ mysqld ] x\nport=1", "x.cnf:4: port"},
		{"an include", "!include /etc/x.cnf", "x.cnf:1"},
		{"an include of a folder", "  !includedir /etc/x", "x.cnf:1"},
		{"an open section", "[mysqld\nmax_connections=200", "x.cnf:1"},
		{"an invalid name", "[mysqld]\nmax connections = 5", "x.cnf:2: max connections"},
		{"a control character", "[client]\nx=\x00", "x.cnf:2"},
		{"a carriage return inside", "x=1\rsuper_read_only=0", "x.cnf:1"},
		{"an unusual white space character", "\u00a0super_read_only=0", "x.cnf:1"},
		{"a byte order mark", "\ufeff[mysqld]\nx=1", "x.cnf:1"},
		{"a long line", "x=" + strings.Repeat("y", 4000), "x.cnf:1"},
		{"a bound", "max_connections = 1", "x.cnf:1: max_connections"},
		{"an unclosed quote before a comment", "max_connections = '200 # x", "x.cnf:1: max_connections"},
	} {
		problems := mycnf.Target{}.CheckFile("x.cnf", c.content)
		switch {
		case c.at == "" && len(problems) > 0:
			t.Errorf("%s: %v", c.name, problems)
		case c.at != "" && (len(problems) != 1 || !strings.HasPrefix(problems[0].Key, c.at)):
			t.Errorf("%s: %v, want one at %s", c.name, problems, c.at)
		}
	}
}

func TestNoParameterLetsClientsMakeTablesThatAreNotCloned(t *testing.T) {
	for value, allowed := range map[string]bool{
		"myisam, archive,CSV": true, "MyISAM,MRG_MyISAM,ARCHIVE,CSV,BLACKHOLE": true,
		"": false, "MEMORY": false, "MyISAM,ARCHIVE": false, "MRG_MyISAM,ARCHIVE,CSV": false,
	} {
		for _, key := range []string{"disabled_storage_engines", "loose-disabled-storage-engines"} {
			if problems := (mycnf.Target{}).Check(map[string]string{key: value}); (len(problems) == 0) != allowed {
				t.Errorf("%s=%s: %v", key, value, problems)
			}
		}
	}
}

func TestOptionsFixedAtInitializationCannotChange(t *testing.T) {
	for name, tc := range map[string]struct {
		before, after map[string]string
		key           string
	}{
		"the system tablespace":       {nil, systemFile("ibdata1:1G"), "innodb_data_file_path"},
		"a larger one that grows":     {nil, systemFile("ibdata1:1G:autoextend"), "innodb_data_file_path"},
		"a smaller one":               {nil, systemFile("ibdata1:10M"), "innodb_data_file_path"},
		"another file":                {nil, systemFile("ibdata2:12M:autoextend"), "innodb_data_file_path"},
		"a file less":                 {systemFile("ibdata1:12M;ibdata2:50M:autoextend"), nil, "innodb_data_file_path"},
		"room to grow":                {systemFile("ibdata1:12M:autoextend:max:5G"), systemFile("ibdata1:12M:autoextend:max:20G"), ""},
		"no maximum any more":         {systemFile("ibdata1:12M:autoextend:max:5G"), nil, ""},
		"one that did not grow":       {systemFile("ibdata1:1G"), systemFile("ibdata1:1024M:autoextend"), ""},
		"what never started":          {systemFile("ibdata1:1G:autoextend"), nil, ""},
		"not set":                     {nil, map[string]string{"max_connections": "5"}, ""},
		"the default, set explicitly": {nil, map[string]string{"lower_case_table_names": "0"}, ""},
		"another spelling":            {map[string]string{"lower-case-table-names": "1"}, map[string]string{"loose_lower_case_table_names": "1"}, ""},
		"added":                       {nil, map[string]string{"loose-innodb-page-size": "8k"}, "loose-innodb-page-size"},
		"changed":                     {map[string]string{"innodb_page_size": "8k"}, map[string]string{"innodb_page_size": "32k"}, "innodb_page_size"},
		"taken away":                  {map[string]string{"lower_case_table_names": "1"}, nil, "lower_case_table_names"},
		"the default, removed":        {map[string]string{"innodb_page_size": "16384"}, nil, ""},
	} {
		for where, settings := range map[string]func(map[string]string) mycnf.Input{"parameters": parameters, "a file": file} {
			problems := mycnf.CheckChange(parameters(tc.before), settings(tc.after))
			if (len(problems) == 0) != (tc.key == "") || len(problems) == 1 && problems[0].Key != tc.key || len(problems) > 1 {
				t.Errorf("%s, in %s: %v", name, where, problems)
			}
		}
	}
}

func systemFile(path string) map[string]string {
	return map[string]string{"innodb_data_file_path": path}
}

func parameters(of map[string]string) mycnf.Input { return mycnf.Input{Parameters: of} }

// file puts the parameters in an additional file, which overrides the settings before it.
func file(of map[string]string) mycnf.Input {
	in := mycnf.Input{Parameters: map[string]string{}, AdditionalFiles: map[string]string{"a.cnf": "# none\n"}}
	for key, value := range of {
		in.Parameters[key] = "1"
		in.AdditionalFiles["a.cnf"] += key + " = '" + value + "' # so\n"
	}
	return in
}

func TestAFileWithAByteOrderMarkIsRefusedByNameAndOneWithCRLFIsAccepted(t *testing.T) {
	const file = "[mysqld]\r\nmax_connections = 50\r\n\r\n"
	if problems := (mycnf.Target{}).CheckFile("x.cnf", file); len(problems) > 0 {
		t.Errorf("with CRLF: got %v, want no problem", problems)
	}
	if problems := (mycnf.Target{}).CheckFile("x.cnf", "\ufeff"+file); len(problems) != 1 || !strings.Contains(problems[0].Reason, "byte order mark") {
		t.Errorf("with a byte order mark: got %v, want it named", problems)
	}
}
