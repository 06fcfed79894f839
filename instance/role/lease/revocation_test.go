package lease

import (
	"testing"
	"time"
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

func TestBlockedHolderSelfFencesEarlyUnlessItIsConfirmed(t *testing.T) {
	const s = time.Second
	blocked := New("c-1/a", DefaultTimes()).Observe(0, Record{Version: "7", Holder: "c-1/a"}).Acquired(0, 0).WithBlocked(2*s, true)
	for name, tc := range map[string]struct {
		s                   State
		at                  time.Duration
		renew, vouch, fence bool
	}{
		"it renews at once":       {s: blocked, at: 2 * s, renew: true},
		"it then asks its peers":  {s: blocked, at: 3 * s, renew: true, vouch: true},
		"it then self-fences":     {s: blocked.WithBlocked(4*s, true), at: 5 * s, renew: true, fence: true},
		"a renewal confirms it":   {s: blocked.Renewed(2 * s), at: 5 * s},
		"an earlier one does not": {s: blocked.Renewed(s), at: 5 * s, renew: true, fence: true},
		"its peers confirm it":    {s: blocked.Agreed(3 * s), at: 5 * s, renew: true},
		"its commits resume":      {s: blocked.WithBlocked(3*s, false), at: 5 * s, renew: true},
	} {
		if d := tc.s.Due(tc.at); d.Renew != tc.renew || d.Vouch != tc.vouch || d.Fence != tc.fence {
			t.Errorf("%s: %+v", name, d)
		}
	}
	restarted := Tally("c-1", []string{"c-1", "c-2"}, nil, []Answer{{From: "c-2", Vouches: true}}, nil)
	if blocked.Accepts(restarted) || !blocked.WithBlocked(3*s, false).Accepts(restarted) {
		t.Error("a peer that has not read the Cluster must count exactly while commits are not blocked")
	}
}
