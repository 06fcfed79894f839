package health

import (
	"fmt"
	"time"

	"cnmsql.co/operator/controllers/topology/durability"
	"cnmsql.co/operator/controllers/topology/plan"
	"cnmsql.co/operator/controllers/topology/snapshot"
)

// revocable is the sign of a silent primary that its replicas can fence. One that they cannot fence may still commit,
// so the later signs judge it.
func revocable(view *plan.View, _ *snapshot.Instance) Verdict {
	if !Silent(view) || durability.RevocationBlocker(view).Applies() {
		return Verdict{}
	}
	return Verdict{Failed, fmt.Sprintf("neither the operator nor a replica has reached it for %s", view.Cluster.Spec.FailureTimeout()), 0}
}

// Silent reports whether neither the operator nor any replica has reached the primary for failoverPolicy.failureTimeout.
// It is false without fencing by acknowledgements.
func Silent(view *plan.View) bool {
	i, timeout := view.Primary(), view.Cluster.Spec.FailureTimeout()
	if !view.MayRevoke() || !i.Unreachable() || i.Unread < timeout {
		return false
	}
	silence, probed := ShortestSilence(view)
	return probed && silence >= timeout
}

// ShortestSilence returns how long no reachable replica has had contact with the primary. probed is false if none probes
// it. A replica that probes an earlier primary knows nothing about this one.
func ShortestSilence(view *plan.View) (silence time.Duration, probed bool) {
	for n := range view.Snapshot.Instances {
		r := view.Snapshot.Instances[n].Report
		if r == nil || r.PrimaryContact == nil {
			continue
		}
		c := r.PrimaryContact
		if c.Instance != view.Status.CurrentPrimary || c.Generation != view.Status.CurrentPrimaryGeneration {
			continue
		}
		if d := time.Duration(c.SilentMillis) * time.Millisecond; !probed || d < silence {
			silence, probed = d, true
		}
	}
	return silence, probed
}
