package liveness

import (
	"testing"
	"time"
)

func TestARequestIsDueOnlyForAStallWithAReplica(t *testing.T) {
	const never, event = -1, 10
	for name, c := range map[string]struct {
		// at returns the sample of a second from event on. Until then, one replica is connected and nothing waits.
		at   func(second uint64) sample
		want int
	}{
		"idle":               {func(uint64) sample { return sample{replicas: 1, connects: 1} }, never},
		"idle, reconnecting": {func(n uint64) sample { return sample{replicas: 1, connects: n} }, never},
		"no replica":         {func(uint64) sample { return sample{waiting: 1, connects: 2} }, never},
		"acknowledged load":  {func(n uint64) sample { return sample{waiting: 1, replicas: 1, connects: 2, done: n} }, never},
		"reconnected":        {func(uint64) sample { return sample{waiting: 1, replicas: 1, connects: 2} }, event + 1},
		"same connection":    {func(uint64) sample { return sample{waiting: 1, replicas: 1, connects: 1} }, event + 30},
		"reconnected later":  {func(n uint64) sample { return sample{waiting: 1, replicas: 1, connects: 1 + n/20} }, 21},
		"wait seen later":    {func(n uint64) sample { return sample{waiting: n / 12, replicas: 1, connects: 2} }, 13},
	} {
		var w watch
		got := never
		for second := 0; second < 60 && got == never; second++ {
			s := sample{replicas: 1, connects: 1}
			if second >= event {
				s = c.at(uint64(second))
			}
			if w.due(s, time.Unix(int64(second), 0)) {
				got = second
			}
		}
		if got != c.want {
			t.Errorf("%s: due at second %d, want %d", name, got, c.want)
		}
	}
}
