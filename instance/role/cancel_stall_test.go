package role

import "testing"

var waiting = LapseReading{Active: true, Waiting: 1, Replicas: 2, Acknowledged: 7}

// limitedAt returns the number of the first reading that limits logins, or 0 if none of 1,000 does.
func limitedAt(reading func(n int) (LapseReading, ReplicaContact)) int {
	var s CommitStall
	for n := 1; n <= 1000; n++ {
		if s = s.Observe(reading(n)); s.Limited {
			return n
		}
	}
	return 0
}

func TestLoginsAreLimitedOnlyIfCommitsWaitAndNoReplicaAnswers(t *testing.T) {
	always := func(found ReplicaContact) func(int, *LapseReading) ReplicaContact {
		return func(int, *LapseReading) ReplicaContact { return found }
	}
	for name, tc := range map[string]struct {
		reading func(n int, c *LapseReading) ReplicaContact
		want    int
	}{
		"the replicas are unreachable":       {always(NoContact), 5},
		"a replica receives a transaction":   {always(Answered), 0},
		"only a replica's kernel answers":    {always(Mute), 52},
		"a replica runs but is disconnected": {func(_ int, c *LapseReading) ReplicaContact { c.Replicas = 0; return Answered }, 5},
		"no commit waits":                    {func(_ int, c *LapseReading) ReplicaContact { c.Waiting, c.Replicas = 0, 0; return NoContact }, 0},
		"commits are acknowledged": {func(n int, c *LapseReading) ReplicaContact {
			c.Acknowledged = uint64(n / 3)
			return NoContact
		}, 0},
		"a starved replica answers every 4 s": {func(n int, _ *LapseReading) ReplicaContact {
			if n%40 == 0 {
				return Answered
			}
			return Mute
		}, 0},
		"a connection attempt is lost while a transaction is sent": {func(n int, _ *LapseReading) ReplicaContact {
			if n > 5 && n < 17 {
				return NoContact
			}
			return Answered
		}, 0},
		"every waiting commit is cancelled": {func(n int, c *LapseReading) ReplicaContact {
			c.Waiting, c.Unacknowledged = 0, uint64(n)
			return NoContact
		}, 5},
		"semi-sync has timed out": {func(n int, c *LapseReading) ReplicaContact {
			c.Active, c.Waiting, c.Unacknowledged = false, 0, uint64(n)
			return NoContact
		}, 0},
	} {
		got := limitedAt(func(n int) (LapseReading, ReplicaContact) {
			c := waiting
			found := tc.reading(n, &c)
			return c, found
		})
		if got != tc.want {
			t.Errorf("%s: logins are limited at reading %d, want %d", name, got, tc.want)
		}
	}
}

func TestTheFirstAcknowledgementLiftsTheLimit(t *testing.T) {
	limited, next := CommitStall{last: waiting, pending: true, Limited: true}, waiting
	if !limited.Observe(next, Answered).Limited {
		t.Error("the limit is lifted although the same commits wait")
	}
	next.Acknowledged++
	if limited.Observe(next, NoContact).Limited {
		t.Error("the limit stays after an acknowledgement")
	}
}
