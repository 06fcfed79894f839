package view

import (
	"strings"
	"testing"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
)

func replicaIn(state api.ReplicaState) Input {
	in := healthy()
	c := in.Cluster
	c.Spec.Replica = &api.ReplicaConfiguration{Source: "east"}
	c.Spec.ExternalClusters = []api.ExternalCluster{{Name: "east", ConnectionParameters: &api.ConnectionParameters{Host: "db.example"}}}
	c.Status.SemiSync.Active = false
	c.Status.Replica = &api.ReplicaStatus{
		State: state, Since: new(microAgo(time.Minute)), Source: "east", LagSeconds: new(int64(3)),
		SourceCheckedAt: new(ago(20 * time.Second)), MissingTransactions: new(int64(2)), MissingGTIDSet: sourceA + ":101-102",
	}
	return in
}

func TestStatusOfAReplicaCluster(t *testing.T) {
	golden(t, "following", New(replicaIn(api.ReplicaFollowing)).Text(Screen{Now: now}))
	for _, tc := range []struct {
		state  api.ReplicaState
		change func(*api.ReplicaStatus)
		want   string
	}{
		{api.ReplicaSeeding, func(r *api.ReplicaStatus) {
			r.Seeding = &api.SeedingStatus{Method: api.SeedDump, Step: "dumping", Percent: 40}
		}, "dump: dumping (40%)"},
		{api.ReplicaFollowing, func(r *api.ReplicaStatus) { r.LagSeconds, r.SourceCheckedAt = nil, nil }, "lag unknown; the source has not been read"},
		{api.ReplicaFollowing, func(r *api.ReplicaStatus) { r.LastError = "no route" }, "FAILED: no route"},
		{api.ReplicaFollowing, func(r *api.ReplicaStatus) { r.Handover, r.FinalGTIDSet = true, "0-1-9" }, "demoted at 0-1-9"},
		{api.ReplicaPromoting, func(r *api.ReplicaStatus) { r.Forced = true }, "Promoting (forced) for 60s"},
		{api.ReplicaDemoting, func(*api.ReplicaStatus) {}, "Demoting for 60s"},
		{api.ReplicaPromoted, func(r *api.ReplicaStatus) { r.Forced = true }, "known to have lost " + sourceA + ":101-102"},
	} {
		in := replicaIn(tc.state)
		in.Cluster.Status.Phase = api.PhaseDegraded
		tc.change(in.Cluster.Status.Replica)
		s := New(in)
		if text := s.Text(Screen{Now: now}); !strings.Contains(text, tc.want) || s.writable() != (tc.state == api.ReplicaPromoted) {
			t.Errorf("%s: writable %t, want %q in\n%s", tc.state, s.writable(), tc.want, text)
		}
	}
}
