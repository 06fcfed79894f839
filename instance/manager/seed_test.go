package manager

import (
	"testing"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/provision"
)

func TestAReplicaClusterNeverStartsEmpty(t *testing.T) {
	seeding, enabled, disabled := &api.ReplicaStatus{State: api.ReplicaSeeding}, &api.ReplicaConfiguration{}, &api.ReplicaConfiguration{Enabled: new(false)}
	for _, tc := range []struct {
		name   string
		spec   *api.ReplicaConfiguration
		status *api.ReplicaStatus
		want   provision.Origin
	}{
		{"an ordinary Cluster", nil, nil, provision.InitDB},
		{"a Cluster that may be demoted later", disabled, nil, provision.InitDB},
		{"the status is not written yet", enabled, nil, ""},
		{"seeding", enabled, seeding, provision.Seed},
		{"promoted while seeding", disabled, seeding, provision.Seed},
	} {
		c := &api.Cluster{Spec: api.ClusterSpec{Replica: tc.spec}, Status: api.ClusterStatus{Replica: tc.status}}
		if got, known := firstOrigin(c); got != tc.want || known != (tc.want != "") {
			t.Errorf("%s: %q, %t", tc.name, got, known)
		}
	}
}
