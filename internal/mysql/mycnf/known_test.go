package mycnf_test

import (
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"cnmsql.co/operator/internal/mysql/mycnf"
)

func TestMisspelledOptionsGetSuggestions(t *testing.T) {
	for key, meant := range map[string]string{
		"max_conections": "max_connections", "innodb-bufer-pool-size": "innodb_buffer_pool_size", "slave_net_timeuot": "replica_net_timeout",
		"no_such_variable": "", "validate_password.length": "", "sqlmode": "sql_mode", "skip_name_resolv": "skip_name_resolve",
	} {
		want := []mycnf.Stranger{{Key: key, Meant: meant}}
		if diff := cmp.Diff(want, (mycnf.Target{}).Strangers(map[string]string{key: "1", "max_connections": "50"}, nil)); diff != "" {
			t.Error(diff)
		}
		if diff := cmp.Diff(want, (mycnf.Target{}).Strangers(nil, map[string]string{"a.cnf": "# x = 1\n;y = 1\n" + key + " = 1\n[client]\nz = 1\n"})); diff != "" {
			t.Errorf("in a file: %s", diff)
		}
	}
}

func TestKnownOptionsAreNotReportedAsMisspelled(t *testing.T) {
	for _, key := range []string{
		"max-connections", "skip_log_bin", "disable_general_log", "slave_net_timeout", "replica_net_timeout", "ansi", "clone_max_concurrency",
		"hot.key_buffer_size", "loose_max_conections", "loose-validate_password.length", "expire_logs_days", "innodb_log_file_size", "skip_host_cache",
	} {
		if got := (mycnf.Target{}).Strangers(map[string]string{key: "1"}, nil); len(got) > 0 {
			t.Errorf("%+v", got)
		}
	}
}

func TestALongListOfMisspeltOptionsIsCutOff(t *testing.T) {
	text := strings.Repeat("no_such_option = 1\n", 1000)
	if got := (mycnf.Target{}).Strangers(map[string]string{strings.Repeat("x", 1000): "1"}, map[string]string{"a.cnf": text}); len(got) != 5 || got[0].Key != "no_such_option" {
		t.Errorf("%d: %+v", len(got), got)
	}
}
