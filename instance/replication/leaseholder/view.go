package leaseholder

import (
	"slices"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/control/kube"
	"cnmsql.co/operator/instance/role/lease"
)

// ViewOf extracts what a Cluster with its defaults says about the lease holder. c is nil before the first read.
func ViewOf(c *api.Cluster, instance string) lease.View {
	if c == nil {
		return lease.View{}
	}
	s := &c.Status
	v := lease.View{
		Known: true, Generation: s.CurrentPrimaryGeneration, Primary: s.CurrentPrimary, Instances: kube.OtherInstances(c, instance), Fenced: s.FencedInstances,
	}
	v.Kept = len(v.Instances) == 0 && !c.LeaseEnabled()
	v.Skipped, v.PeersID = lease.SkippedBy(s, instance), s.PrimaryKnowsID
	v.Only, v.Terms = lease.OnlyInstance(s, instance), lease.TermsOf(c, instance)
	if slices.Contains(s.InstanceNames, instance) {
		v.Instances = append(v.Instances, instance)
	}
	if t := s.PrimaryTransition; t != nil {
		v.Target, v.TargetGeneration = t.To, t.Generation
	}
	return v
}
