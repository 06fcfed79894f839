package replication

import (
	"testing"

	api "cnmsql.co/operator/api/v1alpha1"
)

func TestThePolicyIsComputedOnceForEachVersionOfTheCluster(t *testing.T) {
	var policies policyCache
	c := &api.Cluster{}
	policies.of(c)
	c.Spec.MinSyncReplicas, c.Spec.MySQL.SemiSync = 1, &api.SemiSyncConfiguration{Enabled: new(true)}
	if policies.of(c).SemiSync {
		t.Error("the same version was evaluated again")
	}
	if !policies.of(c.DeepCopy()).SemiSync {
		t.Error("a new version has the old policy")
	}
}
