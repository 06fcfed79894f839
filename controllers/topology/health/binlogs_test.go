package health_test

import (
	"slices"
	"strings"
	"testing"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/election"
	"cnmsql.co/operator/controllers/topology/plan"
	. "cnmsql.co/operator/controllers/topology/ruletest"
	"cnmsql.co/operator/internal/protocol"
)

const purgedError = "Got fatal error 1236 from source when reading data from binary log: 'Cannot replicate because the source purged required binary logs.'"

func TestReplicaThatNeedsPurgedBinlogsIsBroken(t *testing.T) {
	const tooFar = "c1-3 is too far behind: the binary logs of c1-1 no longer have "
	remedy := "; kubectl cnmsql reinit c1 c1-3 re-clones it"
	for name, tc := range map[string]struct {
		world *World
		text  string
	}{
		"shown by its GTID set": {Healthy().Purge("1:1-95").StopReceiverAt(3, "1:1-90"), tooFar + "5 transactions that it needs" + remedy},
		"shown by error 1236, when only heartbeat writes are missing": {func() *World {
			w := Healthy().StopReceiverAt(3, "1:1-100")
			r := w.Inst(3).Report.MySQL.Replication
			r.IOErrno, r.IOError = 13114, purgedError
			return w
		}(), tooFar + "transactions that it needs" + remedy},
		"before it has a source": {func() *World {
			w := Healthy().Purge("1:1-95").StopReceiverAt(3, "1:1-90")
			w.Inst(3).Report.MySQL.Replication = nil
			return w
		}(), tooFar + "5 transactions that it needs" + remedy},
	} {
		t.Run(name, func(t *testing.T) {
			d := tc.world.Decide()
			Want(t, d, HasPhase(api.PhaseDegraded, api.ReasonReplicationBroken, tc.text))
			Want(t, d, HasEvent(api.EventReplicationBroken, tc.text))
			if got := d.Status.ReplicationBrokenInstances; len(got) != 1 || got[0] != "c1-3" {
				t.Errorf("broken %v", got)
			}
			for _, a := range d.Actions {
				if a.Kind != plan.LabelPod {
					t.Errorf("a restart cannot help: %q", Actions(d))
				}
			}
			if again := tc.world.Apply(d).Decide(); len(again.Events) > 0 {
				t.Errorf("repeated events: %q", Events(again))
			}
		})
	}
}

func TestReplicaThatCanStillCatchUpIsNotTooFarBehind(t *testing.T) {
	for name, w := range map[string]*World{
		"it holds all that was purged":             Healthy().Purge("1:1-90").StopReceiverAt(3, "1:1-90"),
		"it is connected, and read a moment ago":   Healthy().Purge("1:1-95").Holds(3, "1:1-80", "1:81-90"),
		"it has received what it has not executed": Healthy().Purge("1:1-95").StopReceiverAt(3, "1:1-80").Holds(3, "1:1-80", "1:81-95"),
		"there is no primary to compare with":      FailedPrimary().StopReceiverAt(3, "1:1-90"),
		"the primary is being changed":             SwitchingOver().Purge("1:1-95").StopReceiverAt(3, "1:1-90"),
	} {
		if d := w.Decide(); len(d.Status.ReplicationBrokenInstances) > 0 {
			t.Errorf("%s: broken %v", name, d.Status.ReplicationBrokenInstances)
		}
	}
}

// When the primary fails, such a replica may be the best candidate.
func TestReplicaThatNeedsPurgedBinlogsCanBeElected(t *testing.T) {
	w := Healthy().Purge("1:1-95").StopReceiverAt(3, "1:1-90")
	w.Apply(w.Decide())
	w.LosePod(2).Crash(1).ExpireLease()
	if tr := w.Decide().Status.PrimaryTransition; tr == nil || tr.To != "c1-3" {
		t.Errorf("transition %+v", tr)
	}
	w.Cluster.Spec.FailoverPolicy = &api.FailoverPolicy{MaxTransactionsBehind: new(int64(5))}
	if tr := w.Decide().Status.PrimaryTransition; tr != nil {
		t.Errorf("beyond maxTransactionsBehind: %+v", tr)
	}
}

// Replication is retried periodically, and fails at the same transaction each time. The replica is reported once, and
// is not routed during a retry.
func TestBrokenReplicaIsReportedOnceAcrossRetries(t *testing.T) {
	reported := func(d plan.Decision) (n int) {
		for _, e := range d.Events {
			if e.Reason == api.EventReplicationBroken {
				n++
			}
		}
		return n
	}
	w := Healthy()
	r := w.Inst(2).Report.MySQL.Replication
	const message = "Could not execute Write_rows event on table shop.t; Duplicate entry '3' for key 't.PRIMARY', Error_code: 1062; handler error HA_ERR_FOUND_DUPP_KEY"
	stops := func() { r.SQLRunning, r.SQLErrno, r.SQLError, r.Retried = false, 1062, message, nil }
	tried := func() {
		r.SQLRunning, r.SQLErrno, r.SQLError, r.Retried = true, 0, "", &protocol.ReplicationFault{Applier: true, Errno: 1062, Text: message}
	}
	stops()
	d := w.Decide()
	Want(t, d, HasEvent(api.EventReplicationBroken, "c1-2", "error 1062 on table shop.t: Could not execute"))
	Want(t, d, HasPhase(api.PhaseDegraded, api.ReasonReplicationBroken, "c1-2", "error 1062 on table shop.t; if this persists, kubectl"))
	first := Condition(d, api.ConditionReady)
	for range 3 {
		for name, change := range map[string]func(){"retried": tried, "stopped again": stops} {
			change()
			if d = w.Apply(d).Decide(); reported(d) > 0 || !slices.Contains(d.Status.ReplicationBrokenInstances, "c1-2") || Condition(d, api.ConditionReady).Message != first.Message {
				t.Errorf("%s: reported %d times, broken %v, %s", name, reported(d), d.Status.ReplicationBrokenInstances, Condition(d, api.ConditionReady).Message)
			}
			for _, a := range d.Actions {
				if a.Kind == plan.LabelPod && a.Instance == "c1-2" && a.Routable {
					t.Errorf("%s: it is routed", name)
				}
			}
		}
	}
	tried()
	if why := election.SwitchoverBlocker(plan.New(&w.Snapshot).View, "c1-2"); !strings.Contains(why, "error 1062") {
		t.Errorf("it may become the primary: %q", why)
	}
	report := w.Inst(2).Report
	w.Inst(2).Report, w.Inst(2).Asked = nil, false
	if d = w.Apply(d).Decide(); reported(d) > 0 || !slices.Contains(d.Status.ReplicationBrokenInstances, "c1-2") || d.Status.ReplicationErrorByInstance["c1-2"] != message {
		t.Errorf("an operator that has just started: reported %d times, broken %v", reported(d), d.Status.ReplicationBrokenInstances)
	}
	w.Inst(2).Report, w.Inst(2).Asked = report, true
	r.Retried = nil
	if d = w.Apply(d).Decide(); len(d.Status.ReplicationBrokenInstances)+len(d.Status.ReplicationErrorByInstance) > 0 {
		t.Errorf("after the repair: broken %v", d.Status.ReplicationBrokenInstances)
	}
	stops()
	if d = w.Apply(d).Decide(); reported(d) != 1 {
		t.Errorf("broken again: reported %d times", reported(d))
	}
}

func TestAFullReplicaIsNotToldToReclone(t *testing.T) {
	w := Healthy()
	report := w.Inst(2).Report
	report.Volumes = []protocol.Volume{{Name: protocol.VolumeData, Full: true}}
	report.MySQL.Replication.SQLRunning, report.MySQL.Replication.SQLErrno = false, 1114
	d := w.Decide()
	Want(t, d, HasMessage("c1-2 cannot write: its data volume is full"))
	if strings.Contains(d.Status.PhaseReason, "reinit") {
		t.Errorf("advises a re-clone: %s", d.Status.PhaseReason)
	}
}
