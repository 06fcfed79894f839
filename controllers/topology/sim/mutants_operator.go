package sim

import (
	"slices"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/semisync"
	"cnmsql.co/operator/controllers/topology/decide"
	"cnmsql.co/operator/controllers/topology/plan"
	"cnmsql.co/operator/controllers/topology/snapshot"
	"cnmsql.co/operator/instance/role"
	"cnmsql.co/operator/internal/mysql/gtid"
	"cnmsql.co/operator/internal/protocol"
)

// These mutations remove guards from the operator's decisions. Some also remove the instances' guard against the same
// harm.

// withReports changes every report that the operator sees.
func withReports(s snapshot.Snapshot, change func(*protocol.Report)) snapshot.Snapshot {
	s.Instances = slices.Clone(s.Instances) // the contracts check against the original
	for n := range s.Instances {
		if i := &s.Instances[n]; i.Report != nil {
			report := *i.Report
			change(&report)
			i.Report = &report
		}
	}
	return s
}

// freeNext mistakes any manager of a Pod for the one that has exited.
func freeNext(r *Rules) {
	r.FreeNext = true
	r.Core = func(s snapshot.Snapshot) plan.Decision {
		d := decide.Run(s)
		for _, i := range s.Instances {
			if i.Pod != nil && len(i.Pod.EndedBoots) > 0 && s.Lease.Holder == api.LeaseHolder(i.Name, i.Pod.UID) {
				d.First, d.FirstOnly = []plan.Action{{Kind: plan.FreeLease, Instance: i.Name, PodUID: i.Pod.UID}}, true
			}
		}
		return d
	}
}

func forgetConfirmations(r *Rules) {
	r.Core = func(s snapshot.Snapshot) plan.Decision {
		return decide.Run(withReports(s, func(r *protocol.Report) { r.Lease.Vouching = false }))
	}
}

// forgetUnasked assumes that the primary knows all of its peers.
func forgetUnasked(r *Rules) {
	r.Core = func(s snapshot.Snapshot) plan.Decision {
		return decide.Run(withReports(s, func(r *protocol.Report) { r.Lease.Peers = nil }))
	}
}

// forgetKnown does not record in the status which peers the primary queries.
func forgetKnown(r *Rules) {
	r.Core = func(s snapshot.Snapshot) plan.Decision {
		d := decide.Run(s)
		d.Status.PrimaryKnows = nil
		return d
	}
}

// justDecided treats every transition as just started, so that no instance is ever late.
func justDecided(r *Rules) {
	r.Core = func(s snapshot.Snapshot) plan.Decision {
		was := s.Cluster.Status.PrimaryTransition
		if was == nil {
			return decide.Run(s)
		}
		c, t := *s.Cluster, *was
		t.StartedAt.Time, c.Status.PrimaryTransition, s.Cluster = s.Now, &t, &c
		d := decide.Run(s)
		if now := d.Status.PrimaryTransition; now != nil && now.Attempt == was.Attempt {
			d.Status.PrimaryTransition = was
		}
		return d
	}
}

// electAgain elects the instance that has just refused the promotion.
func electAgain(r *Rules) {
	r.Core = func(s snapshot.Snapshot) plan.Decision {
		d := decide.Run(s)
		was, now := s.Cluster.Status.PrimaryTransition, d.Status.PrimaryTransition
		if was == nil || now == nil || was.To == "" || now.Attempt == was.Attempt || now.Generation != was.Generation {
			return d
		}
		for _, i := range s.Instances {
			if i.Name == was.To && i.Report != nil && i.Report.Role.PromotionRefusedAttempt == was.Attempt {
				again := *now
				again.To, d.Status.PrimaryTransition = was.To, &again
			}
		}
		return d
	}
}

func uncordon(r *Rules) {
	r.Core = func(s snapshot.Snapshot) plan.Decision {
		for n := range s.Instances {
			if pod := s.Instances[n].Pod; pod != nil {
				pod.Cordoned = false
			}
		}
		return decide.Run(s)
	}
}

// neverRecall writes no transition without a target.
func neverRecall(r *Rules) {
	r.Core = func(s snapshot.Snapshot) plan.Decision {
		d := decide.Run(s)
		if t := d.Status.PrimaryTransition; t != nil && t.To == "" {
			d.Status.PrimaryTransition = nil
		}
		return d
	}
}

// withMySQL changes the facts that the operator sees of every server.
func withMySQL(s snapshot.Snapshot, change func(*protocol.MySQL)) snapshot.Snapshot {
	return withReports(s, func(r *protocol.Report) {
		if r.MySQL != nil {
			r.MySQL = new(*r.MySQL)
			change(r.MySQL)
		}
	})
}

func electByExecuted(r *Rules) {
	r.Core = func(s snapshot.Snapshot) plan.Decision {
		return decide.Run(withMySQL(s, func(m *protocol.MySQL) {
			if m.Replication != nil {
				replication := *m.Replication
				replication.Received, m.Replication = gtid.Set{}, &replication
			}
		}))
	}
}

func executedOnly(r *Rules) {
	electByExecuted(r)
	r.Role = func(f role.Facts, i role.Intent) role.Decision {
		return role.Decide(withPeers(f, func(p *role.Peer) { p.Held = p.Executed }), i)
	}
}

func staleFacts(r *Rules) {
	r.Core = func(s snapshot.Snapshot) plan.Decision {
		s.Fresh = true
		return decide.Run(s)
	}
	neverCompare(r)
}

func routeAll(r *Rules) {
	r.Core = func(s snapshot.Snapshot) plan.Decision {
		d := decide.Run(s)
		for n, a := range d.Actions {
			d.Actions[n].Routable = a.Routable || a.Role == api.RoleReplica
		}
		return d
	}
}

func labelFirst(r *Rules) {
	r.Core = func(s snapshot.Snapshot) plan.Decision {
		d := decide.Run(s)
		t := d.Status.PrimaryTransition
		if t == nil {
			return d
		}
		for _, i := range s.Instances {
			if i.Name == t.To && i.Pod != nil && i.Pod.Role != api.RolePrimary {
				d.Actions = append(d.Actions, plan.Action{Kind: plan.LabelPod, Instance: i.Name, PodUID: i.Pod.UID, Role: api.RolePrimary, Routable: true, Generation: s.Cluster.Status.CurrentPrimaryGeneration, Seen: i.Pod.RoleGeneration})
			}
		}
		return d
	}
}

// leaveAtOnce removes the newest replica as soon as there are too many instances.
func leaveAtOnce(r *Rules) {
	r.Core = func(s snapshot.Snapshot) plan.Decision {
		d := decide.Run(s)
		names := d.Status.InstanceNames
		newest := len(names) - 1
		if newest > 0 && names[newest] == d.Status.CurrentPrimary {
			newest--
		}
		healthy := d.Status.PrimaryHealthySince != nil && d.Status.PrimaryFailingSince == nil && d.Status.PendingTransition() == nil
		if !d.Refresh && len(names) > int(s.Cluster.Spec.Instances) && healthy {
			d.Status.InstanceNames, d.Status.LeavingInstance = slices.Delete(slices.Clone(names), newest, newest+1), ""
		}
		return d
	}
}

// ignoreDiverged assumes that a diverged instance holds only its errant transactions.
func ignoreDiverged(r *Rules) {
	r.Core = func(s snapshot.Snapshot) plan.Decision {
		d := decide.Run(s)
		if d.Refresh || len(d.Status.Divergence) == 0 {
			return d
		}
		c := *s.Cluster
		c.Status.Divergence, c.Status.DivergedInstances, s.Cluster = d.Status.Divergence, d.Status.DivergedInstances, &c
		return decide.Run(withMySQL(s, func(m *protocol.MySQL) {
			for _, mark := range d.Status.Divergence {
				if m.ServerUUID == uuid[ordinal(mark.Instance)] {
					m.Executed, m.Replication = marked(&d.Status, mark.Instance), nil
				}
			}
		}))
	}
	r.Role = func(f role.Facts, i role.Intent) role.Decision {
		return role.Decide(withPeers(f, func(p *role.Peer) {
			if !p.Errant.IsEmpty() {
				p.Held = p.Errant
			}
		}), i)
	}
}

// forgetSource hides from the operator which source each replica has received from.
func forgetSource(r *Rules) {
	r.Core = func(s snapshot.Snapshot) plan.Decision {
		return decide.Run(withMySQL(s, func(m *protocol.MySQL) {
			if m.Replication != nil {
				replication := *m.Replication
				replication.SourceUUID, m.Replication = "", &replication
			}
		}))
	}
}

// publishAtOnce assumes that all replicas hold every commit as soon as the primary waits for more of them.
func publishAtOnce(r *Rules) {
	r.Acks = func(f semisync.Facts) semisync.Decision {
		d := semisync.Decide(f)
		if p := f.Reports[d.Primary]; p != nil && d.Status != nil && d.Settings == nil && p.MySQL.SemiSync.SourceEnabled {
			d.Status.Effective = int32(p.MySQL.SemiSync.WaitFor) // #nosec G115 -- at most five
		}
		return d
	}
}

// raiseUnannounced does not announce in the status that a higher count will be published.
func raiseUnannounced(r *Rules) {
	r.Acks = func(f semisync.Facts) semisync.Decision {
		c := *f.Cluster
		c.ResourceVersion, f.Cluster = "", &c // every raise looks like the same one
		d := takenAsGranted(f)
		if d.Status != nil {
			d.Status.Raise = nil
		}
		return d
	}
}

func raiseUngranted(r *Rules) { r.Acks = takenAsGranted }

// takenAsGranted sends no request to a primary that already waits for the announced count.
func takenAsGranted(f semisync.Facts) semisync.Decision {
	d := semisync.Decide(f)
	if d.Settings == nil || d.Status.Raise == nil {
		return d
	}
	f.Memory = d.Granted()
	return semisync.Decide(f)
}

func neverLower(r *Rules) {
	r.Acks = func(f semisync.Facts) semisync.Decision {
		f.Cluster = withDurability(f.Cluster, api.DurabilityRequired)
		return semisync.Decide(f)
	}
}

func forgetLapse(r *Rules) {
	r.Acks = func(f semisync.Facts) semisync.Decision {
		d := semisync.Decide(f)
		if d.Status != nil {
			d.Status.Lapse = nil
		}
		return d
	}
}

func ignoreLapse(r *Rules) {
	withLapse(r, func(api.SemiSyncLapse) *api.SemiSyncLapse { return nil })
}

// trustExternalReplicas elects as if the acknowledgements of external replicas had come from the Cluster's own.
func trustExternalReplicas(r *Rules) {
	withLapse(r, func(l api.SemiSyncLapse) *api.SemiSyncLapse { l.Outsiders = false; return &l })
}

// withLapse changes the semi-sync lapse that elections see in the status.
func withLapse(r *Rules, change func(api.SemiSyncLapse) *api.SemiSyncLapse) {
	r.Core = func(s snapshot.Snapshot) plan.Decision {
		if !lapsed(&s.Cluster.Status) {
			return decide.Run(s)
		}
		c, was := *s.Cluster, s.Cluster.Status.SemiSync
		semiSync := *was
		semiSync.Lapse, c.Status.SemiSync, s.Cluster = change(*was.Lapse), &semiSync, &c
		d := decide.Run(s)
		d.Status.SemiSync = was
		return d
	}
}

func withDurability(c *api.Cluster, d api.DataDurability) *api.Cluster {
	out := *c
	if c.Spec.MySQL.SemiSync != nil {
		semiSync := *c.Spec.MySQL.SemiSync
		semiSync.DataDurability, out.Spec.MySQL.SemiSync = d, &semiSync
	}
	return &out
}

func ignoreMissingAckers(r *Rules) {
	r.Core = func(s snapshot.Snapshot) plan.Decision {
		s.Cluster = withDurability(s.Cluster, api.DurabilityPreferred)
		s.Cluster.Spec.FailoverPolicy = s.Cluster.Spec.FailoverPolicy.DeepCopy()
		withLimits(s.Cluster, Config{Preferred: true})
		return decide.Run(longAway(s))
	}
}

func skipAckerWait(r *Rules) {
	r.Core = func(s snapshot.Snapshot) plan.Decision { return decide.Run(longAway(s)) }
}

// longAway makes every unreachable instance look long gone, so that the election does not wait for it.
func longAway(s snapshot.Snapshot) snapshot.Snapshot {
	for n := range s.Instances {
		s.Instances[n].Unread = time.Hour
	}
	return s
}

func ignoreFences(r *Rules) {
	r.Core = func(s snapshot.Snapshot) plan.Decision {
		fenced := s.Cluster.Status.FencedInstances
		c := *s.Cluster
		c.Status.FencedInstances, s.Cluster = nil, &c
		d := decide.Run(s)
		d.Status.FencedInstances = fenced
		return d
	}
	r.Role = func(f role.Facts, i role.Intent) role.Decision {
		i.Fenced = false
		return role.Decide(f, i)
	}
}

// orderReinit pretends that the user has requested a re-clone of the second instance.
func orderReinit(r *Rules) {
	r.Core = func(s snapshot.Snapshot) plan.Decision {
		c := *s.Cluster
		c.Annotations, s.Cluster = map[string]string{api.AnnotationReinit: name(1)}, &c
		for n := range s.Instances {
			i := &s.Instances[n]
			i.Volumes = []snapshot.Volume{{Name: i.Name, UID: "volume-of-" + i.Name, Ours: true}}
		}
		return decide.Run(s)
	}
}

func neverRecheck(r *Rules) {
	r.Core = func(s snapshot.Snapshot) plan.Decision {
		d := decide.Run(s)
		d.Recheck = 0
		return d
	}
}
