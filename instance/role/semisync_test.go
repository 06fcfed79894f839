package role_test

import (
	"strings"
	"testing"

	"cnmsql.co/operator/instance/role"
	"cnmsql.co/operator/internal/protocol"
)

// says checks that a decision names a plugin and the remedy.
func says(plugin string) func(*testing.T, *scenario, role.Decision) {
	return func(t *testing.T, _ *scenario, d role.Decision) {
		t.Helper()
		if !strings.Contains(d.Why, plugin+" is not loaded") || !strings.Contains(d.Why, "delete the Pod") {
			t.Errorf("said %q", d.Why)
		}
	}
}

// A single-instance Cluster without semi-sync grows to three with semi-sync. Its first server is not restarted.
func TestSemiSyncIsEnabledOnRunningServers(t *testing.T) {
	on := func(s *scenario) { s.f.SemiSync = true }
	runCases(t, []ruleCase{
		{"the primary waits for acknowledgements from now on", healthyPrimary, on, role.SourceSemiSync, nil},
		{"once a replica can acknowledge", healthyPrimary, func(s *scenario) {
			on(s)
			s.i.AcksBeginWith = 1
		}, role.Rest, nil},
		{"which is queried for its GTID sets", healthyPrimary, func(s *scenario) {
			on(s)
			s.i.AcksBeginWith, s.f.MySQL.SemiSync.Clients = 1, 1
		}, role.AskPeers, nil},
		{"one that is still receiving would hold up every commit", healthyPrimary, func(s *scenario) {
			on(s)
			s.i.AcksBeginWith, s.f.MySQL.SemiSync.Clients = 1, 1
			s.f.Peers = &role.Peers{Answers: []role.Peer{{Instance: "a", Held: s.set(uuidA + ":1-5")}}}
		}, role.Rest, nil},
		{"one that has everything is enough", healthyPrimary, func(s *scenario) {
			on(s)
			s.i.AcksBeginWith, s.f.MySQL.SemiSync.Clients = 1, 1
			s.f.Peers = &role.Peers{Answers: []role.Peer{{Instance: "a", Held: s.f.MySQL.Executed}}}
		}, role.SourceSemiSync, nil},
		{"for fewer than it once did only when that is confirmed", healthyPrimary, func(s *scenario) {
			on(s)
			s.i.AcksBeginWith, s.i.AckCount, s.i.Live = 1, 1, false
			s.f.MySQL.SemiSync.Clients, s.f.MySQL.SemiSync.WaitFor = 1, 2
			s.f.Peers = &role.Peers{Answers: []role.Peer{{Instance: "a", Held: s.f.MySQL.Executed}}}
		}, role.Confirm, nil},
		{"its replicas give them", healthyReplica, on, role.Acknowledge, nil},
		{"after a failover the first server acknowledges what the winner sends", healthyReplica, func(s *scenario) {
			on(s)
			newPrimary(s)
			s.f.MySQL.Replication = nil
		}, role.Acknowledge, nil},
		{"and the winner waits for it before it becomes writable", promoted, on, role.SourceSemiSync, nil},
	})
}

// Semi-sync settings may be specified after the servers have started. They take effect before either side is enabled.
func TestSemiSyncSettingsReachRunningServers(t *testing.T) {
	longer := func(s *scenario) {
		s.f.SemiSync, s.i.AckTimeoutMillis, s.f.MySQL.SemiSync.TimeoutMillis = true, 1000, 3_600_000
	}
	unsynced := func(s *scenario) { s.f.SemiSync, s.f.MySQL.SemiSync.RelayLogUnsynced = true, true }
	runCases(t, []ruleCase{
		{"a primary that waits for too long", healthyPrimary, func(s *scenario) {
			longer(s)
			s.f.MySQL.SemiSync.SourceEnabled = true
		}, role.TuneSemiSync, nil},
		{"a replica, for when it is the primary", healthyReplica, longer, role.TuneSemiSync, nil},
		{"the winner, before it waits", promoted, longer, role.TuneSemiSync, nil},
		{"a replica that would acknowledge what is not on disk", healthyReplica, unsynced, role.TuneSemiSync, nil},
		{"and one that does", healthyReplica, func(s *scenario) {
			unsynced(s)
			s.f.MySQL.SemiSync.ReplicaEnabled = true
		}, role.TuneSemiSync, nil},
		{"before it follows another", healthyReplica, func(s *scenario) {
			unsynced(s)
			newPrimary(s)
			s.f.MySQL.Replication = nil
		}, role.TuneSemiSync, nil},
		{"the user has chosen so", healthyReplica, func(s *scenario) {
			unsynced(s)
			s.i.RelayLogChosen = true
		}, role.Acknowledge, nil},
		{"commits that are not on disk when they are answered", healthyPrimary, func(s *scenario) {
			s.f.SemiSync, s.f.MySQL.SemiSync.CommitsUnsynced = true, true
		}, role.TuneSemiSync, nil},
		{"commits that began to wait when they were to wait for longer", healthyPrimary, func(s *scenario) {
			s.f.SemiSync, s.f.AcksOverdue, s.i.AckTimeoutMillis = true, true, 1000
			s.f.MySQL.SemiSync = protocol.SemiSync{SourceEnabled: true, SourceActive: true, TimeoutMillis: 1000, Waiting: 1}
		}, role.EndWait, nil},
		{"irrelevant without semi-sync", healthyPrimary, func(s *scenario) {
			longer(s)
			unsynced(s)
			s.f.SemiSync = false
		}, role.Rest, nil},
		{"nor without the plugin", healthyPrimary, func(s *scenario) {
			longer(s)
			s.f.MySQL.SemiSync = protocol.SemiSync{SourceMissing: true}
		}, role.Rest, nil},
	})
}

// An applier with a partial transaction from the dead primary must roll it back, which blocks all other steps.
func TestLeftoverReplicationDoesNotBlockCommits(t *testing.T) {
	leftOver := func(clients int, asked bool) func(*scenario) {
		return func(s *scenario) {
			s.f.SemiSync, s.i.Live = asked, true
			s.f.MySQL.SemiSync = protocol.SemiSync{SourceEnabled: true, SourceActive: true, WaitFor: 2, Clients: clients}
			s.f.MySQL.Replication = &protocol.Replication{SourceHost: "b1.ns.svc", SQLRunning: true, Received: s.set(uuidA + ":50-100")}
		}
	}
	runCases(t, []ruleCase{
		{"it stays while the number of acknowledgements has to be lowered", healthyPrimary, leftOver(1, true), role.Rest, nil},
		{"and goes once commits get theirs", healthyPrimary, leftOver(2, true), role.ResetReplica, nil},
		{"semi-sync is switched off before", healthyPrimary, leftOver(2, false), role.SourceSemiSync, nil},
	})
}

func TestMissingPluginIsReportedWithoutWaiting(t *testing.T) {
	without := func(s *scenario) {
		s.f.SemiSync = true
		s.f.MySQL.SemiSync = protocol.SemiSync{SourceMissing: true, ReplicaMissing: true}
	}
	runCases(t, []ruleCase{
		{"a replica goes on", healthyReplica, without, role.Rest, says("semisync_replica")},
		{"admits clients", healthyReplica, func(s *scenario) {
			without(s)
			s.f.MySQL.Offline = true
		}, role.AdmitClients, nil},
		{"and follows the next primary", healthyReplica, func(s *scenario) {
			without(s)
			newPrimary(s)
			s.f.MySQL.Replication = nil
		}, role.Follow, nil},
		{"a former primary too, once it has switched its source side off", healthyReplica, func(s *scenario) {
			s.f.SemiSync = true
			s.f.MySQL.SemiSync = protocol.SemiSync{SourceEnabled: true, ReplicaMissing: true}
		}, role.ReplicaSemiSync, nil},
		{"a writable primary stays writable", healthyPrimary, without, role.Rest, says("semisync_source")},
		{"and admits clients", healthyPrimary, func(s *scenario) {
			without(s)
			s.f.MySQL.Offline = true
		}, role.AdmitClients, nil},
		{"a read-only one leaves the role to another", restarted, without, role.ReleaseLease, func(t *testing.T, s *scenario, d role.Decision) {
			resumeRefused(t, s, d)
			says("semisync_source")(t, s, d)
		}},
		{"and so does the target of a failover", promotable, without, role.ReleaseLease, func(t *testing.T, s *scenario, d role.Decision) {
			refused(t, s, d)
			says("semisync_source")(t, s, d)
		}},
		{"which is irrelevant without semi-sync", promotable, func(s *scenario) {
			without(s)
			s.f.SemiSync = false
		}, role.Claim, nil},
	})
}
