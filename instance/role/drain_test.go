package role_test

import (
	"testing"
	"time"

	"cnmsql.co/operator/instance/role"
	"cnmsql.co/operator/internal/protocol/pace"
	"cnmsql.co/operator/internal/proxy/rolestream"
)

func TestOnlyAPlannedStepDownWaitsForProxies(t *testing.T) {
	const full, drain, withdraw = rolestream.DrainTime, rolestream.Drain, rolestream.Withdraw
	for name, c := range map[string]struct {
		change func(*scenario)
		hold   rolestream.Hold
		again  time.Duration
	}{
		"a switchover":           {func(*scenario) {}, drain, full},
		"aborted":                {func(s *scenario) { s.i.Transition = nil }, rolestream.NoHold, 0},
		"an eviction":            {func(s *scenario) { s.f.TransitionKnown, s.f.ShuttingDown, s.i.Transition.Unserved = 0, true, true }, drain, full},
		"a restart in place":     {func(s *scenario) { s.i.Transition, s.f.ShuttingDown, s.f.StepDownDue = nil, true, true }, drain, full},
		"a fence request":        {func(s *scenario) { s.i.Transition, s.i.Fenced = nil, true }, drain, full},
		"a retry":                {func(s *scenario) { s.f.Proxies.Short = true }, drain, rolestream.ShortDrainTime},
		"a short lease":          {func(s *scenario) { s.f.Lease.Left = pace.StepDownDrain + time.Second }, drain, time.Second},
		"all are done":           {func(s *scenario) { s.f.Proxies.Waiting = 0 }, withdraw, 0},
		"the time is up":         {func(s *scenario) { s.f.Proxies.Elapsed = full }, withdraw, 0},
		"the lease ends":         {func(s *scenario) { s.f.Lease.Left = pace.StepDownDrain }, withdraw, 0},
		"the lease is lost":      {func(s *scenario) { s.f.Lease.Mine = false }, withdraw, 0},
		"no watchdog":            {func(s *scenario) { s.f.Lease.Unwatched = true }, withdraw, 0},
		"another is the primary": {func(s *scenario) { s.i.CurrentPrimary, s.f.StepDownDue = s.i.Transition.To, true }, withdraw, 0},
		"a failover":             {func(s *scenario) { s.i.Transition.Kind, s.f.StepDownDue = role.Failover, true }, withdraw, 0},
		"it is failing":          {func(s *scenario) { s.i.PrimaryFailing = true }, withdraw, 0},
		"the volume is full":     {func(s *scenario) { s.f.NoRoom = true }, withdraw, 0},
	} {
		s := steppingDown(t)
		s.f.Lease.Left, s.f.Proxies.Waiting = 5*time.Second, 1
		c.change(s)
		if d := role.Decide(s.f, s.i); d.Hold != c.hold || d.Again != c.again || (d.Step.Kind == role.Demote) != (c.hold == withdraw) {
			t.Errorf("%s: %q with hold %d, again after %s", name, d.Step.Kind, d.Hold, d.Again)
		}
	}
}
