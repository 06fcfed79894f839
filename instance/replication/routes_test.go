package replication

import (
	"path/filepath"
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
			now := time.Duration(second) * time.Second
			if r.observe(second <= c.primaryUntil, second <= c.outageUntil, now); r.mayRouteHere(now) {
				got = second
			}
		}
		if got != c.wantUntil {
			t.Errorf("%s: clients are refused until second %d, want %d", name, got, c.wantUntil)
		}
	}
}

func TestTheNextManagerOfAPodKnowsOfAnOutage(t *testing.T) {
	marker := filepath.Join(t.TempDir(), "marker")
	// restart returns whether routes may last for a manager that starts now, and has run for half a minute.
	restart := func(r *routes, now time.Duration) bool {
		if err := r.mark(now); err != nil {
			t.Fatal(err)
		}
		*r = resumeRoutes(marker, now)
		return r.mayRouteHere(now + 30*time.Second)
	}
	r := resumeRoutes(marker, 0)
	if r.observe(true, false, time.Second); restart(&r, 2*time.Second) {
		t.Error("clients are refused after a restart without an outage")
	}
	if r.observe(true, true, time.Minute); !restart(&r, time.Minute) {
		t.Error("clients are admitted after a restart during an outage")
	}
	if restart(&r, time.Hour) {
		t.Error("clients are refused after a restart long after the outage")
	}
}
