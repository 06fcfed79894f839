package subsystem

import (
	"testing"

	api "cnmsql.co/operator/api/v1alpha1"
)

func TestAccountChangesWaitDuringSwitchover(t *testing.T) {
	cluster := func(transition *api.PrimaryTransition) *api.Cluster {
		return &api.Cluster{Status: api.ClusterStatus{CurrentPrimaryGeneration: 4, PrimaryTransition: transition}}
	}
	for name, tc := range map[string]struct {
		cluster *api.Cluster
		want    bool
	}{
		"unknown Cluster":      {nil, false},
		"no transition":        {cluster(nil), false},
		"before the promotion": {cluster(&api.PrimaryTransition{Generation: 5}), true},
		"after the promotion":  {cluster(&api.PrimaryTransition{Generation: 4}), false},
	} {
		if got := PrimaryChanging(tc.cluster); got != tc.want {
			t.Errorf("%s: got %t, want %t", name, got, tc.want)
		}
	}
}
