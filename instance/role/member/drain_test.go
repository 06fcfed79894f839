package member_test

import (
	"slices"
	"testing"
	"time"

	. "cnmsql.co/operator/instance/role/member"
	"cnmsql.co/operator/internal/proxy/rolestream"
)

func TestOnlyAPlannedDepartureWaitsForProxies(t *testing.T) {
	timeUp := func(w *world) { w.facts.Proxies.Elapsed, w.hangs[HandOver] = rolestream.DrainTime, true }
	for name, c := range map[string]struct {
		given  given
		within time.Duration
		hold   rolestream.Hold
		steps  steps
	}{
		"a switchover":       {given{primary, switchover}, time.Second, rolestream.Drain, nil},
		"an eviction":        {given{primary, switchover, stopping}, tick, rolestream.Drain, nil},
		"a restart in place": {given{primary, stopping}, 2 * time.Second, rolestream.Drain, nil},
		"the time is up":     {given{primary, switchover, timeUp}, time.Second, rolestream.Withdraw, steps{HandOver}},
		"a secondary":        {given{stopping}, tick, rolestream.Withdraw, steps{Leave, RefuseClients}},
		"a minority":         {given{primary, minority, stopping}, tick, rolestream.Withdraw, steps{Leave, RefuseClients}},
	} {
		w := newWorld(t)
		w.facts.Proxies.Waiting = 1
		for _, change := range c.given {
			change(w)
		}
		if w.run(c.within); w.last.Hold != c.hold || !slices.Equal(w.kinds(), c.steps) {
			t.Errorf("%s: %q with hold %d", name, w.kinds(), w.last.Hold)
		}
	}
}
