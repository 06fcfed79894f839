package mycnf

import (
	"maps"
	"slices"
	"strings"
	"testing"
)

func TestSettingsThatConflictWithArchivingAreRefusedInEverySpelling(t *testing.T) {
	parameters := map[string]string{
		"sync-binlog": "0", "innodb_flush_log_at_trx_commit": "1", "loose_binlog_encryption": "ON",
		"binlog_expire_logs_seconds": "0", "max_connections": "50",
	}
	files := map[string]string{"a.cnf": "max_binlog_size = 1G\nbinlog_encryption = off\n[client]\nexpire_logs_days = 1\n"}
	var keys []string
	for _, p := range CheckArchiving(parameters, files) {
		keys = append(keys, p.Key)
	}
	if want := []string{"loose_binlog_encryption", "max_binlog_size", "sync-binlog"}; !slices.Equal(keys, want) {
		t.Errorf("refused %v, want %v", keys, want)
	}
}

func TestFixedOptionsAreNormalizedAndComplete(t *testing.T) {
	got := FixedOptions(map[string]string{"innodb-page-size": "8K"}, map[string]string{"a.cnf": "lower_case_table_names = 1"})
	want := map[string]string{"innodb_page_size": "8192", "lower_case_table_names": "1", "innodb_data_file_path": "ibdata1:12M:autoextend"}
	if !maps.Equal(got, want) {
		t.Errorf("got %v", got)
	}
}

func TestTheArchivingSectionIsReplacedAndRemovedWithoutATrace(t *testing.T) {
	small, large := Archiving{Enabled: true, MaxBinlogSize: 4096}, Archiving{Enabled: true, MaxBinlogSize: 8192}
	// A user's file may be a copy of an instance's my.cnf.
	plain := WithArchiving("\n[mysqld]\nmax_connections = 50\n", small) + "\n[mysqld]\nport = 3306\n"
	with := WithArchiving(WithArchiving(plain, small), large)
	if !strings.HasSuffix(with, "binlog_expire_logs_seconds = 0\nmax_binlog_size = 8192\n") || with != WithArchiving(plain, large) {
		t.Errorf("with archiving:\n%s", with)
	}
	for _, text := range []string{plain, with} {
		if got := WithArchiving(text, Archiving{}); got != plain {
			t.Errorf("without archiving:\n%s", got)
		}
	}
}

func TestWithoutArchivingTheUsersRetentionApplies(t *testing.T) {
	got := Retention(map[string]string{"max-binlog-size": "1M"}, nil, Archiving{})
	if want := (BinlogRetention{ExpireSeconds: 604800, MaxSize: 1 << 20}); got != want {
		t.Errorf("got %+v, want %+v", got, want)
	}
}
