package replication

import (
	"testing"
	"testing/synctest"
	"time"

	"cnmsql.co/operator/internal/protocol"
)

// Between the restart and the next occurrence of the error the server looks healthy. The operator would route clients
// to it, and report a new fault each time.
func TestReplicationErrorSurvivesRetry(t *testing.T) {
	for name, tc := range map[string]struct {
		later func(*protocol.MySQL)
		still bool
	}{
		"nothing has happened yet": {func(*protocol.MySQL) {}, true},
		"it is connected":          {func(m *protocol.MySQL) { m.Replication.Connected = true }, true},
		"it has executed another":  {func(m *protocol.MySQL) { m.Executed = gtids(t, uuidA+":1-96") }, false},
		"nothing is left to execute": {func(m *protocol.MySQL) {
			m.Replication.Connected, m.Replication.Received = true, gtids(t, uuidA+":50-95")
		}, false},
		"it follows another source":           {func(m *protocol.MySQL) { m.Replication.SourceHost = "other" }, false},
		"it has no source":                    {func(m *protocol.MySQL) { m.Replication = nil }, false},
		"the server reports the error itself": {func(m *protocol.MySQL) { m.Replication.SQLErrno, m.Replication.SQLRunning = 1062, false }, false},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				w := newWorld(t)
				w.replica()
				w.server.alter(func(m *protocol.MySQL) {
					threads(m, true, false)
					m.Executed, m.Replication.Received, m.Replication.Connected = gtids(t, uuidA+":1-95"), gtids(t, uuidA+":50-97"), false
					m.Replication.SQLErrno, m.Replication.SQLError = 1062, "Duplicate entry"
				})
				w.server.onStep = func(_ string, m *protocol.MySQL) { m.Replication.SQLErrno, m.Replication.SQLError = 0, "" }
				w.start()
				time.Sleep(35 * time.Second)
				w.wantSteps("start replica")
				w.server.alter(tc.later)
				time.Sleep(6 * time.Second)
				synctest.Wait()
				r := w.reporter.Report().MySQL.Replication
				if told := r != nil && r.Retried != nil; told != tc.still {
					t.Fatalf("reported %t, want %t: %+v", told, tc.still, r)
				}
				if tc.still && (*r.Fault() != protocol.ReplicationFault{Applier: true, Errno: 1062, Text: "Duplicate entry"}) {
					t.Errorf("%+v", r.Fault())
				}
			})
		})
	}
}
