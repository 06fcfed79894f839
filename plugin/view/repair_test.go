package view

import (
	"strings"
	"testing"

	api "cnmsql.co/operator/api/v1alpha1"
)

func TestAnInstanceShowsItsAutomaticReclone(t *testing.T) {
	c := &api.Cluster{}
	c.Status.AutoReinit = &api.AutoReinitStatus{Repairs: []api.Repair{{
		Instance: "demo-3", Cause: api.ReinitDiverged, State: api.RepairGaveUp, Message: "the remedy",
		Errant: &api.ErrantCopy{Holder: "demo-1", File: "/saved.binlog", Problem: "1 of 2 were saved"},
	}}}
	got := strings.Join(trouble(c, "demo-3", false), "\n")
	for _, want := range []string{"diverged", "the remedy", "/saved.binlog on demo-1", "1 of 2 were saved"} {
		if !strings.Contains(got, want) {
			t.Errorf("%q is not in %q", want, got)
		}
	}
	if notes := trouble(c, "demo-2", false); len(notes) > 0 {
		t.Errorf("another instance has %q", notes)
	}
}

func TestOnlyABrokenReplicaWithSpaceIsToldToReclone(t *testing.T) {
	c := &api.Cluster{Status: api.ClusterStatus{ReplicationBrokenInstances: []string{"demo-2"}}}
	for _, full := range []bool{false, true} {
		if got := strings.Join(trouble(c, "demo-2", full), "\n"); strings.Contains(got, "kubectl cnmsql reinit") == full {
			t.Errorf("full %t: %s", full, got)
		}
	}
}
