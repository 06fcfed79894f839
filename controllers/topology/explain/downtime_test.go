package explain_test

import (
	"fmt"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/explain"
	. "cnmsql.co/operator/controllers/topology/ruletest"
	"cnmsql.co/operator/internal/protocol"
)

func text(d *metav1.Duration) string {
	if d == nil {
		return "absent"
	}
	return d.Duration.String()
}

func TestTheDowntimeIncludesWhatTheOperatorWaitsFor(t *testing.T) {
	for name, c := range map[string]struct {
		change         func(*World)
		wait, nodeLoss string
	}{
		"by default":                  {func(*World) {}, "0s", "15s"},
		"a delay":                     {func(w *World) { w.Cluster.Spec.FailoverDelay = 30 }, "30s", "45s"},
		"fencing by acknowledgements": {func(w *World) { *w = *Revocable(1) }, "0s", "2s"},
		"a cooldown": {func(w *World) {
			w.Cluster.Spec.FailoverPolicy = &api.FailoverPolicy{MinTimeBetweenFailovers: &metav1.Duration{Duration: 10 * time.Minute}}
			st := &w.Cluster.Status
			st.LastFailoverTimestamp, st.LastFailoverTarget, st.LastFailoverGeneration = new(metav1.NewTime(Now.Add(-time.Minute))), "c1-1", 3
		}, "9m0s", "9m0s"},
		"the rest of a delay": {func(w *World) {
			w.Crash(1).Cluster.Spec.FailoverDelay = 30
			w.Cluster.Status.PrimaryFailingSince = new(metav1.NewMicroTime(Now.Add(-10 * time.Second)))
		}, "20s", "absent"},
		"the rest of the lease": {func(w *World) {
			w.Crash(1).Lease.Holder = "c1-1/pod-1"
			w.Lease.Unchanged = 4 * time.Second
		}, "11s", "absent"},
	} {
		w := Healthy()
		c.change(w)
		if d := explain.Explain(w.Snapshot).Downtime; text(d.Wait) != c.wait || text(d.NodeLossWait) != c.nodeLoss || text(d.Apply) != "0s" {
			t.Errorf("%s: got %+v, want the waits %s and %s, and nothing to apply", name, d, c.wait, c.nodeLoss)
		}
	}
}

func TestTheApplyTimeIsMeasuredOrUnknown(t *testing.T) {
	for name, c := range map[string]struct {
		// executed is read once a second. The backlog is from 21 to 100.
		executed     []int
		delay        int
		apply        string
		extrapolated bool
	}{
		"not measured":                  {nil, 0, "absent", false},
		"applied while it is watched":   {[]int{60, 130, 200}, 0, "2s", false},
		"steady":                        {[]int{22, 24, 26, 28}, 0, "40s", true},
		"in one transaction":            {[]int{20, 20, 20, 20}, 0, "absent", false},
		"small ones, then a large one":  {[]int{90, 90, 90, 90}, 0, "absent", false},
		"a delay sets the replica rate": {[]int{22, 24, 26, 28}, 60, "absent", false},
	} {
		w := Healthy().Holds(2, "1:1-20", "1:1-100").Holds(3, "1:1-20", "")
		first := w.Inst(2).Report
		first.MySQL.Replication.DelaySeconds = c.delay
		var later []*protocol.Report
		for n, last := range c.executed {
			later = append(later, &protocol.Report{
				ReadAt: first.ReadAt.Add(time.Duration(n+1) * time.Second), MySQL: &protocol.MySQL{Executed: GTIDs(fmt.Sprint("1:1-", last))},
			})
		}
		d := explain.Explain(w.Snapshot).Downtime.Measured(&w.Snapshot, later)
		if d.Backlog != 80 || text(d.Apply) != c.apply || d.Extrapolated != c.extrapolated || (d.Apply == nil) != (d.Unknown != "") {
			t.Errorf("%s: got %+v, want the apply time %s, extrapolated: %t", name, d, c.apply, c.extrapolated)
		}
	}
}
