package health_test

import (
	"testing"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/health"
	"cnmsql.co/operator/controllers/topology/plan"
	. "cnmsql.co/operator/controllers/topology/ruletest"
	"cnmsql.co/operator/controllers/topology/snapshot"
	"cnmsql.co/operator/internal/protocol"
)

func TestPrimaryState(t *testing.T) {
	seen := map[string]bool{}
	readOnly := func(w *World) { w.Inst(1).Report.MySQL.ReadOnly, w.Inst(1).Report.MySQL.SuperReadOnly = true, true }
	for _, tc := range []struct {
		name   string
		change func(*World)
		want   health.State
	}{
		{"writable in this generation", func(*World) {}, health.Healthy},
		{"writable although its manager is stopping", func(w *World) { w.Inst(1).Report.Stopping = true }, health.Healthy},
		{"writable although its Pod is being stopped", func(w *World) { w.Inst(1).Pod.Terminating = true }, health.Healthy},
		{"writable although its Pod is not Ready", func(w *World) { w.Inst(1).Pod.Ready = false }, health.Healthy},
		{"writable in an earlier generation", func(w *World) { w.Inst(1).Report.Role.Generation = 2 }, health.Opening},
		{"read-only", readOnly, health.Opening},
		{"read-only for a long time", func(w *World) { readOnly(w); FailingFor(w, time.Minute) }, health.Failed},
		{"read-only, and the clock was set back", func(w *World) { readOnly(w); FailingFor(w, -time.Hour) }, health.Opening},
		{"read-only, its Pod is being stopped", func(w *World) { readOnly(w); w.Inst(1).Pod.Terminating = true }, health.Failed},
		{"it refuses to resume", func(w *World) { readOnly(w); w.Inst(1).Report.Role.ResumeRefused = "it lost a transaction" }, health.Failed},
		{"its server hangs", func(w *World) { w.Inst(1).Report.MySQL = nil }, health.Opening},
		{"its server is down, and replicas reached it a moment ago", func(w *World) {
			w.Inst(1).Report.MySQL, w.Inst(1).Report.Server.State = nil, protocol.ServerDown
		}, health.Failed},
		{"its server is starting", func(w *World) { w.Inst(1).Report.MySQL, w.Inst(1).Report.Server.State = nil, protocol.ServerStarting }, health.Failed},
		{"its data is gone", func(w *World) {
			w.Inst(1).Report.Provision = &protocol.Provision{Step: "waiting"}
			w.Inst(1).Report.MySQL = nil
		}, health.Failed},
		{"its volume is still locked by its predecessor", func(w *World) {
			w.Inst(1).Report.Provision = &protocol.Provision{Step: protocol.StepLocking}
			w.Inst(1).Report.MySQL = nil
		}, health.Failed},
		{"its Pod is gone", func(w *World) { w.LosePod(1) }, health.Failed},
		{"its Pod has failed", func(w *World) { w.Inst(1).Report = nil; w.Inst(1).Pod.Ended = "Failed (Evicted)" }, health.Failed},
		{"its Pod was recreated and waits for a node", func(w *World) { w.LosePod(1); w.Inst(1).Pod = &snapshot.Pod{UID: "new"} }, health.Failed},
		{"fenced, and its server still runs", func(w *World) { w.Fence(1) }, health.Fencing},
		{"fenced, and its server has stopped", func(w *World) { w.Fence(1).StopFenced(1) }, health.Failed},
		{"writable on a full volume", func(w *World) { w.DiskSpace(0, 1) }, health.StorageFailed},
		{"it was not queried yet", func(w *World) { w.Unreachable(1); w.Inst(1).Asked = false }, health.Unreachable},
		{"silent, and its replicas can fence it", func(w *World) { *w = *Revocable(1).Silence(2 * time.Second) }, health.Failed},
		{"silent, but it may commit alone", func(w *World) { *w = *Revocable(1).Silence(2*time.Second).Lapse(3, "1:1-100") }, health.Unreachable},
		{"unreachable, Pod Ready, lease renewed", func(w *World) { w.Unreachable(1) }, health.Unreachable},
		{"unreachable, Pod Ready, lease expired", func(w *World) { w.Unreachable(1); w.Lease.Unchanged = api.PrimaryLeaseTTL }, health.Failed},
		{"unreachable, Pod Ready, lease expired, reached by a replica", func(w *World) { w.Inst(1).Report = nil; w.Lease.Unchanged = api.PrimaryLeaseTTL }, health.Unreachable},
		{"unreachable, Pod Ready, no lease", func(w *World) { w.Unreachable(1); w.Lease = snapshot.Lease{} }, health.Unreachable},
		{"unreachable, Pod not Ready", func(w *World) { w.Unreachable(1); w.Inst(1).Pod.Ready = false }, health.Failed},
		{"unreachable, Pod not Ready, reached by a replica", func(w *World) { w.Inst(1).Report = nil; w.Inst(1).Pod.Ready = false }, health.Unreachable},
		{"unreachable, Pod not Ready, a replica's receiver runs and gets no heartbeat", func(w *World) {
			w.Inst(1).Report, w.Inst(1).Pod.Ready = nil, false
			for _, n := range []int{2, 3} {
				w.Inst(n).Report.MySQL.Replication.HeartbeatAgeMillis = 6_500
			}
		}, health.Failed},
		{"unreachable, Pod not Ready, and replicas have lost their connections a moment ago", func(w *World) {
			w.Inst(1).Report, w.Inst(1).Pod.Ready = nil, false
			for _, n := range []int{2, 3} {
				w.Inst(n).Report.MySQL.Replication.Connected, w.Inst(n).Report.MySQL.Replication.HeartbeatAgeMillis = false, 3000
			}
		}, health.Failed},
		{"unreachable, Pod not Ready, and the replicas' reports are old", func(w *World) {
			w.Inst(1).Report, w.Inst(1).Pod.Ready = nil, false
			w.Inst(2).Age, w.Inst(3).Age = 6*time.Second, 6*time.Second
		}, health.Failed},
	} {
		t.Run(tc.name, func(t *testing.T) {
			w := Healthy()
			tc.change(w)
			p := plan.New(&w.Snapshot)
			s, v := health.Primary(p.View, p.Primary())
			if v.State != tc.want {
				t.Errorf("it %s (%s), want %s", v.State, v.Why, tc.want)
			}
			seen[s.By+s.Seen] = true
		})
	}
	for _, s := range health.PrimarySigns {
		if !seen[s.By+s.Seen] {
			t.Errorf("no case covers the sign from %s: %s", s.By, s.Seen)
		}
	}
}
