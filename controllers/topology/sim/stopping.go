package sim

import (
	"k8s.io/apimachinery/pkg/api/meta"

	api "cnmsql.co/operator/api/v1alpha1"
)

// failoverWaits models the function of the same name in instance/replication: a stopping primary that the operator has
// declared failed does not wait for a switchover.
func failoverWaits(c *api.Cluster) bool {
	ready := meta.FindStatusCondition(c.Status.Conditions, api.ConditionReady)
	return c.Status.PrimaryFailingSince != nil && ready != nil && (ready.Reason == api.ReasonLeaseHeld || ready.Reason == api.ReasonPrimaryFailed)
}
