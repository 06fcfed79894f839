package agent

import (
	"testing"
	"testing/synctest"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/pace"
)

// The route of these clients stays stale, so they reconnect at once.
func TestWritersOnFormerPrimaryAreDisconnectedPeriodically(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		executed := uuidA + ":1-100," + uuidB + ":1"
		w.server.facts.Executed, w.server.refused = gtids(t, executed), []uint64{17}
		w.peers.say(t, "c-3", uuidC, 4, executed)
		w.api.Change(func(s *api.ClusterStatus) { s.CurrentPrimary, s.CurrentPrimaryGeneration = "c-3", 4 })
		w.start()
		time.Sleep(pace.RestPause + time.Second)
		w.wantSteps("follow c-3.ns.svc", "end refused writers", "end refused writers")
	})
}
