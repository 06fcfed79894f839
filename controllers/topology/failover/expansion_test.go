package failover_test

import (
	"slices"
	"testing"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	. "cnmsql.co/operator/controllers/topology/ruletest"
	"cnmsql.co/operator/controllers/topology/snapshot"
	"cnmsql.co/operator/internal/protocol"
)

// expandingAfterAnHour is a Cluster whose volumes were all full for an hour. Their expansion has just begun.
func expandingAfterAnHour() *World {
	w := Healthy().DiskSpace(0, 1, 2, 3)
	w.Settle()
	w.Now = w.Now.Add(time.Hour)
	w.Inst(1).Volumes[0].Growing = true
	return w
}

func TestAFailoverWaitsALimitedTimeForTheExpansionOfThePrimarysVolume(t *testing.T) {
	const never, minute, timeout = time.Duration(-1), time.Minute, 3 * time.Minute
	grow := func(growing bool) func(*World) { return func(w *World) { w.Inst(1).Volumes[0].Growing = growing } }
	report := func(volumes ...protocol.Volume) func(*World) {
		return func(w *World) { w.Inst(1).Report.Volumes = volumes }
	}
	fullData, fullBinlog := protocol.Volume{Name: protocol.VolumeData, Full: true}, protocol.Volume{Name: protocol.VolumeBinlog, Full: true}
	spacious, stalled := protocol.Volume{Name: protocol.VolumeData}, protocol.Volume{Name: protocol.VolumeData, Stalled: true}
	binlogGrows := func(w *World) {
		w.Inst(1).Volumes = append(w.Inst(1).Volumes, snapshot.Volume{Name: api.BinlogPVCName("c1-1"), Growing: true})
	}
	// A script has the changes by their time since the replicas got space.
	type script map[time.Duration][]func(*World)
	for _, tc := range []struct {
		name      string
		script    script
		failsOver time.Duration
	}{
		{"it finishes", script{2 * minute: {grow(false), report(spacious)}}, never},
		{"the manager reports the space after the PVC", script{2 * minute: {grow(false)}, 2*minute + 10*time.Second: {report(spacious)}}, never},
		{"mysqld resumes a minute later", script{170 * time.Second: {grow(false), report(stalled)}, 230 * time.Second: {report(spacious)}}, never},
		{"mysqld never resumes", script{minute: {grow(false), report(stalled)}}, minute + 75*time.Second},
		{"it never finishes", nil, timeout},
		{"it fails", script{minute: {grow(false)}}, minute + api.PrimaryLeaseTTL},
		{"it fails and is retried", script{minute: {grow(false)}, minute + 5*time.Second: {grow(true)}}, minute + api.PrimaryLeaseTTL},
		{"the volume becomes read-only", script{minute: {report(protocol.Volume{Name: protocol.VolumeData, Full: true, ReadOnly: true})}}, minute + api.PrimaryLeaseTTL},
		{"there is none", script{0: {grow(false)}}, 0},
		{"mysqld stalls without one", script{0: {grow(false), report(stalled)}}, 0},
		{"the volume hangs and is not full", script{0: {report(protocol.Volume{Name: protocol.VolumeData, Hangs: true})}}, 0},
		{"another volume is full too", script{0: {report(fullData, fullBinlog)}}, 0},
		{"the binary log volume is full and grows", script{0: {grow(false), binlogGrows, report(spacious, fullBinlog)}}, timeout},
		{"the server crashes", script{minute: {func(w *World) { w.Crash(1) }}}, minute},
	} {
		t.Run(tc.name, func(t *testing.T) {
			w, got := expandingAfterAnHour().DiskSpace(1<<29, 2, 3), never
			for at := time.Duration(0); at <= 10*minute && got == never; at += time.Second {
				for _, change := range tc.script[at] {
					change(w)
				}
				d := w.Decide()
				if d.Code == "PrimaryFailed" || slices.Contains(Actions(d), "delete Pod c1-1") {
					got = at
				}
				w.Apply(d).Now = w.Now.Add(time.Second)
			}
			if got != tc.failsOver {
				t.Errorf("the failover began after %s, want %s (%s is never)", got, tc.failsOver, never)
			}
		})
	}
}

func TestTheWaitForAnExpansionIsInTheStatus(t *testing.T) {
	w := expandingAfterAnHour()
	w.Settle()
	w.Now = w.Now.Add(170 * time.Second)
	d := w.DiskSpace(1<<29, 2, 3).Decide()
	WantActions(t, d)
	Want(t, d, HasPhase(api.PhaseDegraded, api.ReasonVolumeNotWritable, "data volume is full", "waits up to 3m0s for the volume's expansion"))
	if d.Recheck != 10*time.Second {
		t.Errorf("the recheck is in %s, want 10s, when the wait ends", d.Recheck)
	}
}

func TestARequestedSwitchoverDoesNotWaitForAnExpansion(t *testing.T) {
	w := expandingAfterAnHour().DiskSpace(1<<29, 2, 3)
	w.Settle()
	w.Cluster.Status.TargetPrimary = "c1-3"
	if tr := w.Decide().Status.PrimaryTransition; tr == nil || tr.To != "c1-3" {
		t.Errorf("the transition is %+v, want one to c1-3", tr)
	}
}
