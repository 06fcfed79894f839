package member_test

import (
	"testing"
	"time"

	. "cnmsql.co/operator/instance/role/member"
)

func TestAPrimaryWhoseMembersHaveLeft(t *testing.T) {
	shrunk := func(w *world) { primary(w); w.intent.MinMembers = 2; w.become(group(me)) }
	rejoined := func(w *world) { w.become(group(me, second)) }
	check(t, map[string]situation{
		"refuses clients":   {given: given{shrunk}, steps: steps{RefuseClients}, role: Primary},
		"until one is back": {given: given{shrunk, after(time.Second), rejoined}, steps: steps{AdmitClients}, role: Primary},
	})
}

func TestAGroupThatGrowsWhileAMemberIsAway(t *testing.T) {
	alone := func(w *world) { w.become(group(me)) }
	joined := func(w *world) { w.become(group(me, second)) }
	needs := func(n int) func(*world) { return func(w *world) { w.intent.MinMembers = n } }
	tick := after(time.Second)
	check(t, map[string]situation{
		"from two to three keeps its clients":  {given: given{primary, alone, tick, needs(2)}, role: Primary},
		"from three to four keeps its clients": {given: given{primary, needs(2), joined, tick, needs(3)}, role: Primary},
		"still needs the former majority":      {given: given{primary, needs(2), joined, tick, needs(3), alone}, steps: steps{RefuseClients}, role: Primary},
		"needs the new majority once it had it": {
			given: given{primary, alone, tick, needs(2), joined, tick, alone}, steps: steps{RefuseClients}, role: Primary,
		},
	})
}

func TestAGroupOfOneWhoseJoinerHasDied(t *testing.T) {
	blocked := func(is bool) func(*world) {
		return func(w *world) { g := group(me); g.Blocked = is; w.become(g) }
	}
	for wait, want := range map[time.Duration]int{8 * time.Second: 0, 11 * time.Second: 1} {
		w := newWorld(t)
		primary(w)
		blocked(true)(w)
		if w.run(wait); len(w.times(RestartServer)) != want || len(w.times(RefuseClients)) != 1 {
			t.Errorf("after %s: %v", wait, w.kinds())
		}
	}
	check(t, map[string]situation{
		"serves again if it was only slow": {given: given{primary, blocked(true), after(8 * time.Second), blocked(false)}, steps: steps{AdmitClients}, role: Primary},
	})
}

func TestAJoinThatKeepsFailingRestartsTheServerOnce(t *testing.T) {
	w := newWorld(t)
	outside(w)
	failing(Join)(w)
	if w.run(20 * time.Minute); len(w.times(RestartServer)) != 1 || len(w.times(Join)) < 20 {
		t.Errorf("restarts at %v, joins at %v", w.times(RestartServer), w.times(Join))
	}
}
