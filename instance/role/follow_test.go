package role_test

import (
	"strings"
	"testing"

	"cnmsql.co/operator/instance/role"
	"cnmsql.co/operator/internal/protocol"
)

// newPrimary makes c the primary. c has answered and holds everything; b still follows a.
func newPrimary(s *scenario) {
	s.i.CurrentPrimary, s.i.Generation = "c", 4
	s.f.MySQL.Replication.IORunning, s.f.MySQL.Replication.SQLRunning = false, false
	s.f.Peers = &role.Peers{Answers: []role.Peer{
		{Instance: "c", ServerUUID: "cccccccc-0000-0000-0000-000000000003", Generation: 4, Executed: s.set(uuidA + ":1-110"), Held: s.set(uuidA + ":1-110")},
	}}
}

func TestAReplicaFollowsThePrimary(t *testing.T) {
	runCases(t, []ruleCase{
		{"a healthy one is left alone", healthyReplica, nil, role.Rest, nil},
		{"it acknowledges where that is configured", healthyReplica, func(s *scenario) { s.f.SemiSync = true }, role.Acknowledge, nil},
		{"it waits for no acknowledgements of its own", healthyReplica, func(s *scenario) {
			s.f.SemiSync = true
			s.f.MySQL.SemiSync = protocol.SemiSync{SourceEnabled: true, ReplicaEnabled: true}
		}, role.ReplicaSemiSync, nil},
		{"a former primary acknowledges before it follows", healthyReplica, func(s *scenario) {
			newPrimary(s)
			s.f.SemiSync, s.f.MySQL.Replication = true, nil
			s.f.MySQL.SemiSync.SourceEnabled = true
		}, role.Acknowledge, nil},
		{"a restarted one acknowledges before it receives", healthyReplica, func(s *scenario) {
			newPrimary(s)
			r := s.f.MySQL.Replication
			s.f.SemiSync, r.SourceHost, r.IORunning, r.SQLRunning = true, "c.ns.svc", false, false
		}, role.Acknowledge, nil},
		{"one whose server has lost its relay log begins a new one", healthyReplica, func(s *scenario) {
			newPrimary(s)
			s.f.MySQL.Replication.SourceHost = "c.ns.svc"
			s.f.MySQL.Replication.SQLErrno = 13124
		}, role.Follow, nil},
		{"and stops waiting for acknowledgements once it follows", healthyReplica, func(s *scenario) {
			newPrimary(s)
			s.f.SemiSync, s.f.MySQL.Replication = true, nil
			s.f.MySQL.SemiSync = protocol.SemiSync{SourceEnabled: true, ReplicaEnabled: true}
		}, role.Follow, nil},
		{"at the latest when it changes source before it has applied everything", healthyReplica, func(s *scenario) {
			newPrimary(s)
			s.f.MySQL.Replication.SQLRunning = true
			s.f.MySQL.Replication.Received = s.set(uuidA + ":50-105")
			s.f.MySQL.SemiSync = protocol.SemiSync{SourceEnabled: true, ReplicaEnabled: true}
		}, role.ReplicaSemiSync, nil},
		{"or before it applies the rest while the primary is not reachable", healthyReplica, func(s *scenario) {
			newPrimary(s)
			s.f.Peers.Answers = nil
			s.f.MySQL.Replication.SourceHost = "c.ns.svc"
			s.f.MySQL.Replication.Received = s.set(uuidA + ":50-105")
			s.f.MySQL.SemiSync = protocol.SemiSync{SourceEnabled: true, ReplicaEnabled: true}
		}, role.ReplicaSemiSync, nil},
		{"a new one compares first", healthyReplica, func(s *scenario) {
			newPrimary(s)
			s.f.MySQL.Replication, s.f.Peers = nil, nil
		}, role.AskPeers, nil},
		{"then it follows", healthyReplica, func(s *scenario) {
			newPrimary(s)
			s.f.MySQL.Replication = nil
		}, role.Follow, func(t *testing.T, _ *scenario, d role.Decision) {
			if d.Step.Source != "c" {
				t.Errorf("follows %q", d.Step.Source)
			}
		}},
		{"it admits the clients that its server refused at startup", healthyReplica, func(s *scenario) { s.f.MySQL.Offline = true }, role.AdmitClients, nil},
		{"not while clients of the primary may be routed here", healthyReplica, func(s *scenario) { s.f.MySQL.Offline, s.f.LatelyPrimary = true, true }, role.Wait, nil},
		{"a client that is routed here to write even later is disconnected", healthyReplica, func(s *scenario) {
			s.f.Misled, s.f.MySQL.Executed = true, s.f.MySQL.Executed.Union(s.set(s.f.MySQL.ServerUUID+":1"))
		}, role.EndMisled, nil},
		{"but not by one that never was the primary", healthyReplica, func(s *scenario) { s.f.Misled = true }, role.Rest, nil},
		{"it admits no client before it follows", healthyReplica, func(s *scenario) {
			newPrimary(s)
			s.f.MySQL.Offline = true
			s.f.Peers.Answers = nil
		}, role.Wait, nil},
		{"one that stopped without an error is started", healthyReplica, func(s *scenario) {
			newPrimary(s)
			s.f.MySQL.Replication.SourceHost = "c.ns.svc"
		}, role.StartReplica, nil},
		{"a primary that does not answer is waited for", healthyReplica, func(s *scenario) {
			newPrimary(s)
			s.f.Peers.Answers = nil
		}, role.Wait, nil},
		{"meanwhile what was received is applied", healthyReplica, func(s *scenario) {
			newPrimary(s)
			s.f.Peers.Answers = nil
			s.f.MySQL.Replication.SourceHost = "c.ns.svc"
			s.f.MySQL.Replication.Received = s.set(uuidA + ":50-105")
		}, role.StartApplier, nil},
		{"a primary of another generation is waited for", healthyReplica, func(s *scenario) {
			newPrimary(s)
			s.f.Peers.Answers[0].Generation = 3
		}, role.Wait, nil},
	})
}

func TestReplicaKeepsFormerPrimarysTransactions(t *testing.T) {
	runCases(t, []ruleCase{
		{"without waiting for an applier that runs", healthyReplica, func(s *scenario) {
			newPrimary(s)
			s.f.MySQL.Replication.IORunning, s.f.MySQL.Replication.SQLRunning = true, true
			s.f.MySQL.Replication.Received = s.set(uuidA + ":50-105")
		}, role.Follow, nil},
		{"but not with more than the new one has", healthyReplica, func(s *scenario) {
			newPrimary(s)
			s.f.MySQL.Replication.SQLRunning = true
			s.f.MySQL.Replication.Received = s.set(uuidA + ":50-111")
		}, role.Wait, nil},
		{"the receiver is stopped while nothing is applied", healthyReplica, func(s *scenario) {
			newPrimary(s)
			s.f.MySQL.Replication.IORunning = true
			s.f.MySQL.Replication.Received = s.set(uuidA + ":50-105")
		}, role.StopReceiver, nil},
		{"nothing is stopped before the new one is known to be good", healthyReplica, func(s *scenario) {
			newPrimary(s)
			s.f.MySQL.Replication.IORunning, s.f.MySQL.Replication.SQLRunning = true, true
			s.f.Peers = nil
		}, role.AskPeers, nil},
		{"nothing is received from the former primary while the new one does not answer", healthyReplica, func(s *scenario) {
			newPrimary(s)
			s.f.MySQL.Replication.IORunning, s.f.MySQL.Replication.SQLRunning = true, true
			s.f.Peers.Answers = nil
		}, role.StopReceiver, nil},
		{"then one step leaves and follows, unless more is received meanwhile", healthyReplica, func(s *scenario) {
			newPrimary(s)
			s.f.MySQL.Replication.IORunning, s.f.MySQL.Replication.SQLRunning = true, true
		}, role.Follow, func(t *testing.T, s *scenario, d role.Decision) {
			if d.Step.Executed == nil || !d.Step.Executed.Equal(s.f.MySQL.Held()) {
				t.Errorf("compared %v", d.Step.Executed)
			}
		}},
		{"a stopped applier is started first", healthyReplica, func(s *scenario) {
			newPrimary(s)
			s.f.MySQL.Replication.Received = s.set(uuidA + ":50-105")
		}, role.StartApplier, nil},
		{"an applier that cannot keeps its relay log", healthyReplica, func(s *scenario) {
			newPrimary(s)
			s.f.MySQL.Replication.Received = s.set(uuidA + ":50-105")
			s.f.MySQL.Replication.SQLErrno = 1062
		}, role.Wait, nil},
		{"it is started again after a pause", healthyReplica, func(s *scenario) {
			newPrimary(s)
			s.f.MySQL.Replication.Received = s.set(uuidA + ":50-105")
			s.f.MySQL.Replication.SQLErrno, s.f.RetryDue = 1114, true
		}, role.StartApplier, nil},
		{"also when there is no primary to follow", healthyReplica, func(s *scenario) {
			newPrimary(s)
			s.f.MySQL.Replication.Received = s.set(uuidA + ":50-105")
			s.f.MySQL.Replication.IORunning, s.f.MySQL.Replication.Connected, s.f.MySQL.Replication.SQLRunning = false, false, false
			s.f.MySQL.Replication.SQLErrno, s.f.RetryDue, s.f.Peers.Answers = 1114, true, nil
		}, role.StartApplier, nil},
		{"then it follows the new one", healthyReplica, newPrimary, role.Follow, nil},
	})
}

func TestBrokenChannelIsRetriedAfterDelay(t *testing.T) {
	broken := func(s *scenario) {
		newPrimary(s)
		s.f.MySQL.Replication.SourceHost = "c.ns.svc"
		s.f.MySQL.Replication.IOErrno = 13114
	}
	runCases(t, []ruleCase{
		{"not before", healthyReplica, broken, role.Wait, nil},
		{"then it is", healthyReplica, func(s *scenario) {
			broken(s)
			s.f.RetryDue = true
		}, role.StartReplica, nil},
	})
}

func TestReceiverIsNotRestartedAfterSourcePurge(t *testing.T) {
	purged := func(s *scenario) {
		s.f.MySQL.Replication.IORunning, s.f.MySQL.Replication.Connected = false, false
		s.f.MySQL.Replication.IOErrno, s.f.MySQL.Replication.IOError = 13114, "Got fatal error 1236 from source: 'the source purged required binary logs'"
		s.f.RetryDue = true
	}
	runCases(t, []ruleCase{
		{"it waits to be re-cloned", healthyReplica, purged, role.Wait, func(t *testing.T, _ *scenario, d role.Decision) {
			if !strings.Contains(d.Why, "kubectl cnmsql reinit") {
				t.Error(d.Why)
			}
		}},
		{"another primary may have it", healthyReplica, func(s *scenario) {
			newPrimary(s)
			purged(s)
		}, role.Follow, nil},
		{"what was received is applied", healthyReplica, func(s *scenario) {
			newPrimary(s)
			purged(s)
			s.f.MySQL.Replication.SourceHost, s.f.MySQL.Replication.SQLRunning = "c.ns.svc", false
		}, role.StartReplica, nil},
	})
}

func TestDivergedReplicaIsNotAttached(t *testing.T) {
	errant := func(t *testing.T, _ *scenario, d role.Decision) {
		if d.Errant.IsEmpty() {
			t.Error("the errant transactions are not named")
		}
	}
	runCases(t, []ruleCase{
		{"with executed transactions", healthyReplica, func(s *scenario) {
			newPrimary(s)
			s.f.MySQL.Executed = s.set(uuidA + ":1-111")
		}, role.Wait, errant},
		{"with received transactions", healthyReplica, func(s *scenario) {
			newPrimary(s)
			s.f.MySQL.Replication.SourceHost = "c.ns.svc"
			s.f.MySQL.Replication.Received = s.set(uuidA + ":50-111")
		}, role.Wait, errant},
		{"when the operator has marked it", healthyReplica, func(s *scenario) {
			newPrimary(s)
			s.i.Diverged = true
			s.f.MySQL.Executed = s.set(uuidA + ":1-111")
		}, role.Wait, errant},
		{"also when it still replicates", healthyReplica, func(s *scenario) { s.i.Diverged = true }, role.StopReplica, nil},
		{"a former primary first ends its applier's wait for acknowledgements", healthyReplica, func(s *scenario) {
			s.i.Diverged, s.f.MySQL.SemiSync.SourceEnabled = true, true
		}, role.ReplicaSemiSync, nil},
		{"but what the primary itself committed meanwhile is not errant", healthyReplica, func(s *scenario) {
			newPrimary(s)
			s.f.MySQL.Executed = s.set(uuidA + ":1-100,cccccccc-0000-0000-0000-000000000003:1-7")
		}, role.Follow, nil},
		{"nor is what it sent meanwhile, under any UUID", healthyReplica, func(s *scenario) {
			newPrimary(s)
			r := s.f.MySQL.Replication
			r.SourceHost, r.SourceUUID = "c.ns.svc", "cccccccc-0000-0000-0000-000000000003"
			r.Received = s.set("dddddddd-0000-0000-0000-000000000004:1-9")
		}, role.StartReplica, nil},
		{"what the server in its place had sent before counts", healthyReplica, func(s *scenario) {
			newPrimary(s)
			r := s.f.MySQL.Replication
			r.SourceHost, r.SourceUUID = "c.ns.svc", "cccccccc-0000-0000-0000-000000000009"
			r.Received = s.set("dddddddd-0000-0000-0000-000000000004:1-9")
		}, role.Wait, errant},
	})
}

func TestReplicaRefetchesItsOwnLostTransactions(t *testing.T) {
	runCases(t, []ruleCase{{"it follows", healthyReplica, func(s *scenario) {
		newPrimary(s)
		s.f.MySQL.Executed = s.set(uuidA + ":1-100," + uuidB + ":1-7")
		s.f.Peers.Answers[0].Executed = s.set(uuidA + ":1-110," + uuidB + ":1-9")
	}, role.Follow, nil}})
}

func TestRemovedInstanceStopsReceiving(t *testing.T) {
	leaving := func(change func(*scenario)) func(*scenario) {
		return func(s *scenario) {
			s.i.Leaving = true
			if change != nil {
				change(s)
			}
		}
	}
	stopped := func(s *scenario) { s.f.MySQL.Replication.IORunning = false }
	told := func(t *testing.T, _ *scenario, d role.Decision) {
		if d.Role != protocol.RoleLeaving {
			t.Errorf("its role is %s", d.Role)
		}
	}
	runCases(t, []ruleCase{
		{"its applier stops while it is still sent the rest of a transaction, and then its receiver", healthyReplica, leaving(nil), role.StopReplica, told},
		{"a former primary first ends its applier's wait for acknowledgements", healthyReplica, leaving(func(s *scenario) {
			s.f.MySQL.SemiSync.SourceEnabled = true
		}), role.ReplicaSemiSync, nil},
		{"without a connection only its receiver stops", healthyReplica, leaving(func(s *scenario) { s.f.MySQL.Replication.Connected = false }), role.StopReceiver, told},
		{"and where its applier is busy for long", healthyReplica, leaving(func(s *scenario) { s.f.LeavingOverdue = true }), role.StopReceiver, told},
		{"and neither is started again", healthyReplica, leaving(func(s *scenario) {
			stopped(s)
			s.f.MySQL.Replication.SQLRunning, s.f.MySQL.Replication.Received = false, s.set(uuidA+":50-105")
		}), role.Wait, told},
		{"one that has diverged stays out", healthyReplica, leaving(func(s *scenario) { s.i.Diverged = true }), role.StopReplica, nil},
		{"the target of a transition takes the role all the same", promotable, leaving(nil), role.Claim, nil},
	})
}
