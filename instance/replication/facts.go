package replication

import (
	"slices"

	"k8s.io/utils/ptr"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/control/kube"
	"cnmsql.co/operator/instance/replication/relaylog"
	"cnmsql.co/operator/instance/role"
	"cnmsql.co/operator/internal/mysql/gtid"
	"cnmsql.co/operator/internal/protocol"
)

// intentOf extracts what a Cluster with its defaults means for an instance. c is nil before the first read.
func intentOf(c *api.Cluster, instance string) role.Intent {
	if c == nil {
		return role.Intent{}
	}
	s := &c.Status
	i := role.Intent{
		Known:          true,
		Timeline:       protocol.TimelineOf(s),
		CurrentPrimary: s.CurrentPrimary,
		Generation:     s.CurrentPrimaryGeneration,
		Diverged:       slices.Contains(s.DivergedInstances, instance),
		Leaving:        s.Leaves(instance),
		Awaited:        s.TargetPrimary == instance && s.CatchUp.Awaits(api.CauseAsked, instance) || s.CatchUp.Awaits(api.CauseStopping, instance),
		Fenced:         slices.Contains(s.FencedInstances, instance),
		FenceAsked:     slices.Contains(api.ParseFencing(c.Annotations[api.AnnotationFencing]), instance),
		AckCount:       c.AckCount(),
		Alone:          c.PrimaryIsAlone(),
		Ackers:         role.AckersOf(c, instance),
		RolledBack:     role.RolledBack(s),
		NonAcker:       s.NonAcker(instance).Generation,
		Unrecorded:     role.Unrecorded(s, instance),
		Replica:        role.ReplicaIntentOf(c),
		RelayLogChosen: !relaylog.PolicyOf(c).EveryEvent,
	}
	i.Rewound = slices.ContainsFunc(s.Rewinds, func(r api.RewindStatus) bool { return r.Instance == instance })
	if s := c.Spec.MySQL.SemiSync; s != nil {
		i.AckTimeoutMillis = min(s.TimeoutMillis, api.LongestSemiSyncTimeout)
		i.AcksBeginWith = c.AcksBeginWith()
	}
	if t := s.PrimaryTransition; t != nil {
		i.Transition = &role.Transition{
			Attempt: t.Attempt, Kind: role.Kind(t.Kind), From: t.From, To: t.To, Generation: t.Generation, Unserved: t.Unserved(),
			Elected: t.ElectedGTIDSet, Revocation: ptr.Deref(t.Revocation, api.Revocation{}),
		}
	}
	pending := s.PendingTransition()
	i.PrimaryFailing = failoverWaits(c) || pending != nil && pending.Cause == api.CauseUnreachable
	if c.FencesByAcknowledgements() {
		i.SpecGeneration = c.Generation
	}
	// A MariaDB primary has an empty position until the first write.
	if text := s.PromotionGTIDExecuted; text != "" || len(i.Timeline.Entries()) > 0 {
		if set, err := i.Timeline.Parse(text); err == nil {
			i.PromotionExecuted = &set
		} else {
			i.PromotionUnreadable = true
		}
	}
	return i
}

// peersToQuery returns the peers to query. A replica compares itself only with the primary.
func peersToQuery(c *api.Cluster, i role.Intent, instance string) []string {
	if t := i.Transition; i.CurrentPrimary == "" || i.CurrentPrimary == instance || (t != nil && t.To == instance) {
		return i.WithoutRevoked(slices.DeleteFunc(kube.OtherInstances(c, instance), c.Status.Dispensable))
	}
	return []string{i.CurrentPrimary}
}

// peersOf converts peer reports. If a peer's divergence record cannot be parsed, all its transactions count.
func peersOf(reports []protocol.Report, marks []api.Divergence, timeline gtid.Timeline) []role.Peer {
	errant := map[string]gtid.Set{}
	for _, m := range marks {
		if set, err := timeline.Parse(m.GTIDSet); err == nil {
			errant[m.Instance] = set
		}
	}
	var out []role.Peer
	for _, r := range reports {
		r.MySQL = r.MySQL.Resolved(timeline)
		if p, ok := role.PeerOf(&r, errant[r.Instance]); ok {
			out = append(out, p)
		}
	}
	return out
}
