package health

import (
	"fmt"
	"slices"
	"strings"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/durability"
	"cnmsql.co/operator/controllers/topology/plan"
	"cnmsql.co/operator/controllers/topology/snapshot"
)

// AckWarning warns that commits will block while these instances are out of service, and gives the remedy. It is empty
// when enough replicas keep acknowledging, or when these instances acknowledge nothing anyway. The Cluster need not
// have its defaults.
func AckWarning(c *api.Cluster, removed ...string) string {
	c = c.Resolved()
	if !c.SemiSyncEnabled() || !c.Status.AcksBegan() || c.Status.FollowsSource() {
		return ""
	}
	// The status lags behind requests that were just made.
	requested := slices.Concat(api.ParseFencing(c.Annotations[api.AnnotationFencing]), api.ParseReinit(c.Annotations[api.AnnotationReinit]))
	ackers := without(c.Status.SemiSync.Ackers, without(requested, removed))
	left := len(without(ackers, removed))
	if slices.Contains(removed, c.Status.CurrentPrimary) {
		left = max(left-1, 0) // one of them is promoted
	}
	need := durability.MinAckers(c)
	if left >= need || left == len(ackers) {
		return ""
	}
	names, limit := strings.Join(removed, ", "), ""
	if timeout := c.Spec.MySQL.SemiSync.TimeoutMillis; timeout > 0 && timeout < api.DefaultSemiSyncTimeout {
		limit = fmt.Sprintf(" for up to %s, and then continue unacknowledged,", time.Duration(timeout)*time.Millisecond)
	}
	return fmt.Sprintf("commits will block%s while %s is out of service: they need %s, and only %d would be available. To keep writing, first %s",
		limit, names, api.Acknowledgements(need), left, AckRemedy(c))
}

// AckRemedy lists the changes that let commits continue with one replica less. Admission accepts each of them.
func AckRemedy(c *api.Cluster) string {
	const scale = "add a replica (raise spec.instances) or "
	if durability.MinAckers(c) > 1 {
		return scale + "lower spec.minSyncReplicas"
	}
	if c.Spec.Profile != "" {
		return scale + "set spec.mysql.semiSync.timeoutMillis to 60000, so that commits continue unacknowledged after a minute"
	}
	return scale + "remove enabled and dataDurability from spec.mysql.semiSync, so that the primary goes on alone"
}

// AckNote is the AckWarning for an instance, to append to a message.
func AckNote(view *plan.View, name string) string {
	if warning := AckWarning(view.Cluster, name); warning != "" {
		return "; " + warning
	}
	return ""
}

func without(names, removed []string) []string {
	return slices.DeleteFunc(slices.Clone(names), func(name string) bool { return slices.Contains(removed, name) })
}

// CannotAcknowledge reports whether a server lacks the semi-sync plugin that the spec needs. A restart loads it.
func CannotAcknowledge(view *plan.View, i *snapshot.Instance) bool {
	return view.Cluster.SemiSyncEnabled() && i.Running() && i.Report.MySQL.SemiSync.ReplicaMissing && !view.Cluster.Spec.NeverPromotes(i.Name)
}
