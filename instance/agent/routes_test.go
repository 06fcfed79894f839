package agent

import (
	"testing"
	"time"
)

func TestRoutesToAFormerPrimaryLastLongerAfterAnOutage(t *testing.T) {
	const never = -1
	// The times are in seconds. The instance is the primary, and the API server unreachable, from the start until then.
	for name, c := range map[string]struct{ primaryUntil, outageUntil, wantUntil int }{
		"a switchover":                      {100, never, 102},
		"a failover after an outage":        {105, 100, 162},
		"a switchover long after an outage": {200, 100, 202},
		"an outage long after a switchover": {10, 200, 72},
		"a replica":                         {never, 100, never},
	} {
		var r routes
		got := never
		for second := range 300 {
			if r.observe(second <= c.primaryUntil, second <= c.outageUntil, time.Duration(second)*time.Second) {
				got = second
			}
		}
		if got != c.wantUntil {
			t.Errorf("%s: clients are refused until second %d, want %d", name, got, c.wantUntil)
		}
	}
}
