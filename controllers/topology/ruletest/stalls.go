package ruletest

import (
	"slices"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/protocol"
)

// ReportHang makes an instance's manager report that its server hangs.
func (w *World) ReportHang(n int, hang protocol.Hang) *World {
	w.Inst(n).Report.Server.Hang = hang
	if hang == protocol.HangStopped || hang == protocol.HangUnresponsive {
		w.Inst(n).Report.MySQL = nil
	}
	return w
}

// Isolated is a semi-sync Cluster whose replicas reach each other and the operator, but not the primary.
func Isolated() *World {
	w := Healthy().SemiSync(1, api.DurabilityRequired)
	w.Cluster.Status.SemiSync.Active = true
	r := w.Inst(1).Report
	r.ReadAt, r.Server.Since = Now, Now.Add(-time.Hour)
	w.DisconnectReplicas("c1-1")
	for _, i := range w.Instances[1:] {
		others := slices.DeleteFunc([]string{"c1-2", "c1-3"}, func(name string) bool { return name == i.Name })
		i.Report.Partition = &protocol.Partition{Generation: w.Cluster.Status.CurrentPrimaryGeneration, Reaches: others}
	}
	return w
}

// WroteAgo sets when the last successful test write of some instances began.
func (w *World) WroteAgo(ago time.Duration, instances ...int) *World {
	for _, n := range instances {
		w.DiskSpace(1<<29, n).Inst(n).Report.Volumes[0].WroteAgoMillis = new(ago.Milliseconds())
	}
	return w
}
