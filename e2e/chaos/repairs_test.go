package main

import (
	"io"
	"strings"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
)

func TestEachRepairIsCountedOnce(t *testing.T) {
	h := newHistory(nil, client.ObjectKey{}, io.Discard)
	reclones := func(attempts ...metav1.Time) *api.AutoReinitStatus {
		return &api.AutoReinitStatus{Repairs: []api.Repair{{Instance: "c-2", Attempts: attempts}}}
	}
	revoking := func(to string) *api.PrimaryTransition {
		return &api.PrimaryTransition{From: "c-1", To: to, Revocation: &api.Revocation{ID: "r"}}
	}
	first, second := metav1.Unix(1, 0), metav1.Unix(2, 0)
	for _, step := range []struct {
		status api.ClusterStatus
		want   string
	}{
		{api.ClusterStatus{PrimaryTransition: &api.PrimaryTransition{From: "c-1"}}, "0 revocations, 0 rewinds, 0 automatic re-clones"},
		{api.ClusterStatus{PrimaryTransition: revoking("")}, "1 revocations, 0 rewinds, 0 automatic re-clones"},
		{api.ClusterStatus{PrimaryTransition: revoking("c-3")}, "1 revocations, 0 rewinds, 0 automatic re-clones"},
		{api.ClusterStatus{Rewinds: []api.RewindStatus{{Instance: "c-1", Generation: 2}}}, "1 revocations, 1 rewinds, 0 automatic re-clones"},
		{api.ClusterStatus{Rewinds: []api.RewindStatus{{Instance: "c-1", Generation: 4}}}, "1 revocations, 2 rewinds, 0 automatic re-clones"},
		{api.ClusterStatus{AutoReinit: reclones(first)}, "1 revocations, 2 rewinds, 1 automatic re-clones"},
		{api.ClusterStatus{AutoReinit: reclones(first, second)}, "1 revocations, 2 rewinds, 2 automatic re-clones\nLIMIT REACHED: c-2"},
	} {
		for range 2 {
			h.noteRepairs(repairsIn(&step.status))
		}
		if got := describeRepairs(h.repaired()); !strings.HasPrefix(got, step.want) || strings.Count(got, "\n") != strings.Count(step.want, "\n") {
			t.Errorf("got %q, want %q", got, step.want)
		}
	}
}

func TestFencingByAcknowledgementsNeedsSemiSync(t *testing.T) {
	for name, tc := range map[string]struct {
		options options
		valid   bool
	}{
		"semi-sync": {options{fencing: api.FencingAcknowledgements}, true},
		"async":     {options{fencing: api.FencingAcknowledgements, async: true}, false},
		"group":     {options{fencing: api.FencingAcknowledgements, group: true}, false},
		"misspelt":  {options{fencing: "acks"}, false},
	} {
		tc.options.flush, tc.options.rate = api.FlushBackground, 1
		if err := tc.options.validate(); (err == nil) != tc.valid {
			t.Errorf("%s: %v", name, err)
		}
	}
}
