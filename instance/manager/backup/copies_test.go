package backup

import (
	"testing"
	"time"

	"cnmsql.co/operator/internal/protocol"
)

func TestWritesArePausedNoLongerThanTheyWouldWait(t *testing.T) {
	for name, c := range map[string]struct {
		change func(*protocol.MySQL)
		want   bool
	}{
		"no replica":         {func(*protocol.MySQL) {}, true},
		"not writable yet":   {func(m *protocol.MySQL) { m.ReadOnly, m.SemiSync.SourceEnabled = true, false }, true},
		"a replica is back":  {func(m *protocol.MySQL) { m.SemiSync.Clients = 1 }, false},
		"semi-sync disabled": {func(m *protocol.MySQL) { m.SemiSync.SourceEnabled = false }, false},
		"timeout elapsed":    {func(m *protocol.MySQL) { m.SemiSync.TimeoutMillis = 30_000 }, false},
	} {
		m := &protocol.MySQL{SemiSync: protocol.SemiSync{SourceEnabled: true, SourceActive: true, WaitFor: 1, TimeoutMillis: 3600_000}}
		c.change(m)
		if got := commitsWouldWait(m, time.Minute); got != c.want {
			t.Errorf("%s: %t", name, got)
		}
	}
}
