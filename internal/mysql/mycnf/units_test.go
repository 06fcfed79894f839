package mycnf

import (
	"strings"
	"testing"
)

func TestADurationIsConvertedToItsOptionsUnit(t *testing.T) {
	for _, tc := range []struct{ name, value, want string }{
		{"binlog_expire_logs_seconds", "30m", "1800"},
		{"binlog_expire_logs_seconds", "30d", "2592000"},
		{"max_execution_time", "1.5s", "1500"},
		{"binlog_group_commit_sync_delay", "5ms", "5000"},
		{"default_password_lifetime", "6m", "days"},
	} {
		if p, wrong := (UserSetting{Name: tc.name, Value: tc.value}).WrongUnit(); !wrong || !strings.HasSuffix(p.Remedy, " "+tc.want) {
			t.Errorf("%+v: %v, %v", tc, p, wrong)
		}
	}
}
