package replication

import (
	"testing"
	"testing/synctest"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/protocol"
	"cnmsql.co/operator/internal/protocol/pace"
)

// The route of these clients stays stale, so they reconnect at once.
func TestWritersOnFormerPrimaryAreDisconnectedPeriodically(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		executed := uuidA + ":1-100," + uuidB + ":1"
		w.server.facts.Executed, w.server.refused = gtids(t, executed), []uint64{17}
		w.peers.say(t, "c-3", uuidC, 4, executed)
		w.api.Change(func(s *api.ClusterStatus) { s.CurrentPrimary, s.CurrentPrimaryGeneration = "c-3", 4 })
		w.server.onStep = func(step string, m *protocol.MySQL) {
			if step == "end refused writers" { // as when MariaDB's timeline drops this instance
				m.Executed = gtids(t, uuidA+":1-100")
			}
		}
		w.start()
		time.Sleep(pace.RestPause + time.Second)
		w.wantSteps("follow c-3.ns.svc", "end refused writers", "end refused writers")
	})
}
