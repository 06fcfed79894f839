package primary_test

import (
	"testing"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	. "cnmsql.co/operator/controllers/topology/ruletest"
	"cnmsql.co/operator/internal/protocol"
)

func TestPrimaryThatIsRestartedInPlaceIsAwaitedUnlessItFails(t *testing.T) {
	WantActions(t, Updating(1, api.UpdateByRestart).Decide(), "delete Pod c1-1")
	for name, tc := range map[string]struct {
		change func(*World)
		waits  bool
	}{
		"its Pod is stopping":       {func(w *World) { w.Inst(1).Pod.Terminating = true }, true},
		"its Pod is gone":           {func(w *World) { w.LosePod(1) }, true},
		"its server is starting":    {func(w *World) { w.Crash(1).Inst(1).Pod.UID = "new" }, true},
		"it crashed in the old Pod": {func(w *World) { w.Crash(1) }, false},
		"its node is lost":          {func(w *World) { w.Unreachable(1).Inst(1).Pod.Terminating, w.Inst(1).Unread = true, time.Minute }, false},
		"its shutdown is slow":      {func(w *World) { w.Inst(1).Report.Stopping, w.Now = true, Now.Add(time.Minute) }, true},
		"it is never told to stop":  {func(w *World) { w.Inst(1).Pod.Terminating, w.Now = true, Now.Add(time.Minute) }, false},
		"its server does not start": {func(w *World) { w.Crash(1).Inst(1).Pod.UID, w.Inst(1).Report.Server.FailedStarts = "new", 1 }, false},
		"its new Pod's disk stalls": {func(w *World) {
			w.ReportHang(1, protocol.HangDisk).Inst(1).Pod.UID = "new"
			w.Inst(1).Report.MySQL = nil
		}, false},
		"it took too long":           {func(w *World) { w.LosePod(1).Now = Now.Add(11 * time.Minute) }, false},
		"the user wants another one": {func(w *World) { w.LosePod(1).Cluster.Status.TargetPrimary = "c1-2" }, false},
		"it is back":                 {func(w *World) { w.Inst(1).Pod.UID, w.Inst(1).Pod.Due = "new", "" }, false},
	} {
		t.Run(name, func(t *testing.T) {
			w := Updating(1, api.UpdateByRestart)
			tc.change(w)
			if d := w.Decide(); (d.Code == "PrimaryUpdating") != tc.waits || tc.waits && d.Status.PrimaryTransition != nil {
				t.Errorf("rule %s, transition %+v", d.Code, d.Status.PrimaryTransition)
			}
		})
	}
}
