package role_test

import (
	"testing"
	"time"

	"cnmsql.co/operator/instance/pace"
	"cnmsql.co/operator/instance/role"
)

// servingOn is the primary b just after it learned of a switchover to c.
func servingOn(t testing.TB) *scenario {
	s := steppingDown(t)
	s.f.Lease.Left = 5 * time.Second
	s.f.TransitionKnown = pace.ServeOn / 4
	return s
}

func TestPrimaryServesClientsWhileRoutesChange(t *testing.T) {
	d := role.Decide(servingOn(t).f, servingOn(t).i)
	if d.Step.Kind != role.Wait || d.Role != role.Primary || d.Again != pace.ServeOn*3/4 {
		t.Errorf("%q as %s, again after %s: %s", d.Step.Kind, d.Role, d.Again, d.Why)
	}
}

func TestPrimaryStepsDownAtOnceIfDelayIsUseless(t *testing.T) {
	runCases(t, []ruleCase{
		{"the moment is over", servingOn, func(s *scenario) { s.f.TransitionKnown = pace.ServeOn }, role.Demote, nil},
		{"it has long been over", servingOn, func(s *scenario) { s.f.TransitionKnown = time.Hour }, role.Demote, nil},
		{"it is a failover", servingOn, func(s *scenario) { s.i.Transition.Kind = role.Failover }, role.Demote, nil},
		{"clients are no longer routed here", servingOn, func(s *scenario) { s.i.Transition.Unserved = true }, role.Demote, nil},
		{"the Pod is being stopped", servingOn, func(s *scenario) { s.f.ShuttingDown = true }, role.Demote, nil},
		{"it is fenced", servingOn, func(s *scenario) { s.i.Fenced = true }, role.Demote, nil},
		{"a fence is asked for", servingOn, func(s *scenario) { s.i.FenceAsked = true }, role.Demote, nil},
		{"commits are to be released", servingOn, func(s *scenario) { s.f.LetGo = true }, role.Demote, nil},
		{"commits wait for replicas that are not there", servingOn, func(s *scenario) {
			s.f.MySQL.SemiSync.SourceEnabled, s.f.MySQL.SemiSync.SourceActive, s.f.MySQL.SemiSync.WaitFor = true, true, 1
		}, role.Demote, nil},
		{"the volume is full", servingOn, func(s *scenario) { s.f.NoRoom = true }, role.Demote, nil},
		{"clients are refused", servingOn, func(s *scenario) { s.f.MySQL.Offline = true }, role.Demote, nil},
		{"the lease would end before the handoff", servingOn, func(s *scenario) { s.f.Lease.Left = pace.ServeOn }, role.Demote, nil},
		{"the server is read-only already, as after a restart", servingOn, func(s *scenario) {
			s.f.MySQL.ReadOnly, s.f.MySQL.SuperReadOnly = true, true
		}, role.ReleaseLease, nil},
	})
}

func TestEarlyCancelledSwitchoverLeavesPrimaryWritable(t *testing.T) {
	runCases(t, []ruleCase{{"cancelled", servingOn, func(s *scenario) { s.i.Transition = nil }, role.Rest, nil}})
}
