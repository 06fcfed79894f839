package role_test

import (
	"strings"
	"testing"

	"cnmsql.co/operator/instance/role"
)

func TestOnlySwitchoverTargetKillsSessionsBlockingItsApplier(t *testing.T) {
	runCases(t, []ruleCase{
		{"awaited and blocked", healthyReplica, func(s *scenario) {
			s.i.Awaited, s.f.ApplierLocked = true, true
			s.f.MySQL.Replication.Received = s.set(uuidA + ":50-105")
		}, role.EndSessions, nil},
		{"only awaited", healthyReplica, func(s *scenario) { s.i.Awaited = true }, role.Rest, nil},
		{"only blocked", healthyReplica, func(s *scenario) { s.f.ApplierLocked = true }, role.Rest, nil},
	})
}

func TestRelayLogIsAppliedBeforeSourceChangePurgesIt(t *testing.T) {
	backlog := func(s *scenario) {
		newPrimary(s)
		s.f.PurgesRelayLog = true
		s.f.MySQL.Replication.IORunning, s.f.MySQL.Replication.SQLRunning = false, true
		s.f.MySQL.Replication.Received = s.set(uuidA + ":50-105")
	}
	with := func(change func(*scenario)) func(*scenario) {
		return func(s *scenario) {
			backlog(s)
			change(s)
		}
	}
	runCases(t, []ruleCase{
		{"it waits and says why", healthyReplica, backlog, role.Wait, func(t *testing.T, _ *scenario, d role.Decision) {
			if !strings.Contains(d.Why, "changing the source deletes the relay log") {
				t.Errorf("why: %s", d.Why)
			}
		}},
		{"the receiver stops first", healthyReplica, with(func(s *scenario) { s.f.MySQL.Replication.IORunning = true }), role.StopReceiver, nil},
		{"a stopped applier is started", healthyReplica, with(func(s *scenario) { s.f.MySQL.Replication.SQLRunning = false }), role.StartApplier, nil},
		{"clients that block the applier are disconnected", healthyReplica, with(func(s *scenario) { s.f.ApplierLocked = true }), role.EndSessions, nil},
		{"then it follows", healthyReplica, with(func(s *scenario) { s.f.MySQL.Executed = s.set(uuidA + ":1-105") }), role.Follow, nil},
		{"a server that keeps its relay log follows at once", healthyReplica, with(func(s *scenario) { s.f.PurgesRelayLog = false }), role.Follow, nil},
		{"a promotion waits out a delay, whose removal would delete the relay log", promotable, func(s *scenario) {
			s.f.PurgesRelayLog = true
			s.f.MySQL.Replication.SQLRunning, s.f.MySQL.Replication.DelaySeconds = true, 3600
			s.f.MySQL.Replication.Received = s.set(uuidA + ":50-120")
		}, role.Wait, nil},
	})
}

func TestRelayLogIsFetchedAgainOnlyFromAPrimaryThatWaitsAndHasIt(t *testing.T) {
	with := func(change func(*scenario, *role.Peer)) func(*scenario) {
		return func(s *scenario) {
			newPrimary(s)
			s.f.PurgesRelayLog, s.f.RefetchDue, s.f.SemiSync, s.f.MySQL.SemiSync.ReplicaEnabled = true, true, true, true
			s.f.MySQL.Replication.IORunning, s.f.MySQL.Replication.SQLRunning = false, true
			s.f.MySQL.Replication.Received = s.set(uuidA + ":50-105")
			s.f.Peers = &role.Peers{Answers: []role.Peer{{
				Instance: s.i.CurrentPrimary, Generation: s.i.Generation, Executed: s.set(uuidA + ":1-105"), LacksAckers: true,
			}}}
			change(s, &s.f.Peers.Answers[0])
		}
	}
	discards := func(t *testing.T, _ *scenario, d role.Decision) {
		t.Helper()
		if !d.Step.Discard {
			t.Errorf("the step keeps the relay log: %+v", d.Step)
		}
	}
	runCases(t, []ruleCase{
		{"its commits wait", healthyReplica, with(func(*scenario, *role.Peer) {}), role.Follow, discards},
		{"an interrupted attempt is repeated", healthyReplica, with(func(s *scenario, _ *role.Peer) {
			s.f.MySQL.Replication.SQLRunning, s.f.MySQL.Replication.SQLErrno = false, 1927
		}), role.Follow, discards},
		{"it is asked first", healthyReplica, with(func(s *scenario, _ *role.Peer) { s.f.Peers = nil }), role.AskPeers, nil},
		{"a short backlog is applied", healthyReplica, with(func(s *scenario, _ *role.Peer) { s.f.RefetchDue = false }), role.Wait, nil},
		{"another replica acknowledges", healthyReplica, with(func(_ *scenario, p *role.Peer) { p.LacksAckers = false }), role.Wait, nil},
		{"it is unreachable", healthyReplica, with(func(s *scenario, _ *role.Peer) { s.f.Peers.Answers = nil }), role.Wait, nil},
		{"it is in another generation", healthyReplica, with(func(_ *scenario, p *role.Peer) { p.Generation++ }), role.Wait, nil},
		{"it lacks a transaction", healthyReplica, with(func(s *scenario, p *role.Peer) { p.Executed = s.set(uuidA + ":1-104") }), role.Wait, nil},
		{"it has purged one", healthyReplica, with(func(s *scenario, p *role.Peer) { p.Purged = s.set(uuidA + ":1-103") }), role.Wait, nil},
	})
}

func TestARestartedReplicaDiscardsItsRelayLogOnlyIfAnotherKeepsIt(t *testing.T) {
	beside := func(instance, holds string, nonAcker bool) func(*scenario) {
		return func(s *scenario) {
			s.f.PurgesRelayLog, s.f.RefetchDue, s.f.SemiSync, s.f.MySQL.SemiSync.ReplicaEnabled = true, true, true, true
			r := s.f.MySQL.Replication
			r.IORunning, r.SQLRunning, r.Replaying, r.Received = false, true, true, s.set(uuidA+":50-105")
			all := s.set(uuidA + ":1-106")
			s.f.Peers = &role.Peers{Answers: []role.Peer{
				{Instance: s.i.CurrentPrimary, Generation: s.i.Generation, Executed: all, Held: all, LacksAckers: true},
				{Instance: instance, Generation: s.i.Generation, Held: s.set(uuidA + holds), ReadOnly: true, NonAcker: nonAcker},
			}}
		}
	}
	const earlier, later = "a-1", "z-1"
	runCases(t, []ruleCase{
		{"an earlier one holds the same", healthyReplica, beside(earlier, ":1-105", false), role.Follow, nil},
		{"a later one holds more", healthyReplica, beside(later, ":1-106", false), role.Follow, nil},
		{"a later one holds the same", healthyReplica, beside(later, ":1-105", false), role.Wait, nil},
		{"the other holds less", healthyReplica, beside(earlier, ":1-104", false), role.Wait, nil},
		{"the other has diverged", healthyReplica, beside(earlier, ":1-107", false), role.Wait, nil},
		{"the other is no acker", healthyReplica, beside(earlier, ":1-105", true), role.Wait, nil},
	})
}
