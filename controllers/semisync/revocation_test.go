package semisync

import (
	"testing"

	api "cnmsql.co/operator/api/v1alpha1"
)

func TestCountIsNotLoweredDuringARevocation(t *testing.T) {
	for want, revocation := range map[int32]*api.Revocation{1: nil, 2: {ID: "r"}} {
		f := healthy(t)
		two(&f, 2, 2)
		f.Reports["c1-2"].MySQL.Replication.IORunning = false
		f.Cluster.Status.PrimaryTransition = &api.PrimaryTransition{Kind: api.TransitionFailover, From: "c1-1", Generation: 4, Revocation: revocation}
		if d := Decide(f); d.Status.Effective != want || (d.Settings == nil) != (revocation != nil) {
			t.Errorf("revocation %v: effective %d, request %+v", revocation, d.Status.Effective, d.Settings)
		}
	}
}
