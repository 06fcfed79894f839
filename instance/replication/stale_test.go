package replication

import (
	"testing"
	"testing/synctest"
	"time"

	"cnmsql.co/operator/internal/protocol"
)

func TestSelfFencedPrimaryRefusesClientsUntilItsLeaseIsBack(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		w.primary()
		w.start()
		expect := func(when string, after time.Duration, refuses bool) {
			t.Helper()
			time.Sleep(after)
			synctest.Wait()
			if m := w.server.now(); m.Offline != refuses || m.Writable() == refuses {
				t.Fatalf("%s: refuses clients %t, writable %t", when, m.Offline, m.Writable())
			}
		}
		w.api.Outage(false, true)
		expect("after the deadline", 11*time.Second, true)
		w.server.alter(func(m *protocol.MySQL) { m.Offline = false })
		expect("after a late step has admitted them", 10*time.Second, true)
		w.api.Outage(false, false)
		expect("with the lease", time.Minute, false)
	})
}
