package role_test

import (
	"testing"

	"cnmsql.co/operator/instance/role"
)

func TestAReplicaReconnectsWithAnotherPassword(t *testing.T) {
	stale := func(more func(*scenario)) func(*scenario) {
		return func(s *scenario) {
			s.f.StaleLogin = true
			all := s.set(uuidA + ":1-110")
			s.f.Peers = &role.Peers{Answers: []role.Peer{{Instance: "a", ServerUUID: uuidA, Generation: 3, Executed: all, Held: all}}}
			more(s)
		}
	}
	runCases(t, []ruleCase{
		{"it checks the primary first", healthyReplica, stale(func(s *scenario) { s.f.Peers = nil }), role.AskPeers, nil},
		{"then configures the channel", healthyReplica, stale(func(*scenario) {}), role.Follow, nil},
		{"also when it is denied", healthyReplica, stale(func(s *scenario) {
			r := s.f.MySQL.Replication
			r.Connected, r.IOErrno, r.IOError = false, 1045, "Access denied"
		}), role.Follow, nil},
		{"it keeps a relay log that the change would delete", healthyReplica, stale(func(s *scenario) {
			s.f.PurgesRelayLog, s.f.MySQL.Replication.Received = true, s.set(uuidA+":50-105")
		}), role.StopReceiver, nil},
		{"it keeps replicating while the primary does not answer", healthyReplica, stale(func(s *scenario) { s.f.Peers = &role.Peers{} }), role.Rest, nil},
		{"it loses no time when the source is gone", healthyReplica, stale(func(s *scenario) {
			s.f.Peers, s.f.MySQL.Replication.Connected = nil, false
		}), role.Rest, nil},
		{"a diverged one stays out", healthyReplica, stale(func(s *scenario) { s.i.Diverged = true }), role.StopReplica, nil},
	})
}
