package backup

import (
	"testing"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/protocol"
)

func TestAMariaDBDonorIsJudgedByTheTimeline(t *testing.T) {
	for _, tc := range []struct{ name, third, missing, want string }{
		{"the least lag", "0-1-80", "", "c1-3"},
		{"a dead branch with lower numbers than the primary's", "0-2-60", "", "c1-2"},
		{"a replica that lacks the archive's gap", "0-1-80", "0-1-81..85", "c1-2"},
	} {
		c, all := healthyCluster(), healthyReports()
		c.Status.CurrentPrimaryGeneration, c.Status.CurrentPrimaryServerUUID, c.Status.PromotionGTIDExecuted = 2, "1", "0-2-50"
		c.Status.MariaDBTimeline = []api.TimelineEntry{{Generation: 1, Instance: "c1-2", ServerID: 2}}
		c.Status.ContinuousArchiving = &api.ContinuousArchivingStatus{MissingGTIDs: tc.missing}
		for name, position := range map[string]string{"c1-1": "0-1-100", "c1-2": "0-1-90", "c1-3": tc.third} {
			m := all[name].MySQL
			if m.ServerUUID, m.Executed = name[len("c1-"):], set(position); m.Replication != nil {
				m.Replication.SourceUUID = "1"
			}
		}
		if got := chooseDonor(c, api.BackupTargetPreferStandby, all); got != tc.want {
			t.Errorf("%s: got %s, want %s", tc.name, got, tc.want)
		}
	}
}

func TestReplicaFromBeforeAResetIsNotADonor(t *testing.T) {
	all := healthyReports()
	for _, r := range all {
		r.MySQL.History = 1
	}
	all["c1-1"].MySQL.History = 2
	if got := chooseDonor(healthyCluster(), api.BackupTargetPreferStandby, all); got != "c1-1" {
		t.Errorf("got %s, want the primary", got)
	}
}

func TestTheDonorInAGroupIsTheOnlineSecondaryThatIsLeastBehind(t *testing.T) {
	for _, tc := range []struct {
		name   string
		change func(*protocol.Group)
		want   string
	}{
		{"both are ONLINE", func(*protocol.Group) {}, "c1-3"},
		{"it catches up", func(g *protocol.Group) { g.State = api.MemberRecovering }, "c1-2"},
		{"it is in another view", func(g *protocol.Group) { g.View = "16:3" }, "c1-2"},
		{"it has a large backlog", func(g *protocol.Group) { g.Backlog = maxDonorBacklog + 1 }, "c1-2"},
	} {
		all := healthyReports()
		for _, r := range all {
			r.Heartbeat, r.MySQL.Replication = nil, nil
			r.MySQL.Group = &protocol.Group{State: api.MemberOnline, View: "17:3", Members: []protocol.GroupMember{{State: api.MemberOnline}}}
		}
		all["c1-3"].MySQL.Executed = set(primaryUUID + ":1-95")
		tc.change(all["c1-3"].Group())
		if got := chooseDonor(healthyCluster(), api.BackupTargetPreferStandby, all); got != tc.want {
			t.Errorf("%s: got %s, want %s", tc.name, got, tc.want)
		}
	}
}

func TestAReplicaOfALaterVersionIsNotADonor(t *testing.T) {
	all := healthyReports()
	all["c1-1"].Server.Version, all["c1-2"].Server.Version, all["c1-3"].Server.Version = "9.7.1", "9.7.0", "9.7.2"
	if got := chooseDonor(healthyCluster(), api.BackupTargetPreferStandby, all); got != "c1-2" {
		t.Errorf("got %s, want c1-2", got)
	}
}

func TestAReplicaThatLacksATableOrAColumnIsNotADonor(t *testing.T) {
	all := healthyReports()
	all["c1-1"].Schemas = &protocol.Schemas{Differences: []protocol.SchemaDifference{
		{Instance: "c1-2", Missing: "table `app`.`orders`"}, {Instance: "c1-3", Changed: "table `app`.`prices`"},
	}}
	if got := chooseDonor(healthyCluster(), api.BackupTargetPreferStandby, all); got != "c1-1" {
		t.Errorf("got %s, want the primary", got)
	}
}

func TestABackupHasThePrimarysRowsAfterAnUnloggedClient(t *testing.T) {
	for _, tc := range []struct {
		instance string
		schemas  protocol.Schemas
		want     string
	}{
		{"c1-1", protocol.Schemas{Unlogged: true}, "c1-1"},
		{"c1-2", protocol.Schemas{EverUnlogged: true}, "c1-3"},
		{"c1-3", protocol.Schemas{EverUnlogged: true}, "c1-2"},
	} {
		all := healthyReports()
		all[tc.instance].Schemas = &tc.schemas
		if got := chooseDonor(healthyCluster(), api.BackupTargetPreferStandby, all); got != tc.want {
			t.Errorf("after a client of %s, the donor is %s, want %s", tc.instance, got, tc.want)
		}
	}
}

func TestABackupNamesTheReplicasThatAnUnloggedClientExcludes(t *testing.T) {
	const why = " until re-cloned, because a client has set sql_log_bin there and the rows may differ. " +
		"If the primary has the right data, run: kubectl cnmsql reinit c1 "
	for _, tc := range []struct {
		name   string
		marked []string
		target api.BackupTarget
		want   string
	}{
		{"none", nil, "", "copying instance c1-3"},
		{"one", []string{"c1-3"}, "", "copying instance c1-2. Backups skip c1-3" + why + "c1-3"},
		{"all", []string{"c1-2", "c1-3"}, "", "copying instance c1-1. Backups skip c1-2, c1-3" + why + "c1-2"},
		{"the target is the primary", []string{"c1-3"}, api.BackupTargetPrimary, "copying instance c1-1"},
	} {
		s := snapshot{backup: &api.Backup{}, cluster: healthyCluster(), reports: healthyReports()}
		s.backup.Spec.Target = tc.target
		for _, name := range tc.marked {
			s.reports[name].Schemas = &protocol.Schemas{EverUnlogged: true}
		}
		if got := s.starting(decide(s).donor).Message; got != tc.want {
			t.Errorf("%s: the message is %q, want %q", tc.name, got, tc.want)
		}
	}
}
