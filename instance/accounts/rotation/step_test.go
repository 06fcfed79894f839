package rotation

import (
	"testing"

	"cnmsql.co/operator/internal/protocol"
)

func TestTheNextStep(t *testing.T) {
	var (
		onlyOld  = state{acceptsPrevious: true}
		neither  = state{}
		both     = state{current: true, acceptsCurrent: true, acceptsPrevious: true, hasSecond: true}
		reversed = state{acceptsCurrent: true, acceptsPrevious: true, hasSecond: true}
		onlyNew  = state{current: true, acceptsCurrent: true}
	)
	for _, tc := range []struct {
		name, previous        string
		phase                 protocol.RotationPhase
		has                   state
		root, internal, local step
	}{
		{"a change begins", "old", protocol.PhaseAdd, onlyOld, addCurrent, addCurrent, setBoth},
		{"the baseline was stale", "old", protocol.PhaseAdd, neither, addCurrent, addCurrent, setBoth},
		{"it is not repeated", "old", protocol.PhaseAdd, both, none, none, none},
		{"a repair came first", "old", protocol.PhaseAdd, onlyNew, none, addPrevious, setBoth},
		{"the step after that", "old", protocol.PhaseAdd, reversed, addCurrent, addCurrent, none},
		{"a rejected value was reverted", "new", protocol.PhaseAdd, onlyNew, none, none, none},
		{"the previous password is unknown", "", protocol.PhaseAdd, onlyNew, none, none, none},
		{"the grace period", "old", protocol.PhaseUse, both, none, none, none},
		{"a failover lost the change", "old", protocol.PhaseUse, onlyOld, addCurrent, addCurrent, setBoth},
		{"it is noticed only at the end", "old", protocol.PhaseDiscard, onlyOld, addCurrent, addCurrent, setCurrent},
		{"the end", "old", protocol.PhaseDiscard, both, discard, discard, setCurrent},
		{"done", "old", protocol.PhaseDiscard, onlyNew, none, none, none},
	} {
		p := protocol.BuiltinAccount{Current: "new", Previous: tc.previous, Phase: tc.phase}
		got := [3]step{loggedStep(p, tc.has, false), loggedStep(p, tc.has, true), localStep(p, tc.has)}
		if want := [3]step{tc.root, tc.internal, tc.local}; got != want {
			t.Errorf("%s: steps %v, want %v", tc.name, got, want)
		}
	}
}
