package execute

import (
	"slices"
	"testing"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/plan"
)

func TestAMoveDeletesOnlyAListedPVCOfItsRemovedInstance(t *testing.T) {
	for name, tc := range map[string]struct {
		change  func(*api.ClusterStatus)
		deletes bool
	}{
		"the step lists the PVC":       {func(*api.ClusterStatus) {}, true},
		"there is no status.storage":   {func(s *api.ClusterStatus) { s.Storage = nil }, false},
		"there is no step":             {func(s *api.ClusterStatus) { s.Storage.Step = nil }, false},
		"the instance is a member":     {func(s *api.ClusterStatus) { s.InstanceNames = append(s.InstanceNames, "c1-2") }, false},
		"another instance is retiring": {func(s *api.ClusterStatus) { s.Storage.Step.Retiring = "c1-4" }, false},
		"the step lists another PVC":   {func(s *api.ClusterStatus) { s.Storage.Step.ClaimUIDs = []string{"earlier"} }, false},
	} {
		t.Run(name, func(t *testing.T) {
			d := plan.Decision{Actions: []plan.Action{{Kind: plan.DeleteVolume, Instance: "c1-2", Volume: "c1-2", VolumeUID: "claim", Why: "delete"}}}
			d.Status.InstanceNames = []string{"c1-1", "c1-3", "c1-4"}
			d.Status.Storage = &api.StorageStatus{Step: &api.StorageStep{Instance: "c1-2", Successor: "c1-4", Retiring: "c1-2", ClaimUIDs: []string{"claim"}}}
			tc.change(&d.Status)
			var want []string
			if tc.deletes {
				want = []string{"commit", "delete"}
			}
			s := &server{}
			if r := s.run(t, d); !slices.Equal(s.requests, want) || (r.Err == nil) != tc.deletes {
				t.Errorf("requests %q, error %v; want requests %q", s.requests, r.Err, want)
			}
		})
	}
}
