package lease

import (
	"slices"
	"testing"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/protocol"
)

func TestTakeOverNeedsTheElectedVersionAndNoPromise(t *testing.T) {
	seen := New("c-2/b", DefaultTimes()).Observe(0, Record{Version: "7", Holder: "c-1/a"})
	promised, _ := seen.Answer(0, "c-2", Question{Instance: "c-1", Holder: "c-1/a"}, View{})
	for name, tc := range map[string]struct {
		s       State
		version string
		want    bool
	}{
		"the elected version": {seen, "7", true},
		"a renewed lease":     {seen.Observe(0, Record{Version: "8", Holder: "c-1/a"}), "7", false},
		"no version":          {seen.Observe(0, Record{Holder: "c-1/a"}), "", false},
		"a kept lease":        {seen.Observe(0, Record{Version: "8", Holder: "c-1/a", Kept: true}), "8", false},
		"a promise":           {promised, "7", false},
	} {
		if got := tc.s.MayTakeOver(time.Second, tc.version); got != tc.want {
			t.Errorf("%s: %t", name, got)
		}
	}
}

const ms = time.Millisecond

func terms(needs int, grantors string) protocol.GrantTerms {
	return protocol.GrantTerms{Period: 2 * time.Second, Needs: needs, Grantors: grantors}
}

// offering returns a holder that has stored these terms with a write that began at 1 s.
func offering(t protocol.GrantTerms) State {
	s, offered := New("c-1/a", DefaultTimes()).Observe(0, Record{Version: "7", Holder: "c-1/a"}).WithTerms(t).Writing(time.Second)
	return s.Acquired(time.Second, time.Second).Wrote(time.Second, offered)
}

// attempting returns the state once a write of other terms has begun at 2 s.
func attempting(s State, t protocol.GrantTerms) State {
	s, _ = s.WithTerms(t).Writing(2 * time.Second)
	return s
}

func TestTheServerIsPausedThreeQuartersOfThePeriodAfterItsGrant(t *testing.T) {
	one, two := offering(terms(1, "c-2,c-3")), offering(terms(2, "c-2,c-3"))
	late := Tokens{"c-2": 3000 * ms, "c-3": 2000 * ms, "c-4": 9000 * ms}
	none := protocol.GrantTerms{}
	waived, offered := one.Waive(2 * time.Second).Writing(2 * time.Second)
	for name, tc := range map[string]struct {
		s    State
		want time.Duration
	}{
		"the write counts from its start":        {one, 2500 * ms},
		"one grantor is enough":                  {one.Granted(late), 4500 * ms},
		"two are needed":                         {two.Granted(late), 3500 * ms},
		"one of two is too few":                  {two.Granted(Tokens{"c-2": 3000 * ms}), 2500 * ms},
		"an old token shortens nothing":          {one.Granted(Tokens{"c-2": 500 * ms}), 2500 * ms},
		"its peers' confirmation is no grant":    {one.Agreed(2 * time.Second), 2500 * ms},
		"stricter terms apply before the write":  {attempting(one, terms(2, "c-2,c-3")).Granted(late), 3500 * ms},
		"looser terms do not":                    {attempting(two, terms(1, "c-2,c-3")).Granted(late), 3500 * ms},
		"nor does a new grantor":                 {attempting(one, terms(1, "c-3,c-4")).Granted(late), 3500 * ms},
		"nor does the end of the terms":          {attempting(one, none), 2500 * ms},
		"the first terms count from their write": {attempting(offering(none), terms(1, "c-2")), 3500 * ms},
		"the end of the terms is stored":         {attempting(one, none).Wrote(2*time.Second, none), Never},
		"a waiver is not stored yet":             {waived, 2500 * ms},
		"a waiver is stored":                     {waived.Wrote(2*time.Second, offered), Never},
		"a lost lease takes no grants":           {one.Displaced().Granted(late), 2500 * ms},
		"a released lease needs none":            {one.Releasing(), Never},
	} {
		if got := tc.s.PauseAt(); got != tc.want {
			t.Errorf("%s: the server is paused at %s, want %s", name, got, tc.want)
		}
	}
}

func TestRenewalsStandInForOverdueGrants(t *testing.T) {
	one := offering(terms(1, "c-2"))
	for name, tc := range map[string]struct {
		s    State
		want time.Duration
	}{
		"no grant":         {one, 1500 * ms},
		"a grant":          {one.Granted(Tokens{"c-2": 3000 * ms}), 3500 * ms},
		"steady grants":    {one.Granted(Tokens{"c-2": 5900 * ms}), 6000 * ms},
		"new terms":        {one.WithTerms(terms(1, "c-3")), 0},
		"a failed renewal": {one.NotRenewed(1500 * ms), 2500 * ms},
		"a waiver":         {one.Waive(900*ms).Wrote(time.Second, protocol.GrantTerms{}), 5900 * ms},
	} {
		if got := tc.s.RenewalAt(); got != tc.want {
			t.Errorf("%s: the renewal is due at %s, want %s", name, got, tc.want)
		}
	}
}

func TestAPausedServerIsKilledAsSoonAsItsLeaseIsLost(t *testing.T) {
	const now = 4 * time.Second
	if d := offering(terms(1, "c-2")).Displaced().FenceBegun(now).Due(now); !d.Kill {
		t.Errorf("due is %+v, want the kill", d)
	}
}

func TestAPeerThatHasReadNothingConfirmsOnlyAServerWithAGrant(t *testing.T) {
	s := offering(terms(1, "c-2"))
	restarted := Tally("c-1", []string{"c-1", "c-2"}, nil, []Answer{{From: "c-2", Vouches: true}}, nil)
	if granted, paused := s.Accepts(2*time.Second, restarted), s.Accepts(3*time.Second, restarted); !granted || paused {
		t.Errorf("the round counts with a grant: %t, and during a pause: %t; want only the first", granted, paused)
	}
}

func TestAGrantorWithholdsOneTimeoutAfterItsLastToken(t *testing.T) {
	calm := &api.Cluster{Status: api.ClusterStatus{CurrentPrimary: "c-1"}}
	revoked := calm.DeepCopy()
	revoked.Status.PrimaryTransition = &api.PrimaryTransition{Generation: 1, Revocation: &api.Revocation{ID: "r"}}
	started := NewGrantor(time.Second)
	g, ok := started.Grant(calm, "c-1", 5*time.Second)
	if !ok {
		t.Fatal("the primary got no grant")
	}
	for name, tc := range map[string]struct {
		c        *api.Cluster
		instance string
	}{"no Cluster": {nil, "c-1"}, "another instance": {calm, "c-3"}, "a revocation": {revoked, "c-1"}} {
		if _, ok := g.Grant(tc.c, tc.instance, 6*time.Second); ok {
			t.Errorf("%s: the token is returned", name)
		}
	}
	got := []api.RevocationID{
		started.Withheld(revoked, 2999*ms), started.Withheld(revoked, 3000*ms),
		g.Withheld(revoked, 6999*ms), g.Withheld(revoked, 7000*ms), g.Withheld(calm, time.Minute),
	}
	if want := []api.RevocationID{"", "r", "", "r", ""}; !slices.Equal(got, want) {
		t.Errorf("it withholds %q, want %q", got, want)
	}
}
