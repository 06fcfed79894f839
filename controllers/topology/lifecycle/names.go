package lifecycle

import (
	"fmt"
	"slices"
	"strings"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/objects"
	"cnmsql.co/operator/controllers/topology/plan"
)

// reportRemovedNames reports the spec's references to removed instances, with an event at each step of a scaling. The
// scale subresource calls no webhook that could warn.
func reportRemovedNames(p *plan.Plan) {
	policy := p.Cluster.Spec.FailoverPolicy
	if policy == nil || len(policy.NeverPromote)+len(policy.PreferredPrimary) == 0 {
		return
	}
	c := *p.Cluster
	c.Status = *p.Status
	text := plan.Join(removedNames(&c, "preferredPrimary", policy.PreferredPrimary), removedNames(&c, "neverPromote", policy.NeverPromote))
	if text == "" {
		return
	}
	for _, s := range c.AdditionalServices() {
		if s.SelectorType == api.ServiceNeverPromote && !slices.ContainsFunc(policy.NeverPromote, p.IsMember) {
			text += "; the Service " + c.ServiceName(s.Name) + " routes to no instance"
		}
	}
	text += "; names are not reused, so list one of status.instanceNames instead, or remove the entry"
	p.AddWait(text)
	if !slices.Equal(p.Status.InstanceNames, p.Cluster.Status.InstanceNames) {
		p.Warn(api.ReasonUnknownInstance, "%s", text)
	}
}

func removedNames(c *api.Cluster, field string, listed []string) string {
	removed := slices.DeleteFunc(slices.Clone(listed), func(name string) bool { return !objects.Removed(c, name) })
	if len(removed) == 0 {
		return ""
	}
	return fmt.Sprintf("spec.failoverPolicy.%s lists %s, which a scale-down has removed", field, strings.Join(removed, ", "))
}
