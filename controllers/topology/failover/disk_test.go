package failover_test

import (
	"testing"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/plan"
	. "cnmsql.co/operator/controllers/topology/ruletest"
	"cnmsql.co/operator/internal/protocol"
)

func TestPrimaryIsStoppedForItsDiskOnlyIfASuccessorHasWrittenSince(t *testing.T) {
	long := func(w *World) *World { FailingFor(w, 16*time.Second); return w }
	noDevice := func() *World {
		w := long(Healthy().DiskSpace(1<<29, 1))
		w.Inst(1).Report.Volumes[0].Hangs = true
		return w
	}
	for name, tc := range map[string]struct {
		world  func() *World
		paused time.Duration
	}{
		"the replicas have yet to report the pause": {func() *World { return Revocable(1).ReportHang(1, protocol.HangDisk) }, 3 * time.Second},
		"the replicas resume first":                 {func() *World { return long(Healthy().ReportHang(1, protocol.HangDisk)) }, 17 * time.Second},
		"a volume without a block device":           {noDevice, 25 * time.Second},
		"its server does not answer":                {func() *World { return noDevice().Hang(1) }, 25 * time.Second},
	} {
		t.Run(name, func(t *testing.T) {
			stops := func(w *World) bool {
				d := w.Decide()
				return d.Status.PrimaryTransition != nil || HasAction(d, plan.DeletePod)
			}
			w := tc.world().WroteAgo(tc.paused, 2, 3)
			if stops(w) {
				t.Fatal("stopped during a pause of all volumes")
			}
			Want(t, w.Decide(), HasPhase(api.PhaseDegraded, api.ReasonVolumeNotWritable, "test write"))
			if !stops(w.WroteAgo(time.Second, 2, 3)) || !stops(tc.world()) {
				t.Error("not stopped although the replicas write, or have older managers")
			}
			if w.Inst(2).Age, w.Inst(3).Age = 5*time.Second, 5*time.Second; stops(w) {
				t.Error("stopped on old reports")
			}
		})
	}
}
