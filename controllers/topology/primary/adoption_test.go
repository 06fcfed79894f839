package primary_test

import (
	"slices"
	"testing"

	api "cnmsql.co/operator/api/v1alpha1"
	. "cnmsql.co/operator/controllers/topology/ruletest"
	"cnmsql.co/operator/controllers/topology/snapshot"
)

// recreated is a new Cluster without Pods that finds the volumes of an earlier one.
func recreated() *World {
	w := StatusLost().LosePod(1).LosePod(2).LosePod(3)
	w.Cluster.Spec.VolumeRetention = api.VolumesRetain
	for n := range w.Instances {
		w.Instances[n].Volumes[0].Ours = false
	}
	w.Adoption = &snapshot.Adoption{From: "old", Instances: []string{"c1-1", "c1-2"}, Latest: 5, Primary: "c1-2"}
	return w
}

// adopted turns a Cluster into one that has adopted its volumes from a Cluster whose primary was c1-2.
func adopted(w *World) *World {
	w.Cluster.Status = api.ClusterStatus{
		AdoptedFrom: "old", Adoption: &api.AdoptionStatus{Primary: "c1-2"}, InstanceNames: []string{"c1-1", "c1-2", "c1-3"}, LatestGeneratedNode: 3,
	}
	for n := range w.Instances {
		i := &w.Instances[n]
		i.Volumes[0].Ours, i.Report.MySQL.ReadOnly, i.Report.MySQL.SuperReadOnly, i.Report.MySQL.Replication = true, true, true, nil
	}
	w.Lease, w.Fresh = snapshot.Lease{Known: true}, true
	return w
}

func TestAdoptionIsCommittedAndStartsTheMembers(t *testing.T) {
	w := recreated()
	d := w.Decide()
	if s := d.Status; s.AdoptedFrom != "old" || s.Adoption.Primary != "c1-2" || s.LatestGeneratedNode != 5 || s.PrimaryTransition != nil {
		t.Errorf("status %+v", s)
	}
	WantActions(t, d, "create Pod c1-1", "create Pod c1-2")
	w.Cluster.Status, w.Adoption = d.Status, nil
	Want(t, w.Decide(), HasPhase(api.PhaseProvisioning, api.ReasonAdopting, "marked"))
}

func TestUnmarkedVolumesAreReadBeforeAnAdoptionIsCommitted(t *testing.T) {
	w := recreated()
	w.Adoption.Unread = []string{"c1-2"}
	d := w.Decide()
	if d.Status.AdoptedFrom != "" || !d.Status.Adopting() {
		t.Errorf("status %+v", d.Status)
	}
	WantActions(t, d, "create Pod c1-1", "create Pod c1-2")
}

func TestNothingIsCreatedWithoutAnAdoption(t *testing.T) {
	for want, change := range map[string]func(*World){
		"cannot be adopted: they are mixed":  func(w *World) { w.Adoption = &snapshot.Adoption{Problem: "they are mixed"} },
		"set spec.volumeRetention to retain": func(w *World) { w.Adoption, w.Cluster.Spec.VolumeRetention = nil, "" },
		"being deleted (c1-3)":               func(w *World) { w.Adoption, w.Inst(3).Volumes[0].Terminating = nil, true },
		"was adopting are gone": func(w *World) {
			w.Cluster.Status, w.Adoption, w.Instances = w.Decide().Status, nil, nil
		},
	} {
		w := recreated()
		change(w)
		d := w.Decide()
		Want(t, d, HasMessage(want))
		WantActions(t, d)
		if d.Status.PrimaryTransition != nil {
			t.Errorf("%s: transition %+v", want, d.Status.PrimaryTransition)
		}
	}
}

func TestElectionAfterAnAdoptionLosesNoAcknowledgedWrite(t *testing.T) {
	at := func(positions ...string) func(*World) {
		return func(w *World) {
			for n, text := range positions {
				w.Inst(n + 1).Report.MySQL.Executed = Position(text)
			}
		}
	}
	for _, tc := range []struct {
		name   string
		world  func() *World
		change func(*World)
		to     string
		check  Check
	}{
		{"all hold the same", Healthy, func(*World) {}, "c1-2", nil},
		{"the recorded primary holds more", Healthy, func(w *World) { w.Inst(2).Report.MySQL.Executed = GTIDs("1:1-100, 2:1-5") }, "c1-2", nil},
		{"a replica was snapshotted later", Healthy, func(w *World) { w.Inst(3).Report.MySQL.Executed = GTIDs("1:1-100, 2:1-5") }, "c1-3", nil},
		{"the record missed a failover", Healthy, func(w *World) { w.Inst(3).Report.MySQL.Executed = GTIDs("1:1-100, 3:1") }, "", HasPhase(api.PhaseBlocked, api.ReasonBootstrapRefused, "accept-loss")},
		{"the primary's volume is missing", Healthy, func(w *World) { w.Instances = slices.Delete(w.Instances, 1, 2) }, "", HasPhase(api.PhaseBlocked, api.ReasonBootstrapRefused, "is missing or empty")},
		{"the primary's volume is empty", Healthy, func(w *World) { w.UnfinishedClone(2) }, "", HasPhase(api.PhaseBlocked, api.ReasonBootstrapRefused, "accept-loss")},
		{"a replica was never fully cloned", Healthy, func(w *World) { w.UnfinishedClone(3) }, "c1-2", nil},
		{"a replica has not started", Healthy, func(w *World) { w.Unreachable(3) }, "", HasPhase(api.PhaseProvisioning, api.ReasonAdopting, "c1-3")},
		{"a removed instance left its volume", Healthy, func(w *World) { w.LosePod(3).Cluster.Status.InstanceNames = []string{"c1-1", "c1-2"} }, "c1-2", nil},
		{"a restored Lease is held", Healthy, func(w *World) { w.Lease.Holder = "c1-1/old" }, "", HasPhase(api.PhaseBlocked, api.ReasonLeaseHeld)},
		{"nothing is recorded", Healthy, func(w *World) { w.Cluster.Status.Adoption.Primary = "" }, "c1-1", nil},

		{"MariaDB: equal positions after a switchover", MariaDB, func(w *World) {
			at("0-2-100", "0-2-100", "0-2-100")(w)
			w.Inst(2).Report.MySQL.Replicated = Position("0-1-50")
		}, "c1-2", nil},
		{"MariaDB: a replica lags", MariaDB, at("0-2-90", "0-2-100", "0-2-100"), "c1-2", nil},
		{"MariaDB: a replica was snapshotted later", MariaDB, at("0-2-90", "0-2-100", "0-2-105"), "c1-3", nil},
		{"MariaDB: a later primary has lower numbers", MariaDB, at("0-3-95", "0-2-100", "0-3-95"), "", HasPhase(api.PhaseBlocked, api.ReasonBootstrapRefused, "did not write")},
	} {
		t.Run(tc.name, func(t *testing.T) {
			w := adopted(tc.world())
			tc.change(w)
			d := w.DecideResolved(t)
			if tr := d.Status.PrimaryTransition; (tr == nil) != (tc.to == "") || tr != nil && (tr.To != tc.to || tr.Kind != api.TransitionFailover) {
				t.Errorf("transition %+v: %s", tr, d.Status.PhaseReason)
			}
			Want(t, d, tc.check)
		})
	}
}

func TestAdoptionWithoutAnyDataNamesThePVCsToDelete(t *testing.T) {
	for mode, w := range map[string]*World{"async": Healthy(), "group": Group(3).World} {
		t.Run(mode, func(t *testing.T) {
			adopted(w).Cluster.Status.Adoption.Primary = ""
			for n := range w.Instances {
				w.UnfinishedClone(n + 1)
			}
			d := w.Decide()
			if d.Status.Phase != api.PhaseBlocked || d.Status.PrimaryTransition != nil {
				t.Errorf("status %+v", d.Status)
			}
			Want(t, d, HasMessage("kubectl delete -n shop mysql/c1 pvc/c1-1 pvc/c1-2 pvc/c1-3,"))
		})
	}
}

func TestAnOrphanedPodThatKeepsADeletedPVCIsExplained(t *testing.T) {
	w := recreated()
	w.Adoption, w.Inst(1).Pod, w.Inst(1).Volumes[0].Terminating = nil, &snapshot.Pod{Node: "n1"}, true
	Want(t, w.Decide(), HasMessage("--cascade=orphan"))
}
