package sim

import (
	"os"
	"path"
	"slices"
	"strings"
	"testing"
	"time"
)

func TestTheManualStatesEveryExcuse(t *testing.T) {
	for e := noExcuse + 1; e < excuseCount; e++ {
		l := limits[e]
		if l.what == "" || l.quote == "" || !slices.Contains([]string{"docs/reference", "docs/topics"}, path.Dir(l.page)) {
			t.Errorf("excuse %d needs a description, and a quote from a page for users: %+v", e, l)
			continue
		}
		page, err := os.ReadFile("../../../" + l.page)
		if err != nil {
			t.Fatal(err)
		}
		if !strings.Contains(strings.Join(strings.Fields(string(page)), " "), l.quote) {
			t.Errorf("%s does not say %q, so nothing tells users that %s", l.page, l.quote, e)
		}
	}
}

func TestALostCommitIsCountedUnderItsExcuse(t *testing.T) {
	const s = time.Second
	cutThenLost := []Fault{{Kind: cutPeers, At: 3 * s, For: 7 * s}, {Kind: LoseMachine, At: 9 * s}}
	for want, p := range map[excuse]Plan{
		asynchronous: {Config: Config{Instances: 3}, Faults: cutThenLost},
		ackTimedOut:  {Config: Config{Instances: 3, SemiSync: 1, AckTimeout: 1, Preferred: true}, Faults: cutThenLost},
		noExcuse:     {Config: Config{Instances: 3, SemiSync: 1, Profile: true}, Faults: cutThenLost},
	} {
		r := Run(p, &Sets{}, nil)
		for e := asynchronous; e <= promotionForced; e++ {
			if r.Violation != nil || r.used[e] != (e == want) {
				t.Errorf("%q is used: %t, want only %q; %v\n%s", e, r.used[e], want, r.Violation, p)
			}
		}
	}
}
