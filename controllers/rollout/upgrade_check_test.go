package rollout

import (
	"slices"
	"strings"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/protocol"
	"cnmsql.co/operator/internal/rehearsal"
)

var changedAt = time.Date(2026, 1, 2, 3, 4, 5, 5e8, time.UTC)

func running(version string) *protocol.Report {
	return &protocol.Report{
		Server: protocol.Server{Version: version}, MySQL: &protocol.MySQL{},
		Upgrade: &protocol.Upgrade{Facts: &protocol.UpgradeFacts{}},
	}
}

// ready is a change between two versions that nothing blocks.
func ready(from, to string) UpgradeInput {
	c := &api.Cluster{ObjectMeta: metav1.ObjectMeta{Name: "c"}}
	c.Spec.ImageName = "example.com/db:next"
	c.Spec.Backup = &api.BackupConfiguration{Store: api.Store{VolumeStore: &api.VolumeStore{}}}
	c.Status.InstanceNames, c.Status.CurrentPrimary, c.Status.ServerVersion = []string{"c-1", "c-2"}, "c-1", from
	if strings.Contains(from, "MariaDB") {
		c.Spec.Flavor = api.FlavorMariaDB
	}
	backup := api.Backup{Status: api.BackupStatus{Phase: api.BackupCompleted, StartedAt: new(metav1.NewTime(changedAt.Truncate(time.Second)))}}
	backup.Spec.Cluster.Name = "c"
	return UpgradeInput{
		Cluster: c, Version: "/usr/sbin/mysqld  Ver " + to + " for Linux on x86_64", StableVersion: from, FirstSeen: changedAt,
		Reports: map[string]*protocol.Report{"c-1": running(from), "c-2": running(from)}, Backups: []api.Backup{backup},
		Rehearsal: rehearsal.State{Result: &rehearsal.Result{}},
	}
}

// What a distributor appends and a patch are no change of series, and a step within 9.x skips nothing.
func TestVersionsAreJudged(t *testing.T) {
	for _, tc := range []struct {
		from, to string
		series   bool
		refusal  string
	}{
		{"9.7.1", "9.7.1-2", false, ""},
		{"9.7.1-log", "9.7.4", false, ""},
		{"8.4.3", "8.4.2", false, ""},
		{"9.0.1", "9.1.0", true, ""},
		{"8.0.33", "8.4.2", true, ""},
		{"8.4.2", "9.7.4", true, ""},
		{"8.0.33", "9.7.4", true, "upgrade to 8.4 first"},
		{"8.4.2", "8.0.33", true, "cannot downgrade"},
		{"8.0.33", "8.0.32", false, "cannot downgrade"},
		{"8.0.33", "5.7.44", false, "not supported"},
		{"8.0.33", "unknown", false, "no version number"},
		{"8.0.33", "11.8.3-MariaDB", false, "is a MariaDB image"},
		{"10.11.14-MariaDB-log", "11.8.3-MariaDB", true, ""},
		{"11.8.3-MariaDB-log", "11.8.2-MariaDB", false, ""},
		{"11.8.3-MariaDB-log", "10.11.14-MariaDB", true, "cannot downgrade"},
	} {
		v := CheckUpgrade(ready(tc.from, tc.to))
		refused := tc.refusal != ""
		if v.SeriesChange != tc.series || v.Blocked != refused || refused != (v.Reason == api.ReasonUnsupportedUpgrade) || !strings.Contains(v.Message, tc.refusal) {
			t.Errorf("%+v: %+v", tc, v)
		}
	}
}

func TestBlockersNameTheirCause(t *testing.T) {
	type change = func(*UpgradeInput)
	native := func(in *UpgradeInput) {
		in.Reports["c-1"].Upgrade.Facts.Authentication = []protocol.PluginAccounts{
			{Plugin: "caching_sha2_password", Count: 1, Accounts: []string{"app@%"}},
			{Plugin: "mysql_native_password", Count: 3, Accounts: []string{"old@%"}},
		}
	}
	parameter := func(key, value string) change {
		return func(in *UpgradeInput) { in.Cluster.Spec.MySQL.Parameters = map[string]string{key: value} }
	}
	versions := func(from, to string) change { return func(in *UpgradeInput) { *in = ready(from, to) } }
	seenAfter := func(delay time.Duration) func(*UpgradeInput) {
		return func(in *UpgradeInput) {
			in.FirstSeen, in.Backups[0].Status.ConsistentAt = changedAt.Add(delay), &metav1.MicroTime{Time: changedAt.Add(5 * time.Second)}
		}
	}
	noBackup := func(in *UpgradeInput) { in.Backups = nil }
	xa := func(in *UpgradeInput) { in.Reports["c-1"].Upgrade.Facts.PreparedXA = 1 }
	catalog := func(series string) change {
		return func(in *UpgradeInput) {
			in.Cluster.Spec.ImageCatalogRef = &api.ImageCatalogRef{Kind: api.KindImageCatalog, Name: "images", Series: series}
			in.Cluster.Status.Catalog = &api.CatalogStatus{Image: "example.com/db:next", Series: series}
		}
	}
	for _, tc := range []struct {
		name         string
		changes      []change
		reason, says string
	}{
		{"the declared series", []change{catalog("8.4")}, "", ""},
		{"another series than declared", []change{catalog("8.0")}, api.ReasonSeriesMismatch, "has MySQL 8.4.2"},
		{"an unreachable primary", []change{func(in *UpgradeInput) { delete(in.Reports, "c-1") }}, api.ReasonUpgradeCheckPending, "waiting"},
		{"no facts yet", []change{func(in *UpgradeInput) { in.Reports["c-1"].Upgrade.Facts = nil }}, api.ReasonUpgradeCheckPending, "waiting"},
		{"unreadable facts", []change{func(in *UpgradeInput) { in.Reports["c-1"].Upgrade = &protocol.Upgrade{Error: "denied"} }}, api.ReasonUpgradeCheckPending, "denied"},
		{"an unreachable replica", []change{func(in *UpgradeInput) { delete(in.Reports, "c-2") }}, "", ""},
		{"native passwords", []change{native, noBackup}, api.ReasonAuthenticationPluginDisabled, "old@% and 2 more"},
		{"the plugin is enabled", []change{native, parameter("loose-mysql-native-password", "on")}, "", ""},
		{"the plugin is off", []change{native, parameter("mysql_native_password", "OFF")}, api.ReasonAuthenticationPluginDisabled, "loose_mysql_native_password"},
		{"the plugin is skipped", []change{native, parameter("skip_mysql_native_password", "")}, api.ReasonAuthenticationPluginDisabled, ""},
		{"the plugin is removed", []change{versions("8.4.2", "9.7.4"), native, parameter("loose_mysql_native_password", "ON")}, api.ReasonAuthenticationPluginDisabled, "ALTER USER"},
		{"MariaDB keeps the plugin", []change{versions("10.11.14-MariaDB", "11.8.3-MariaDB"), native}, "", ""},
		{"prepared XA", []change{xa}, api.ReasonPreparedTransactions, "XA RECOVER on c-1"},
		{"no backup", []change{noBackup}, api.ReasonBackupRequired, "the change: run kubectl cnmsql backup c"},
		{"no store", []change{noBackup, func(in *UpgradeInput) { in.Cluster.Spec.Backup = nil }}, api.ReasonBackupRequired, "configure spec.backup"},
		{"an older backup", []change{func(in *UpgradeInput) { in.FirstSeen = changedAt.Add(time.Second) }}, api.ReasonBackupRequired, ""},
		{"a copy that ended before the edit was seen", []change{seenAfter(9 * time.Second)}, api.ReasonBackupRequired, ""},
		{"a copy that only started before that", []change{seenAfter(time.Second)}, "", ""},
		{"a scheduled backup", []change{func(in *UpgradeInput) { in.Backups[0].Labels = map[string]string{api.LabelScheduledBackup: "daily"} }}, api.ReasonBackupRequired, ""},
		{"an automatic backup", []change{func(in *UpgradeInput) { in.Backups[0].Labels = map[string]string{api.LabelAutomaticBackup: "uid"} }}, api.ReasonBackupRequired, ""},
		{"a failed backup", []change{func(in *UpgradeInput) { in.Backups[0].Status.Phase = api.BackupFailed }}, api.ReasonBackupRequired, ""},
		{"a deleted backup", []change{func(in *UpgradeInput) { in.Backups[0].DeletionTimestamp = &metav1.Time{} }}, api.ReasonBackupRequired, ""},
		{"another Cluster's backup", []change{func(in *UpgradeInput) { in.Backups[0].Spec.Cluster.Name = "d" }}, api.ReasonBackupRequired, ""},
		{"no backup is wanted", []change{noBackup, func(in *UpgradeInput) {
			in.Cluster.Spec.Upgrade = &api.UpgradeConfiguration{BackupBeforeUpgrade: new(false)}
		}}, "", ""},
		{"a patch has no blockers", []change{versions("8.4.2", "8.4.3"), native, xa, noBackup}, "", ""},
		{"an upgrade that has begun finishes", []change{native, xa, noBackup, func(in *UpgradeInput) { in.Reports["c-2"] = running("8.4.2") }}, "", ""},
		{"a replica would skip a series", []change{versions("8.4.2", "9.7.4"), func(in *UpgradeInput) { in.Reports["c-2"] = running("8.0.33") }}, api.ReasonUnsupportedUpgrade, "on c-2"},
	} {
		t.Run(tc.name, func(t *testing.T) {
			in := ready("8.0.33", "8.4.2")
			for _, change := range tc.changes {
				change(&in)
			}
			if v := CheckUpgrade(in); v.Blocked != (tc.reason != "") || v.Reason != tc.reason || !strings.Contains(v.Message, tc.says) {
				t.Errorf("got %+v, want %s with %q", v, tc.reason, tc.says)
			}
		})
	}
}

func TestWhatCannotBeUndone(t *testing.T) {
	down := &protocol.Report{Upgrade: &protocol.Upgrade{DataVersion: "8.4.2-MySQL"}}
	old, next := running("8.0.33"), running("8.4.2")
	for _, tc := range []struct {
		name             string
		stable, target   string
		primary, replica *protocol.Report
		upgraded         []string
		forward, blocked bool
	}{
		{"nothing yet", "8.0.33", "8.4.2", old, old, nil, false, false},
		{"a replica", "8.0.33", "8.4.2", old, next, []string{"c-2"}, false, false},
		{"a replica whose server is down", "8.0.33", "", old, down, []string{"c-2"}, false, false},
		{"without a stable version", "", "8.4.2", next, old, []string{"c-1"}, true, false},
		{"all instances", "8.0.33", "8.4.2", next, next, []string{"c-1", "c-2"}, true, false},
		{"a revert before the switchover", "8.0.33", "8.0.33", old, next, []string{"c-2"}, false, false},
		{"a revert after it", "8.0.33", "8.0.33", next, old, []string{"c-1"}, true, true},
		{"a patch of a long-term series", "8.4.0", "8.4.2", next, next, nil, false, false},
	} {
		t.Run(tc.name, func(t *testing.T) {
			in := ready("8.0.33", "")
			in.StableVersion, in.Version = tc.stable, tc.target
			in.Reports = map[string]*protocol.Report{"c-1": tc.primary, "c-2": tc.replica}
			if v := CheckUpgrade(in); !slices.Equal(v.Upgraded, tc.upgraded) || v.ForwardOnly != tc.forward || v.Blocked != tc.blocked {
				t.Errorf("got %+v", v)
			}
		})
	}
}
