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
