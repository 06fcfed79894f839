package copyrate

import (
	"testing"
	"time"
)

// disk is a donor whose clients lose the part harm of their commits while a copy reads. A limit applies a second late.
type disk struct {
	speed, commits, redo, harm float64
	unreadable                 bool
	// stop is when the clients stop committing; 0 for never.
	stop time.Duration
}

// run returns the copy's share of the disk's speed, and the clients' commits per second.
func (d disk) run(duration time.Duration) (share, commits float64) {
	var g governor
	var limit, pending float64
	now := sample{load: load{known: !d.unreadable}}
	for now.at < duration {
		busy := 1.0
		if limit > 0 {
			busy = min(limit/d.speed, 1)
		}
		now.at += time.Second
		now.copied += int64(busy * d.speed)
		now.redoBytes += d.redo
		if d.stop == 0 || now.at < d.stop {
			now.commits += d.commits * (1 - busy*d.harm)
		}
		limit, pending = pending, g.next(now)
	}
	return float64(now.copied) / d.speed / duration.Seconds(), now.commits / duration.Seconds()
}

func TestACopyLeavesClientsTheirCommitsAndTakesTheRest(t *testing.T) {
	for name, tc := range map[string]struct {
		disk           disk
		share, commits float64
	}{
		"clients that the copy nearly stops": {disk{speed: 125 * mib, commits: 1000, harm: 0.99}, 0.125, 800},
		"a slow disk":                        {disk{speed: 20 * mib, commits: 100, harm: 0.99}, 0.125, 80},
		"a fast disk":                        {disk{speed: 2000 * mib, commits: 1000, harm: 0.5}, 0.2, 800},
		"clients that lose nothing":          {disk{speed: 125 * mib, commits: 10}, 0.4, 10},
		"an unknown load":                    {disk{speed: 125 * mib, commits: 1000, harm: 1, unreadable: true}, 0.125, 800},
		"an idle donor":                      {disk{speed: 125 * mib}, 1, 0},
		"commits that begin to wait":         {disk{speed: 125 * mib, commits: 1000, harm: 0.9, stop: 5 * time.Second}, 0.98, 0},
		"a redo log that would outrun it":    {disk{speed: 125 * mib, commits: 1000, harm: 0.9, redo: 25 * mib}, 0.6, 0},
	} {
		if share, commits := tc.disk.run(10 * time.Minute); share < tc.share || commits < tc.commits {
			t.Errorf("%s: the copy got %.2f of the disk beside %.0f commits/s, want at least %.2f and %.0f", name, share, commits, tc.share, tc.commits)
		}
	}
}

func TestOneSlowSecondDoesNotSetTheLimitForAMinute(t *testing.T) {
	var g governor
	var limit float64
	for second, copied := range []int64{0, 1 * mib, 120 * mib, 240 * mib} {
		limit = g.next(sample{at: time.Duration(second) * time.Second, copied: copied})
	}
	if limit != 10*mib {
		t.Errorf("got %.1f MiB/s, want an eighth of 80", limit/mib)
	}
}
