package core

import (
	"fmt"
	"slices"
	"strings"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
)

// AckWarning warns that commits will block while these instances are out of service, and gives the remedy. It is empty
// when enough replicas keep acknowledging, or when these instances acknowledge nothing anyway. The Cluster need not
// have its defaults.
func AckWarning(c *api.Cluster, removed ...string) string {
	if !c.SemiSyncEnabled() || !c.Status.AcksBegan() {
		return ""
	}
	// The status lags behind requests that were just made.
	requested := slices.Concat(api.ParseFencing(c.Annotations[api.AnnotationFencing]), api.ParseReinit(c.Annotations[api.AnnotationReinit]))
	ackers := without(c.Status.SemiSync.Ackers, without(requested, removed))
	left := len(without(ackers, removed))
	if slices.Contains(removed, c.Status.CurrentPrimary) {
		left = max(left-1, 0) // one of them is promoted
	}
	need := minAckers(c)
	if left >= need || left == len(ackers) {
		return ""
	}
	names, limit := strings.Join(removed, ", "), ""
	if timeout := c.Spec.MySQL.SemiSync.TimeoutMillis; timeout > 0 && timeout < api.DefaultSemiSyncTimeout {
		limit = fmt.Sprintf(" for up to %s, and then continue unacknowledged,", time.Duration(timeout)*time.Millisecond)
	}
	return fmt.Sprintf("commits will block%s while %s is out of service: they need %s, and only %d can be given. To keep writing, first %s",
		limit, names, api.Acknowledgements(need), left, ackRemedy(c))
}

// minAckers is the number of acknowledging replicas below which commits block.
func minAckers(c *api.Cluster) int {
	switch {
	case !c.SemiSyncEnabled():
		return 0
	case c.Spec.MySQL.SemiSync.DataDurability == api.DurabilityRequired:
		return max(int(c.Spec.MinSyncReplicas), 1)
	}
	return 1
}

// ackRemedy lists the changes that let commits continue with one replica less. Admission accepts each of them.
func ackRemedy(c *api.Cluster) string {
	const scale = "add a replica (raise spec.instances) or "
	if minAckers(c) > 1 {
		return scale + "lower spec.minSyncReplicas"
	}
	return scale + "set spec.mysql.semiSync.enabled to false"
}

// ackNote is the AckWarning for an instance, to append to a message.
func (p *pass) ackNote(name string) string {
	if warning := AckWarning(p.c, name); warning != "" {
		return "; " + warning
	}
	return ""
}

func without(names, removed []string) []string {
	return slices.DeleteFunc(slices.Clone(names), func(name string) bool { return slices.Contains(removed, name) })
}
