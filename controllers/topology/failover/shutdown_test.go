package failover_test

import (
	"testing"
	"time"

	"k8s.io/utils/ptr"

	api "cnmsql.co/operator/api/v1alpha1"
	. "cnmsql.co/operator/controllers/topology/ruletest"
)

func TestAFailoverWaitsForAPrimaryThatWasShutDown(t *testing.T) {
	for durability, target := range map[api.DataDurability]string{api.DurabilityPreferred: "c1-2", api.DurabilityRequired: ""} {
		w := Healthy().SemiSync(1, durability).Crash(1).ExpireLease()
		w.Fresh = true
		WantTarget(t, w.Decide(), "c1-2")
		w.Inst(1).Report.Server.ShutDown = true
		WantTarget(t, w.Decide(), "")
		w.Settle()
		w.Now = w.Now.Add(time.Minute)
		d := w.Decide()
		WantTarget(t, d, target)
		if target != "" && (d.Status.PrimaryTransition.Lossless || !d.Risk.Unacknowledged) {
			t.Errorf("the failover is called lossless: %+v", d.Status.PrimaryTransition)
		}

		// It returns with a commit that no replica has.
		back := Healthy().Holds(1, "1:1-101", "").Inst(1)
		back.Report.Server.ShutDown, back.Report.MySQL.ReadOnly, back.Report.MySQL.SuperReadOnly = true, true, true
		*w.Inst(1) = *back
		if next := w.Decide().Status.PrimaryTransition; next != nil && next.To != "c1-1" {
			t.Errorf("%s is promoted without that commit", next.To)
		}
	}
}

// Each decision has only the status from the one before, as after a restart of the operator.
func TestAShutdownOutlastsThePodAndTheOperator(t *testing.T) {
	// The primary returns with a commit that the shutdown confirmed. Its new manager knows nothing of that.
	returns := func(w *World) {
		healthy := Healthy().Holds(1, "1:1-101", "")
		w.Instances, w.Lease = healthy.Instances, healthy.Lease
		w.Settle()
	}
	shutsDown := func(w *World) {
		w.Crash(1).ExpireLease().Inst(1).Report.Server.ShutDown = true
		w.Settle()
	}
	replicates := func(w *World) { w.Holds(3, "1:1-101", "1:90-101") }
	commits := func(w *World) { w.Holds(1, "1:1-102", "") }
	for name, tc := range map[string]struct {
		steps []func(*World)
		to    string
	}{
		"the primary stays away":                   {nil, ""},
		"it returns and is lost again":             {[]func(*World){returns}, ""},
		"a replica gets the commit in time":        {[]func(*World){returns, replicates}, "c1-3"},
		"the replica follows a busy primary":       {[]func(*World){returns, commits, replicates, (*World).Settle}, "c1-3"},
		"it is shut down a second time":            {[]func(*World){returns, replicates, shutsDown}, ""},
		"the shutdown is of an earlier generation": {[]func(*World){func(w *World) { w.Cluster.Status.CurrentPrimaryGeneration++ }}, "c1-2"},
	} {
		t.Run(name, func(t *testing.T) {
			w := Healthy().SemiSync(1, api.DurabilityRequired)
			w.Fresh, w.Cluster.Status.SemiSync.Active = true, true
			shutsDown(w)
			for _, step := range tc.steps {
				step(w)
			}
			w.LosePod(1).ExpireLease()
			WantTarget(t, w.Decide(), tc.to)
			if tc.to == "" {
				for range 3 { // the wait does not start again
					w.Settle()
					w.Now = w.Now.Add(time.Minute)
					Want(t, w.Decide(), HasPhase(api.PhaseBlocked, api.ReasonWitnessesMissing, "c1-1 was shut down"))
				}
			}
		})
	}
}

func TestAShutdownIsRecordedUntilEnoughReplicasHoldItsCommits(t *testing.T) {
	w := Healthy().SemiSync(2, api.DurabilityRequired)
	want := func(record *api.PrimaryShutdown) {
		t.Helper()
		if w.Settle(); !ptr.Equal(w.Cluster.Status.PrimaryShutdown, record) {
			t.Fatalf("got %+v, want %+v", w.Cluster.Status.PrimaryShutdown, record)
		}
	}
	want(nil)
	// The server still answers, and has yet to confirm its waiting commits.
	w.Inst(1).Report.Server.ShutDown = true
	want(&api.PrimaryShutdown{Generation: 3})
	w.Holds(1, "1:1-101", "").Inst(1).Report.Server.ShutDown = false
	restarted := &api.PrimaryShutdown{Generation: 3, Executed: GTIDs("1:1-101").String()}
	want(restarted)
	w.Holds(1, "1:1-110", "").Holds(2, "1:1-101", "1:90-101")
	want(restarted)
	w.Holds(3, "1:1-100", "1:90-101")
	want(nil)
}
