package core

import (
	"slices"
	"testing"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/snapshot"
	"cnmsql.co/operator/instance/protocol"
)

// recreated is a new Cluster without Pods that finds the volumes of an earlier one.
func recreated() *world {
	w := forgotten().lose(1).lose(2).lose(3)
	w.Cluster.Spec.VolumeRetention = api.VolumesRetain
	for n := range w.Instances {
		w.Instances[n].Volumes[0].Ours = false
	}
	w.Adoption = &snapshot.Adoption{From: "old", Instances: []string{"c1-1", "c1-2"}, Latest: 5, Primary: "c1-2"}
	return w
}

// adopted turns a Cluster into one that has adopted its volumes from a Cluster whose primary was c1-2.
func adopted(w *world) *world {
	w.Cluster.Status = api.ClusterStatus{
		AdoptedFrom: "old", Adoption: &api.AdoptionStatus{Primary: "c1-2"}, InstanceNames: []string{"c1-1", "c1-2", "c1-3"}, LatestGeneratedNode: 3,
	}
	for n := range w.Instances {
		i := &w.Instances[n]
		i.Volumes[0].Ours, i.Report.MySQL.ReadOnly, i.Report.MySQL.SuperReadOnly, i.Report.MySQL.Replication = true, true, true, nil
	}
	w.Lease, w.Fresh = Lease{Known: true}, true
	return w
}

func (w *world) unfinishedClone(n int) {
	r := w.i(n).Report
	r.MySQL, r.Server.State, r.Provision = nil, protocol.ServerDown, &protocol.Provision{Step: protocol.StepAwaitingAdoption}
}

func TestAdoptionIsCommittedAndStartsTheMembers(t *testing.T) {
	w := recreated()
	d := Decide(w.Snapshot)
	if s := d.Status; s.AdoptedFrom != "old" || s.Adoption.Primary != "c1-2" || s.LatestGeneratedNode != 5 || s.PrimaryTransition != nil {
		t.Errorf("status %+v", s)
	}
	does(t, d, "create Pod c1-1", "create Pod c1-2")
	w.Cluster.Status, w.Adoption = d.Status, nil
	Want(t, Decide(w.Snapshot), HasPhase(api.PhaseProvisioning, api.ReasonAdopting, "marked"))
}

func TestUnmarkedVolumesAreReadBeforeAnAdoptionIsCommitted(t *testing.T) {
	w := recreated()
	w.Adoption.Unread = []string{"c1-2"}
	d := Decide(w.Snapshot)
	if d.Status.AdoptedFrom != "" || !d.Status.Adopting() {
		t.Errorf("status %+v", d.Status)
	}
	does(t, d, "create Pod c1-1", "create Pod c1-2")
}

func TestNothingIsCreatedWithoutAnAdoption(t *testing.T) {
	for want, change := range map[string]func(*world){
		"cannot be adopted: they are mixed":  func(w *world) { w.Adoption = &snapshot.Adoption{Problem: "they are mixed"} },
		"set spec.volumeRetention to retain": func(w *world) { w.Adoption, w.Cluster.Spec.VolumeRetention = nil, "" },
		"being deleted (c1-3)":               func(w *world) { w.Adoption, w.i(3).Volumes[0].Terminating = nil, true },
		"was adopting are gone": func(w *world) {
			w.Cluster.Status, w.Adoption, w.Instances = Decide(w.Snapshot).Status, nil, nil
		},
	} {
		w := recreated()
		change(w)
		d := Decide(w.Snapshot)
		Want(t, d, HasMessage(want))
		does(t, d)
		if d.Status.PrimaryTransition != nil {
			t.Errorf("%s: transition %+v", want, d.Status.PrimaryTransition)
		}
	}
}

func TestElectionAfterAnAdoptionLosesNoAcknowledgedWrite(t *testing.T) {
	at := func(positions ...string) func(*world) {
		return func(w *world) {
			for n, text := range positions {
				w.i(n + 1).Report.MySQL.Executed = position(text)
			}
		}
	}
	for _, tc := range []struct {
		name   string
		world  func() *world
		change func(*world)
		to     string
		check  Check
	}{
		{"all hold the same", sound, func(*world) {}, "c1-2", nil},
		{"the recorded primary holds more", sound, func(w *world) { w.i(2).Report.MySQL.Executed = set("1:1-100, 2:1-5") }, "c1-2", nil},
		{"a replica was snapshotted later", sound, func(w *world) { w.i(3).Report.MySQL.Executed = set("1:1-100, 2:1-5") }, "c1-3", nil},
		{"the record missed a failover", sound, func(w *world) { w.i(3).Report.MySQL.Executed = set("1:1-100, 3:1") }, "", HasPhase(api.PhaseBlocked, api.ReasonBootstrapRefused, "accept-loss")},
		{"the primary's volume is missing", sound, func(w *world) { w.Instances = slices.Delete(w.Instances, 1, 2) }, "", HasPhase(api.PhaseBlocked, api.ReasonBootstrapRefused, "is missing or empty")},
		{"the primary's volume is empty", sound, func(w *world) { w.unfinishedClone(2) }, "", HasPhase(api.PhaseBlocked, api.ReasonBootstrapRefused, "accept-loss")},
		{"a replica was never fully cloned", sound, func(w *world) { w.unfinishedClone(3) }, "c1-2", nil},
		{"a replica has not started", sound, func(w *world) { w.silence(3) }, "", HasPhase(api.PhaseProvisioning, api.ReasonAdopting, "c1-3")},
		{"a removed instance left its volume", sound, func(w *world) { w.lose(3).Cluster.Status.InstanceNames = []string{"c1-1", "c1-2"} }, "c1-2", nil},
		{"a restored Lease is held", sound, func(w *world) { w.Lease.Holder = "c1-1/old" }, "", HasPhase(api.PhaseBlocked, api.ReasonLeaseHeld)},
		{"nothing is recorded", sound, func(w *world) { w.Cluster.Status.Adoption.Primary = "" }, "c1-1", nil},

		{"MariaDB: equal positions after a switchover", mariadb, func(w *world) {
			at("0-2-100", "0-2-100", "0-2-100")(w)
			w.i(2).Report.MySQL.Replicated = position("0-1-50")
		}, "c1-2", nil},
		{"MariaDB: a replica lags", mariadb, at("0-2-90", "0-2-100", "0-2-100"), "c1-2", nil},
		{"MariaDB: a replica was snapshotted later", mariadb, at("0-2-90", "0-2-100", "0-2-105"), "c1-3", nil},
		{"MariaDB: a later primary has lower numbers", mariadb, at("0-3-95", "0-2-100", "0-3-95"), "", HasPhase(api.PhaseBlocked, api.ReasonBootstrapRefused, "did not write")},
	} {
		t.Run(tc.name, func(t *testing.T) {
			w := adopted(tc.world())
			tc.change(w)
			d := w.resolved(t)
			if tr := d.Status.PrimaryTransition; (tr == nil) != (tc.to == "") || tr != nil && (tr.To != tc.to || tr.Kind != api.TransitionFailover) {
				t.Errorf("transition %+v: %s", tr, d.Status.PhaseReason)
			}
			Want(t, d, tc.check)
		})
	}
}

func TestAdoptionWithoutAnyDataNamesThePVCsToDelete(t *testing.T) {
	for mode, w := range map[string]*world{"async": sound(), "group": grouped(3).world} {
		t.Run(mode, func(t *testing.T) {
			adopted(w).Cluster.Status.Adoption.Primary = ""
			for n := range w.Instances {
				w.unfinishedClone(n + 1)
			}
			d := Decide(w.Snapshot)
			if d.Status.Phase != api.PhaseBlocked || d.Status.PrimaryTransition != nil {
				t.Errorf("status %+v", d.Status)
			}
			Want(t, d, HasMessage("kubectl delete -n shop mysql/c1 pvc/c1-1 pvc/c1-2 pvc/c1-3,"))
		})
	}
}

func TestInstanceStaysStoppedForAnOfflineExpansion(t *testing.T) {
	for _, tc := range []struct {
		name    string
		change  func(*world)
		created bool
	}{
		{"while the others serve", func(*world) {}, false},
		{"until only the file system is left", func(w *world) { w.i(3).Volumes[0].Expanding = false }, true},
		{"not when the primary fails", func(w *world) { w.crash(1).Fresh = true }, true},
		{"not when another Pod is missing", func(w *world) { w.lose(2) }, true},
	} {
		w := sound().lose(3)
		w.i(3).Volumes[0].Expanding = true
		tc.change(w)
		if got := actions(Decide(w.Snapshot)); slices.Contains(got, "create Pod c1-3") != tc.created {
			t.Errorf("%s: %v", tc.name, got)
		}
	}
}
