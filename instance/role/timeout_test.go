package role_test

import (
	"testing"
	"time"

	"cnmsql.co/operator/instance/role"
	"cnmsql.co/operator/internal/protocol"
)

func TestRaisedTimeoutIsInForceOnceEarlierCommitsHaveFinished(t *testing.T) {
	type read struct {
		timeout int64
		waiting int
		done    uint64
		want    int64
	}
	for name, reads := range map[string][]read{
		"it never changes":         {{60, 1, 0, 60}, {60, 1, 0, 60}},
		"it is lowered":            {{60, 1, 0, 60}, {1, 1, 0, 1}},
		"no commit waits":          {{1, 0, 0, 1}, {60, 0, 0, 1}, {60, 1, 0, 60}},
		"a commit keeps waiting":   {{1, 0, 0, 1}, {60, 1, 0, 1}, {60, 1, 0, 1}, {60, 2, 0, 1}},
		"commits always wait":      {{1, 1, 5, 1}, {60, 2, 7, 1}, {60, 2, 8, 1}, {60, 2, 9, 1}, {60, 2, 9, 60}},
		"it is raised twice":       {{1, 0, 0, 1}, {30, 0, 0, 1}, {60, 1, 0, 1}, {60, 1, 0, 1}},
		"it is lowered again":      {{1, 0, 0, 1}, {60, 0, 0, 1}, {1, 1, 0, 1}, {60, 1, 0, 1}, {60, 1, 0, 1}},
		"the counters start again": {{1, 1, 9, 1}, {60, 1, 9, 1}, {60, 0, 0, 1}, {60, 0, 0, 60}},
	} {
		var w role.TimeoutWatch
		for n, r := range reads {
			m := &protocol.MySQL{SemiSync: protocol.SemiSync{SourceEnabled: true, TimeoutMillis: r.timeout, Waiting: r.waiting, Done: r.done}}
			w = w.Observe(m.SemiSync)
			if got := w.InForce(m).SemiSync.TimeoutMillis; got != r.want || m.SemiSync.TimeoutMillis != r.timeout {
				t.Errorf("%s: read %d has %d in force, want %d; the setting is %d", name, n, got, r.want, m.SemiSync.TimeoutMillis)
			}
		}
	}
}

func TestRaisedTimeoutIsInForceOnceTheEarlierOnesWouldHaveExpired(t *testing.T) {
	var w role.TimeoutWatch
	for _, read := range []struct{ second, timeout, want int64 }{
		{1, 1000, 1000}, {2, 60_000, 1000}, {3, 900_000, 1000}, {70, 900_000, 1000}, {80, 900_000, 1000}, {81, 900_000, 900_000},
	} {
		m := &protocol.MySQL{SemiSync: protocol.SemiSync{SourceEnabled: true, Waiting: 1, TimeoutMillis: read.timeout}}
		w = w.Observe(m.SemiSync).At(time.Duration(read.second) * time.Second)
		if got := w.InForce(m).SemiSync.TimeoutMillis; got != read.want {
			t.Errorf("after %d s: %d, want %d", read.second, got, read.want)
		}
	}
}
