package serverconfig_test

import (
	"testing"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/mysql/mycnf"
)

// A stored Cluster must never get a default with which its my.cnf is refused, nor lose the default for a harmless setting.
func TestTheDefaultSemiSyncYieldsToExactlyTheSettingsThatItRefuses(t *testing.T) {
	keys := []string{
		"sync_binlog", "sync-binlog", "loose_sync_binlog", "loose-sync-bin", "skip_sync_binlog", "sync_relay_log",
		"innodb_flush_log_at_trx_commit", "innodb-flush-log-at-trx-comm", "innodb_flush_log_at_timeout", "innodb_flush_method",
	}
	with, without := mycnf.Target{SemiSync: true}, mycnf.Target{}
	for _, key := range keys {
		for _, value := range []string{"0", "1", "2", "100"} {
			parameters, file := map[string]string{key: value}, "[mysqld]\r\n# sync_binlog = 0\r\n  "+key+" = \""+value+"\" # why\r\n"
			refused := len(with.Check(parameters)) > len(without.Check(parameters))
			for _, m := range []api.MySQLConfiguration{{Parameters: parameters}, {AdditionalConfigFiles: map[string]string{"a.cnf": file}}} {
				if got := m.RelaxesFlush(); got != refused {
					t.Errorf("%+v relaxes the flush: %t, but semi-sync refuses it: %t", m, got, refused)
				}
			}
		}
	}
}
