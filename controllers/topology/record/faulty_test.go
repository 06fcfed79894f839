package record_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/record"
	. "cnmsql.co/operator/controllers/topology/ruletest"
	"cnmsql.co/operator/internal/protocol"
)

// placed is a Cluster with required durability whose Pods are recorded on the nodes node-c1-1 and so on.
func placed() *World {
	w := Revocable(1)
	for n := range w.Instances {
		w.Instances[n].Pod.Node = "node-" + w.Instances[n].Name
	}
	w.Settle()
	return w
}

func lostNode(w *World) { w.UnreachableFor(3, record.DownAfter).Inst(3).Pod.Ready = false }

func crashed(w *World) { w.Crash(3).Inst(3).Unread = record.DownAfter }

// entryOf runs passes in which a reachable c1-3 confirms its entry, and returns that entry.
func entryOf(w *World) api.NonAcker {
	w.Fresh = true
	for range 4 {
		w.Settle()
		if r := w.Inst(3).Report; r != nil {
			r.Role.NonAcker = w.Cluster.Status.NonAcker("c1-3").Generation
		}
	}
	return w.Cluster.Status.NonAcker("c1-3")
}

func unscheduled(w *World) {
	lostNode(w)
	pod := w.Inst(3).Pod
	pod.UID, pod.Node, pod.Running, pod.Terminating = "next", "", false, false
}

func TestAFaultyReplicaIsExcludedOnlyIfItCannotAcknowledge(t *testing.T) {
	for name, tc := range map[string]struct {
		given func(*World)
		fault api.NonAckerFault
	}{
		"diverged, with a lost relay log": {func(w *World) { w.Holds(3, "1:1-100, 3:1", "").Inst(3).Report.MySQL.RelayLogLost = true }, api.NonAckerDiverged},
		"it needs purged logs":            {func(w *World) { w.StopReceiverAt(3, "1:1-50").Purge("1:1-60") }, api.NonAckerBinlogsPurged},
		"its server stays down":           {crashed, api.NonAckerDown},
		"its server just went down":       {func(w *World) { w.Crash(3) }, ""},
		"another Pod has its volume": {func(w *World) {
			crashed(w)
			w.Inst(3).Report.Provision = &protocol.Provision{Step: protocol.StepLocking}
		}, ""},
		"no other acker is left":       {func(w *World) { crashed(w); w.Crash(2) }, ""},
		"its node is unreachable":      {lostNode, ""},
		"its node is deleted":          {func(w *World) { lostNode(w); w.DeletedNodes = []string{"node-c1-3"} }, api.NonAckerDown},
		"its Pod was deleted by force": {unscheduled, ""},
		"its earlier Pods are unknown": {func(w *World) { unscheduled(w); w.Cluster.Status.Placements = nil }, ""},
		"its Pod stopped, and the next has no node": {func(w *World) {
			i := w.Inst(3)
			i.Pod.Terminating, i.Report.Stopping, i.Report.Server.State = true, true, protocol.ServerStopping
			w.Settle()
			unscheduled(w)
		}, api.NonAckerDown},
	} {
		t.Run(name, func(t *testing.T) {
			w := placed()
			tc.given(w)
			if e := entryOf(w); e.Fault != tc.fault || (e.State == api.NonAckerExcluded) != (tc.fault != "") {
				t.Fatalf("got %+v, want the fault %q", e, tc.fault)
			}
			winner := ""
			if tc.fault != "" {
				winner = "c1-2"
			}
			WantTarget(t, w.Crash(1).ExpireLease().Decide(), winner)
		})
	}
}

func TestAnExclusionWaitsForTheCommitsInThePrimarysBinaryLog(t *testing.T) {
	w := placed()
	crashed(w)
	w.Inst(1).Report.MySQL.Committing = GTIDs("1:101")
	if e := entryOf(w); e.State != api.NonAckerStopped {
		t.Fatalf("got %+v", e)
	}
	w.Cluster.Status.NeverPromote[0].GTIDSet, w.Fresh = "", false
	if !w.Decide().Refresh {
		t.Error("an earlier report of the primary is relied on")
	}
	if e := entryOf(w.Holds(2, "1:1-100", "1:90-101")); e.State != api.NonAckerExcluded {
		t.Errorf("got %+v", e)
	}
}

func TestAnExclusionEndsWithItsFaultAndItsConfirmationIsNotReused(t *testing.T) {
	w := placed()
	healthy := *w.Inst(3).Report
	crashed(w)
	first := entryOf(w)
	w.Inst(3).Report = &healthy
	if e := entryOf(w); e.Instance != "" || w.Cluster.Status.Down("c1-3") {
		t.Fatalf("it is back, and has the entry %+v", e)
	}
	crashed(w)
	w.Now, w.Inst(3).Report.Role.NonAcker = w.Now.Add(time.Second), first.Generation
	w.Settle()
	w.Settle()
	if e := w.Cluster.Status.NonAcker("c1-3"); e.State != api.NonAckerStopping {
		t.Errorf("got %+v", e)
	}
}

func TestTheStatusNamesTheNodeThatAFailoverDependsOn(t *testing.T) {
	w := placed()
	lostNode(w)
	Want(t, w.Decide(), HasMessage("kubectl delete node node-c1-3"))
}

func TestTheStatusNamesTheNodeOfAReplicaThatCannotBeStopped(t *testing.T) {
	w := placed()
	w.UnreachableFor(3, 30*time.Second).Inst(3).Pod.Terminating = true
	Want(t, w.Decide(), HasMessage("check its node node-c1-3"))
}

func TestTheStatusDoesNotSuggestDeletingANodeThatRuns(t *testing.T) {
	w := placed()
	crashed(w)
	if message := w.Decide().Status.PhaseReason; !strings.Contains(message, "c1-3") || strings.Contains(message, "delete node") {
		t.Errorf("with a stopped server on a running node, the status says %q; want c1-3 without advice to delete its node", message)
	}
}

func TestAReplicaThatThePrimaryNeverKnewIsPromotedOnceItsNodeIsDeleted(t *testing.T) {
	for deleted, winner := range map[string]string{"node-c1-1": "c1-2", "node-c1-3": ""} {
		w := placed().LosePod(1).ExpireLease()
		w.Cluster.Status.PrimaryKnows, w.DeletedNodes = []string{"c1-1"}, []string{deleted}
		d := w.Decide()
		WantTarget(t, d, winner)
		if winner == "" {
			Want(t, d, HasVerdict("kubectl delete node node-c1-1"))
		}
	}
}

func TestAPodIsForgottenOnceTheNextOneRuns(t *testing.T) {
	w := placed()
	pod := w.Inst(3).Pod
	pod.UID, pod.Node = "next", "other"
	if got := w.Decide().Status.Placements[2:]; !slices.Equal(got, []api.Placement{{Instance: "c1-3", PodUID: "next", Node: "other"}}) {
		t.Errorf("got %+v", got)
	}
}
