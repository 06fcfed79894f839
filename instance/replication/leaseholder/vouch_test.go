package leaseholder

import (
	"errors"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"cnmsql.co/operator/instance/role/lease"
	"cnmsql.co/operator/instance/testing/agenttest"
	"cnmsql.co/operator/internal/protocol"
)

// outage begins an outage of the API server just after a renewal, and returns that renewal.
func (k *fixture) outage(hanging bool) time.Duration {
	k.t.Helper()
	start := k.holds()
	time.Sleep(5 * time.Second)
	synctest.Wait()
	k.api.Outage(!hanging, hanging)
	return start + 5*time.Second
}

func TestWritesContinueInOutageWhileAllPeersConfirm(t *testing.T) {
	for name, hanging := range map[string]bool{"refusing": false, "hanging": true} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				k := newFixture(t)
				k.voters.Confirm("a", "c")
				k.voters.Latency = 300 * time.Millisecond
				last := k.outage(hanging)
				for range 600 {
					time.Sleep(time.Second)
					if s := k.holder.State(); !s.Held || s.FencedFor >= 0 {
						t.Fatalf("%s after the last renewal: %+v", k.clock.Now()-last, s)
					}
				}
				synctest.Wait()
				if ro, killed, tries := k.fencer.seen(); ro != 0 || killed != 0 || tries != 0 {
					t.Error("fenced although all peers confirm the lease")
				}
				s := k.holder.State()
				if !s.Vouched || s.RenewedAgo < 9*time.Minute || !slices.Equal(s.Peers, []string{"a", "c"}) {
					t.Errorf("%+v", s)
				}
				first, rounds := k.voters.Asked[0]-last, len(k.voters.Asked)/2
				if first < 8*time.Second || first > 8100*time.Millisecond {
					t.Errorf("first asked %s after the last renewal", first)
				}
				if want := int((600 - 8) / 5); rounds < want || rounds > want+3 {
					t.Errorf("%d rounds, want about %d", rounds, want)
				}
				k.api.Outage(false, false)
				time.Sleep(10 * time.Second)
				if s := k.holder.State(); s.Vouched || !s.Held || s.RenewedAgo > 6*time.Second {
					t.Errorf("after the outage %+v", s)
				}
			})
		})
	}
}

func TestServerIsReadOnlyAtTenSecondsUnlessAllPeersConfirm(t *testing.T) {
	for _, c := range []struct {
		name string
		make func(*agenttest.Voters)
	}{
		{"one is unreachable", func(v *agenttest.Voters) { v.Confirm("a") }},
		{"one refuses", func(v *agenttest.Voters) {
			v.Confirm("a", "c")
			v.Say(protocol.VouchAnswer{From: "c", Why: "the role is going to c"})
		}},
		{"one that only a peer knows is unreachable", func(v *agenttest.Voters) {
			v.Confirm("a", "c")
			v.Say(protocol.VouchAnswer{From: "c", Vouches: true, Instances: []string{"d"}})
		}},
		{"an unknown replica is attached", func(v *agenttest.Voters) {
			v.Confirm("a", "c", "d")
			v.Attached = []string{"c", "d"}
		}},
		{"all answer too late", func(v *agenttest.Voters) {
			v.Confirm("a", "c")
			v.Latency = 3 * time.Second
		}},
	} {
		t.Run(c.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				k := newFixture(t)
				c.make(k.voters)
				last := k.outage(false)
				time.Sleep(time.Minute)
				synctest.Wait()
				readOnly, killed, _ := k.fencer.seen()
				if d := readOnly - last; d < 9900*time.Millisecond || d > 10*time.Second || killed != 0 {
					t.Errorf("read-only %s after the last renewal, killed at %s", d, killed)
				}
			})
		})
	}
}

func TestLostPeerIsNoticedByNextDeadline(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		k := newFixture(t)
		k.voters.Confirm("a", "c")
		last := k.outage(true)
		time.Sleep(60 * time.Second)
		synctest.Wait()
		lastWord := k.voters.Asked[len(k.voters.Asked)-1]
		k.voters.Confirm("a")
		time.Sleep(20 * time.Second)
		synctest.Wait()
		readOnly, _, _ := k.fencer.seen()
		if d := readOnly - lastWord; readOnly == 0 || d > 10*time.Second || readOnly-last < 60*time.Second {
			t.Errorf("read-only %s after the last unanimous confirmation", d)
		}
	})
}

func TestInstanceKnownOnlyToPeerIsQueried(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		k := newFixture(t)
		k.voters.Confirm("a", "c", "d")
		k.voters.Say(protocol.VouchAnswer{From: "c", Vouches: true, Instances: []string{"a", "b", "d"}})
		k.voters.Attached = []string{"a", "d"}
		k.outage(false)
		time.Sleep(time.Minute)
		synctest.Wait()
		if s := k.holder.State(); !s.Vouched || !slices.Equal(s.Peers, []string{"a", "c", "d"}) {
			t.Errorf("%+v", s)
		}
	})
}

func TestNewerPrimaryCausesImmediateSelfFencing(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		k := newFixture(t)
		k.voters.Confirm("a", "c")
		last := k.outage(false)
		time.Sleep(30 * time.Second)
		synctest.Wait()
		k.voters.Say(protocol.VouchAnswer{From: "c", Newer: true, Why: "c is the primary in generation 5"})
		told := k.clock.Now()
		time.Sleep(5100 * time.Millisecond)
		synctest.Wait()
		readOnly, _, _ := k.fencer.seen()
		if readOnly == 0 || readOnly-told > 5*time.Second || readOnly-last < 30*time.Second {
			t.Errorf("read-only %s after the other could be known", readOnly-told)
		}
		if s := k.holder.State(); s.Held || s.FencedFor >= 0 {
			t.Errorf("%+v", s)
		}
	})
}

func TestConfirmingPeerCannotAcquireForFifteenSeconds(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		k := newFixture(t)
		k.api.Hold("a/1")
		k.see()
		time.Sleep(14 * time.Second)
		a := k.holder.Vouch(protocol.VouchQuestion{Instance: "a", Holder: "a/1", Generation: 5})
		if !a.Vouches || a.From != "b" || !slices.Contains(a.Instances, "c") {
			t.Fatalf("answer %+v", a)
		}
		time.Sleep(10 * time.Second)
		if f := k.holder.Facts(); !f.Expired || f.PromisedTo != "a/1" {
			t.Errorf("facts %+v", f)
		}
		if err := k.holder.Acquire(t.Context()); !errors.Is(err, errNotFree) || k.api.Holder() != "a/1" {
			t.Errorf("held by %q: %v", k.api.Holder(), err)
		}
		if left := k.holder.UntilAcquirable(); left != 5*time.Second {
			t.Errorf("may in %s", left)
		}
		time.Sleep(5 * time.Second)
		if err := k.holder.Acquire(t.Context()); err != nil {
			t.Error(err)
		}
	})
}

func TestConfirmationEndsWhenLeaseIsReleased(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		k := newFixture(t)
		k.api.Hold("a/1")
		k.see()
		k.holder.Vouch(protocol.VouchQuestion{Instance: "a", Holder: "a/1", Generation: 5})
		k.api.Hold("")
		k.see()
		if err := k.holder.Acquire(t.Context()); err != nil {
			t.Error(err)
		}
	})
}

func TestSingleInstanceStaysWritableUnlessPeersAreUnknown(t *testing.T) {
	for name, c := range map[string]struct {
		view lease.View
		held bool
	}{
		"alone":       {lease.View{Known: true, Generation: 4, Primary: "b", Instances: []string{"b"}}, true},
		"not known":   {lease.View{}, false},
		"not in list": {lease.View{Known: true, Generation: 4, Primary: "b"}, false},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				k := newFixture(t)
				k.holder.o.View = func() lease.View { return c.view }
				k.outage(true)
				time.Sleep(time.Minute)
				synctest.Wait()
				if s := k.holder.State(); s.Held != c.held || len(k.voters.Asked) != 0 {
					t.Errorf("%+v, asked %d times", s, len(k.voters.Asked))
				}
			})
		})
	}
}
