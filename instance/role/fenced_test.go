package role_test

import (
	"testing"

	"cnmsql.co/operator/instance/role"
)

// fencedPrimary is a writable primary that the user fences. fencedReplica is a fenced replica.
func fencedPrimary(t testing.TB) *scenario { return fence(healthyPrimary(t)) }
func fencedReplica(t testing.TB) *scenario { return fence(healthyReplica(t)) }

func fence(s *scenario) *scenario {
	s.i.Fenced = true
	return s
}

// fencedAndReleased is a fenced primary that has become read-only and released the lease.
func fencedAndReleased(t testing.TB) *scenario {
	s := fencedPrimary(t)
	s.f.MySQL.ReadOnly, s.f.MySQL.SuperReadOnly = true, true
	s.f.Lease = role.LeaseFacts{Known: true}
	return s
}

func TestFencedPrimaryReleasesLeaseThenStops(t *testing.T) {
	runCases(t, []ruleCase{
		{"it becomes read-only first", fencedPrimary, nil, role.Demote, nil},
		{"then it releases the lease with its executed set", fencedPrimary, (*scenario).demote, role.ReleaseLease, func(t *testing.T, s *scenario, d role.Decision) {
			if d.Step.Executed == nil || !d.Step.Executed.Equal(s.f.MySQL.Executed) || d.Step.Attempt != "" {
				t.Errorf("handoff %+v", d.Step)
			}
		}},
		{"with the attempt of a switchover under way, which goes on", steppingDown, func(s *scenario) {
			fence(s)
			s.demote()
		}, role.ReleaseLease, func(t *testing.T, _ *scenario, d role.Decision) {
			if d.Step.Attempt != "x2" {
				t.Errorf("handoff for %q", d.Step.Attempt)
			}
		}},
		{"then it looks for a replica that holds everything", fencedAndReleased, func(s *scenario) { s.f.Peers = nil }, role.AskPeers, nil},
		{"and waits for one", fencedAndReleased, func(s *scenario) {
			s.f.Peers = &role.Peers{Answers: []role.Peer{{Instance: "a", Held: s.set(uuidA + ":1-2")}}, Silent: []string{"c"}}
		}, role.Wait, nil},
		{"and for one that can take over", fencedAndReleased, func(s *scenario) {
			s.f.Peers = &role.Peers{Answers: []role.Peer{{Instance: "a", Held: s.f.MySQL.Executed, Errant: s.set(uuidA + ":999")}}}
		}, role.Wait, nil},
		{"and waits while no peer answers", fencedAndReleased, func(s *scenario) { s.f.Peers = &role.Peers{Silent: []string{"a", "c"}} }, role.Wait, nil},
		{"but not for ever", fencedAndReleased, func(s *scenario) {
			s.f.HandoverOverdue, s.f.Peers = true, &role.Peers{Silent: []string{"a", "c"}}
		}, role.StopServer, nil},
		{"it stops when one has it all", fencedAndReleased, func(s *scenario) {
			s.f.Peers = &role.Peers{Answers: []role.Peer{{Instance: "a", Held: s.f.MySQL.Executed}}, Silent: []string{"c"}}
		}, role.StopServer, nil},
		{"it does not wait if it is the only instance", fencedAndReleased, func(s *scenario) { s.f.Peers = &role.Peers{} }, role.StopServer, nil},
	})
}

func TestAFencedInstanceKeepsItsServerStopped(t *testing.T) {
	gone := func(s *scenario) { s.f.ServerRunning, s.f.ServerGone, s.f.MySQL = false, true, nil }
	runCases(t, []ruleCase{
		{"a replica stops at once", fencedReplica, nil, role.StopServer, nil},
		{"a replica that is writable for root is demoted first", fencedReplica, func(s *scenario) { s.f.MySQL.SuperReadOnly = false }, role.Demote, nil},
		{"a server that starts is stopped", fencedReplica, func(s *scenario) { s.f.ServerRunning, s.f.ServerStarting, s.f.MySQL = false, true, nil }, role.StopServer, nil},
		{"one that is down is not started again", fencedReplica, gone, role.StopServer, nil},
		{"it rests once that is so", fencedReplica, func(s *scenario) { gone(s); s.f.ServerHeld = true }, role.Rest, nil},
		{"it waits while the server shuts down", fencedReplica, func(s *scenario) { s.f.ServerHeld = true }, role.Wait, nil},
		{"it waits for the answer of a server that may be writable", fencedPrimary, func(s *scenario) { s.f.ServerRunning, s.f.MySQL = false, nil }, role.Wait, nil},
		{"one that hangs is killed, because a shutdown would answer its clients", fencedPrimary, func(s *scenario) {
			s.f.ServerRunning, s.f.ServerStuck, s.f.MySQL = false, true, nil
		}, role.KillServer, nil},
		{"one that does not become read-only is killed, too", fencedPrimary, func(s *scenario) { s.f.ServerStuck = true }, role.KillServer, nil},
		{"a lease without a server is released", fencedPrimary, func(s *scenario) { gone(s); s.f.ServerHeld = true }, role.ReleaseLease, nil},
		{"the server starts when the fence ends", healthyReplica, func(s *scenario) { gone(s); s.f.ServerHeld = true }, role.StartServer, nil},
		{"not while the annotation names it: the status may have been lost, or the instance be about to be removed", healthyReplica, func(s *scenario) { gone(s); s.f.ServerHeld, s.i.FenceAsked = true, true }, role.Wait, nil},
		{"not in a Pod that is being stopped", healthyReplica, func(s *scenario) { gone(s); s.f.ServerHeld, s.f.ShuttingDown = true, true }, role.Wait, nil},
	})
}

func TestAFencedInstanceTakesNoRole(t *testing.T) {
	runCases(t, []ruleCase{
		{"the target of a transition releases the lease", promotable, func(s *scenario) { fence(s) }, role.ReleaseLease, nil},
		{"a primary that was to resume stays read-only", restarted, func(s *scenario) { fence(s) }, role.ReleaseLease, nil},
	})
	s := promotable(t)
	now := s.i
	now.Fenced = true
	if why := role.Claimable("b", s.i, now, role.Decision{Step: role.Step{Kind: role.Claim, Attempt: s.i.Transition.Attempt}}, 10e9); why != "this instance is fenced" {
		t.Errorf("a claim of one that has just been fenced: %q", why)
	}
}
