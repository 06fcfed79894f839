package validate

import (
	"fmt"
	"slices"

	"k8s.io/apimachinery/pkg/util/validation/field"

	api "cnmsql.co/operator/api/v1alpha1"
)

// fencingMethod checks that fencing by acknowledgements can keep the old primary from committing.
func fencingMethod(c *api.Cluster) field.ErrorList {
	method, path := c.Spec.FailoverPolicy.Fencing, spec.Child("failoverPolicy", "fencing")
	timeout, shortest := c.Spec.MySQL.SemiSync.TimeoutMillis, api.MinFencingSemiSyncTimeout.Milliseconds()
	switch {
	case method == "" || method == api.FencingLease:
		return nil
	case method != api.FencingAcknowledgements:
		return field.ErrorList{field.NotSupported(path, method, []api.FencingMethod{api.FencingLease, api.FencingAcknowledgements})}
	case c.UsesGroup():
		return field.ErrorList{field.Invalid(path, method, "is for semi-sync; Group Replication expels a failed primary itself: remove this field")}
	case !c.FencesByAcknowledgements():
		return field.ErrorList{field.Invalid(path, method, "needs semi-sync, because a primary that waits for no acknowledgement "+
			"cannot be stopped by its replicas: set mysql.semiSync.enabled to true and minSyncReplicas to 1 or more, or remove this field")}
	case timeout < shortest:
		return field.ErrorList{field.Invalid(spec.Child("mysql", "semiSync", "timeoutMillis"), timeout, fmt.Sprintf(
			"is too short for failoverPolicy.fencing: acknowledgements, because a replaced primary would commit again after it: "+
				"remove it or use at least %d, or set failoverPolicy.fencing to lease", shortest))}
	}
	return nil
}

func failureTimeout(c *api.Cluster) field.ErrorList {
	t := c.Spec.FailoverPolicy.FailureTimeout
	if t == nil || t.Duration >= api.MinFailureTimeout && t.Duration <= api.MaxFailureTimeout {
		return nil
	}
	return field.ErrorList{field.Invalid(spec.Child("failoverPolicy", "failureTimeout"), t.Duration.String(), fmt.Sprintf(
		"use a duration from %s to %s; to wait longer before a failover, set failoverDelay", api.MinFailureTimeout, api.MaxFailureTimeout))}
}

func ignoredFailureTimeout(c *api.Cluster) string {
	if c.Spec.FailoverPolicy.FailureTimeout == nil || c.FencesByAcknowledgements() || c.UsesGroup() {
		return ""
	}
	return "spec.failoverPolicy.failureTimeout: has no effect while a failover waits for the lease. Set failoverPolicy.fencing to acknowledgements, or remove it"
}

// autoReinit checks that each cause is known and listed once.
func autoReinit(c *api.Cluster) field.ErrorList {
	causes := []api.ReinitCause{api.ReinitDiverged, api.ReinitBinlogsPurged, api.ReinitDamaged, api.ReinitNodeDeleted}
	rules := c.Spec.FailoverPolicy.AutoReinit
	var errs field.ErrorList
	for n, rule := range rules {
		at := spec.Child("failoverPolicy", "autoReinit").Index(n)
		switch {
		case !slices.Contains(causes, rule.Cause):
			errs = append(errs, field.NotSupported(at.Child("cause"), rule.Cause, causes))
		case slices.ContainsFunc(rules[:n], func(r api.AutoReinitRule) bool { return r.Cause == rule.Cause }):
			errs = append(errs, field.Duplicate(at.Child("cause"), rule.Cause))
		}
		if rule.After != nil && rule.After.Duration < 0 {
			errs = append(errs, field.Invalid(at.Child("after"), rule.After.Duration.String(), "use a duration such as 10m, or remove it"))
		}
	}
	return errs
}
