package validate

import (
	"encoding/json"
	"testing"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/mysql/mycnf"
)

func withOnlyAStore() *api.Cluster {
	return &api.Cluster{Spec: api.ClusterSpec{Backup: &api.BackupConfiguration{Store: api.Store{VolumeStore: &api.VolumeStore{ClaimName: "b"}}}}}
}

func TestAStoreImpliesArchivingUnlessItIsTurnedOff(t *testing.T) {
	for block, want := range map[string]bool{`null`: true, `{}`: true, `{"targetRPOSeconds":5}`: true, `{"enabled":false}`: false} {
		c, again := withOnlyAStore(), &api.Cluster{}
		if err := json.Unmarshal([]byte(block), &c.Spec.Backup.ContinuousArchiving); err != nil {
			t.Fatal(err)
		}
		raw, err := json.Marshal(c)
		if err != nil || json.Unmarshal(raw, again) != nil {
			t.Fatalf("encoding and decoding %s: %v", raw, err)
		}
		if again.Default(); again.Archiving().Enabled != want || again.Spec.Backup.RetentionPolicy != "" {
			t.Errorf("with the block %s: %+v and the retention %q, want enabled %t and none", block, again.Archiving(), again.Spec.Backup.RetentionPolicy, want)
		}
	}
}

func TestImpliedArchivingYieldsToEverySettingThatArchivingRefuses(t *testing.T) {
	for _, key := range []string{
		"sync_binlog", "loose-sync-binlog", "innodb_flush_log_at_trx_commit", "binlog_encryption", "binlog_expire_logs_seconds",
		"expire_logs_days", "binlog_space_limit", "max_binlog_total_size", "max_binlog_size", "max_connections",
	} {
		for _, value := range []string{"0", "1", "2"} {
			for _, m := range []api.MySQLConfiguration{
				{Parameters: map[string]string{key: value}},
				{AdditionalConfigFiles: map[string]string{"a.cnf": "[mysqld]\n" + key + " = " + value + "\n"}},
			} {
				c, conflicts := withOnlyAStore(), len(mycnf.CheckArchiving(m.Parameters, m.AdditionalConfigFiles)) > 0
				c.Spec.MySQL = m
				c.Default()
				if hazard := len(archivingRuledOut(c)) > 0; c.Archiving().Enabled == conflicts || hazard != conflicts || len(archiving(c)) > 0 {
					t.Errorf("%s=%s: archives %t, hazard %t, invalid %v; conflicts %t", key, value, c.Archiving().Enabled, hazard, archiving(c), conflicts)
				}
			}
		}
	}
}
