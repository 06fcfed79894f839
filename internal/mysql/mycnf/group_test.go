package mycnf_test

import (
	"strings"
	"testing"

	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/mysql/mycnf"
)

func member(t *testing.T, version string) mycnf.Input {
	t.Helper()
	server, err := flavor.Detect(version)
	if err != nil {
		t.Fatal(err)
	}
	return mycnf.Input{
		Server: server, InstanceName: "demo-1", ServerID: 1, ReportHost: "demo-1.ns.svc", Port: 3306,
		DataDir: "/data", BinlogDir: "/log", SocketPath: "/run/s", PidFile: "/run/pid", TmpDir: "/tmp", Mode: mycnf.GroupReplication,
		Group: mycnf.Group{
			Name: "6f1d3c52-8a47-4b0e-9c35-2e7a5d90b1c4", Consistency: "BEFORE", ExitStateAction: "READ_ONLY",
			TLS: mycnf.TLS{CA: "/tls/ca", Cert: "/tls/crt", Key: "/tls/key"},
		},
	}
}

func TestTheOptionsOfAMember(t *testing.T) {
	in := member(t, "8.4.2")
	in.Parameters = map[string]string{"group-replication-member-expel-timeout": "5"}
	text, err := mycnf.Render(in)
	if err != nil {
		t.Fatal(err)
	}
	for line, want := range map[string]bool{
		"group_replication_local_address = demo-1.ns.svc:3306": true,
		"group_replication_start_on_boot = OFF":                true,
		"group_replication_consistency = BEFORE":               true,
		"group_replication_unreachable_majority_timeout = 10":  true,
		"group-replication-member-expel-timeout = 5":           true,
		"super_read_only = ON":                                 true,
		"sync_binlog = 1":                                      true,
		"group_replication_member_expel_timeout":               false,
		"group_replication_group_seeds":                        false,
		"semisync":                                             false,
		"rpl_semi_sync":                                        false,
	} {
		if strings.Contains(text, line) != want {
			t.Errorf("has %q: %t", line, !want)
		}
	}
}

func TestAMemberIsNotRenderedFromBadInput(t *testing.T) {
	for want, spoil := range map[string]func(*mycnf.Input){
		"8.0.29":             func(in *mycnf.Input) { in.Server = member(t, "8.0.28").Server },
		"cannot run Group":   func(in *mycnf.Input) { in.Server = member(t, "11.8.3-MariaDB").Server },
		"control characters": func(in *mycnf.Input) { in.Group.Name = "a\nskip_grant_tables" },
		"absolute paths":     func(in *mycnf.Input) { in.Group.TLS.Key = "" },
		"format ROW":         func(in *mycnf.Input) { in.BinlogFormat = "MIXED" },
	} {
		in := member(t, "9.7.4")
		spoil(&in)
		if _, err := mycnf.Render(in); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("want an error with %q, got %v", want, err)
		}
	}
}

func TestTheParametersOfAGroup(t *testing.T) {
	target := mycnf.Target{Server: member(t, "8.0.33").Server, Mode: mycnf.GroupReplication}
	for _, c := range []struct{ key, value, remedy string }{
		{"group_replication_member_expel_timeout", "5", ""},
		{"loose-group-replication-flow-control-mode", "disabled", ""},
		{"group_replication_message_cache_size", "256M", ""},
		{"group_replication_transaction_size_limit", "0", ""},
		{"sql_require_primary_key", "OFF", ""},
		{"sync_binlog", "1", ""},
		{"sync_binlog", "0", "set it to 1"},
		{"innodb_flush_log_at_trx_commit", "2", "set it to 1"},
		{"group_replication_message_cache_size", "64M", "128M"},
		{"group_replication_flow_control_mode", "sometimes", "QUOTA"},
		{"group_replication_unreachable_majority_timeout", "0", "from 1"},
		{"skip_group_replication_unreachable_majority_timeout", "10", "only the group's"},
		{"group_replication_consistency", "AFTER", "groupReplication.consistency"},
		{"loose_group_replication_bootstrap_group", "ON", "only the group's"},
		{"group_replication_member_weight", "70", "preferredPrimary"},
		{"group_replication", "OFF", "remove it"},
		{"rpl_semi_sync_source_wait_point", "AFTER_SYNC", "remove it"},
		{"replicate_ignore_db", "d", "remove it"},
		{"master_info_repository", "FILE", "remove it"},
		{"transaction_write_set_extraction", "OFF", "remove it"},
	} {
		parameters := map[string]string{c.key: c.value}
		problems := target.Check(parameters)
		if c.remedy == "" && len(problems)+len(target.Strangers(parameters, nil)) > 0 ||
			c.remedy != "" && (len(problems) != 1 || !strings.Contains(problems[0].Remedy, c.remedy)) {
			t.Errorf("%s = %s: %v", c.key, c.value, problems)
		}
	}
	if len((mycnf.Target{}).Check(map[string]string{"group_replication_member_expel_timeout": "5"})) != 1 {
		t.Error("an option of the plugin is accepted outside a group")
	}
}
