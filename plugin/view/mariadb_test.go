package view

import (
	"testing"

	api "cnmsql.co/operator/api/v1alpha1"
)

func TestAMariaDBReplicaIsBehindByWhatItLacksOnTheTimeline(t *testing.T) {
	st := &api.ClusterStatus{
		CurrentPrimary: "c-2", CurrentPrimaryServerUUID: "2", CurrentPrimaryGeneration: 2, PromotionGTIDExecuted: "0-1-100",
		MariaDBTimeline:        []api.TimelineEntry{{Generation: 1, Instance: "c-1", ServerID: 1}},
		GTIDExecutedByInstance: map[string]string{"c-1": "0-1-103", "c-2": "0-2-150", "c-3": "0-1-90", "c-4": "0-2-150"},
	}
	for name, want := range map[string]uint64{"c-1": 50, "c-3": 60, "c-4": 0} {
		if got := behind(st, name); got == nil || *got != want {
			t.Errorf("%s is behind by %v, want %d", name, got, want)
		}
	}
}
