package lifecycle

import (
	"cmp"
	"slices"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/plan"
	"cnmsql.co/operator/controllers/topology/snapshot"
	"cnmsql.co/operator/internal/mysql/flavor"
)

// continueStep decides again in every pass which of the two instances goes, until that one has stopped replicating.
func continueStep(p *plan.Plan, s *api.StorageStep) plan.Move {
	if !p.IsMember(s.Instance) || !p.IsMember(s.Successor) {
		return finishStep(p, s)
	}
	if name := retiring(p); name != "" && name == p.Status.LeavingInstance && !p.Diverged(name) {
		return moving("%s is being removed", name)
	}
	s.Retiring, s.ClaimUIDs = "", nil
	goes := outgoing(p, s)
	switch m := retirementWait(p, goes); {
	case m.Reason != "":
		return m
	case goes == p.Status.CurrentPrimary:
		return moving("%s", cmp.Or(p.Standing(goes).Handover(), "a switchover is next"))
	case goes == s.Instance && namedInSpec(p, goes):
		// The successor only stands in, and goes once this instance is back.
		return recloneForMove(p, goes)
	}
	s.Retiring = goes
	for _, v := range p.InstanceOrEmpty(goes).Volumes {
		if v.Ours {
			s.ClaimUIDs = append(s.ClaimUIDs, v.UID)
		}
	}
	return moving("%s is being removed", goes)
}

// outgoing returns the instance that gives up its volumes. After a revert or a scale-down, that is the successor.
func outgoing(p *plan.Plan, s *api.StorageStep) string {
	old, unwanted := HasOldVolume(p, s.Instance), HasOldVolume(p, s.Successor)
	sparesSwitchover := old == unwanted && s.Successor == p.Status.CurrentPrimary && (old || !namedInSpec(p, s.Instance))
	surplus := len(p.Status.InstanceNames) > Wanted(p) && s.Successor != p.Status.CurrentPrimary
	if old && !unwanted && !surplus || sparesSwitchover {
		return s.Instance
	}
	return s.Successor
}

// namedInSpec reports whether an instance must keep its name.
func namedInSpec(p *plan.Plan, name string) bool {
	f := p.Cluster.Spec.FailoverPolicy
	return f != nil && (slices.Contains(f.PreferredPrimary, name) || slices.Contains(f.NeverPromote, name))
}

func neverHadData(p *plan.Plan, name string) bool {
	_, seen := p.Status.GTIDExecutedByInstance[name]
	return !seen
}

// retirementWait is what keeps an instance in service; zero for nothing.
func retirementWait(p *plan.Plan, goes string) plan.Move {
	if why := cmp.Or(p.Snapshot.Storage.Refused, sourceProblem(p)); why != "" {
		return moving("%s", why)
	}
	if neverHadData(p, goes) && goes == storageStep(p).Successor {
		return plan.Move{}
	}
	if p.PrimaryUnlabeled() {
		return moving("a primary change is in progress")
	}
	primary := goes == p.Status.CurrentPrimary
	pending := awaitsNode(p)
	others := slices.DeleteFunc(slices.Clone(p.Status.InstanceNames), func(name string) bool { return name == goes || name == pending })
	switch why := notCaughtUp(p, others...); {
	case why != "":
		return moving("%s", why)
	case p.Discarding(goes):
		return moving("%s is being re-cloned", goes)
	case !primary && !p.Judge.WithinPrimary(goes) && notCaughtUp(p, goes) != "":
		return moving("%[2]s is kept until it replicates, because it may have transactions that the primary lacks; "+
			"kubectl cnmsql reinit %[1]s %[2]s discards them", p.Cluster.Name, goes)
	case pending != "" && p.Snapshot.Storage.NodeExpected:
		return moving("no node fits %s; waiting up to 5 minutes for an autoscaler", pending)
	case pending != "" && !mayYieldNode(p, goes, others):
		return blocked("no node fits %[2]s, and %[3]s cannot give up its own: add a node, or re-clone each replica in place "+
			"with kubectl cnmsql reinit %[1]s INSTANCE", p.Cluster.Name, pending, goes)
	case slices.ContainsFunc(others, func(name string) bool { return archiveNeeds(p, p.Instance(goes), p.Instance(name)) }):
		return moving("%s has binary logs that are not archived yet", goes)
	}
	if m := awaitStoreCheck(p, others); m.Reason != "" && goes != storageStep(p).Successor {
		return m
	}
	if primary {
		return switchoverWait(p)
	}
	return awaitWindow(p)
}

// awaitStoreCheck waits until those of these instances that have moved can use the backup store. A successor has a new
// ServiceAccount, which a cloud's IAM may not know. If no instance can use the store, the move takes nothing away.
// The successor counts as moved even if the spec was reverted meanwhile.
func awaitStoreCheck(p *plan.Plan, names []string) plan.Move {
	passed := func(i *snapshot.Instance) bool {
		return i.Report != nil && i.Report.StoreAccess != nil && i.Report.StoreAccess.Failure == nil
	}
	if len(p.Names(passed)) == 0 {
		return plan.Move{}
	}
	for _, name := range names {
		switch i := p.InstanceOrEmpty(name); {
		case HasOldVolume(p, name) && name != storageStep(p).Successor || passed(i) || i.Report == nil:
		case i.Report.StoreAccess == nil:
			return moving("%s has not checked the backup store yet", name)
		default:
			return blocked("%s cannot use the backup store: see the condition %s, and check the access of its ServiceAccount %s",
				name, api.ConditionStoreAccessible, api.InstanceServiceAccountName(name))
		}
	}
	return plan.Move{}
}

func switchoverWait(p *plan.Plan) plan.Move {
	switch {
	case p.Cluster.UpdateStrategy() == api.UpdateSupervised:
		return plan.Move{Reason: api.ReasonWaitingForUser, Message: "switch over with kubectl cnmsql promote " + p.Cluster.Name + " INSTANCE"}
	case p.Snapshot.Storage.Settling:
		return moving("a switchover is next")
	}
	return awaitWindow(p)
}

// awaitsNode returns the instance that can be scheduled only once another has gone, or "". That is usually the
// successor, but it can take the node of any instance whose Pod is recreated. A successor that ran has had its own node.
func awaitsNode(p *plan.Plan) string {
	for _, name := range p.Snapshot.Storage.Crowded {
		if name != storageStep(p).Successor || neverHadData(p, name) {
			return name
		}
	}
	return ""
}

// mayYieldNode reports whether an instance may be removed while another waits for its node. others are the instances
// that keep running. They must include a primary and a replica, and as many ackers as scaleDown demands. A primary only
// switches over, and is judged again as a replica.
func mayYieldNode(p *plan.Plan, name string, others []string) bool {
	if name == p.Status.CurrentPrimary {
		return len(others) >= 2
	}
	ackers := slices.DeleteFunc(slices.Clone(others), func(other string) bool {
		return other == p.Status.CurrentPrimary || p.Cluster.Spec.NeverPromotes(other)
	})
	return len(ackers) >= max(p.Status.Acknowledgements(), 1) && !namedInSpec(p, name) && indispensable(p, name) == ""
}

// archiveNeeds reports whether an instance has unarchived binary logs that another lacks, as a clone does.
func archiveNeeds(p *plan.Plan, i, other *snapshot.Instance) bool {
	a := p.Status.ContinuousArchiving
	if a == nil || !a.Enabled || a.LastArchivedGTID == "" || !i.Running() || !other.Running() {
		return false
	}
	covered := p.ParseOrEmpty(a.LastArchivedGTID)
	return !covered.Union(i.Report.MySQL.Purged).Contains(other.Report.MySQL.Purged.WithoutSource(flavor.HeartbeatSource))
}

// MovesPrimary reports whether a move only waits for the primary to switch over.
func MovesPrimary(p *plan.Plan) bool {
	s := storageStep(p)
	if s == nil || p.Snapshot.Storage == nil || !p.IsMember(s.Instance) || !p.IsMember(s.Successor) {
		return false
	}
	goes := outgoing(p, s)
	return goes == p.Status.CurrentPrimary && retirementWait(p, goes).Reason == ""
}

// HasMovedReplica reports whether a replica on new volumes could take over, which spares a second switchover.
func HasMovedReplica(p *plan.Plan) bool {
	return slices.ContainsFunc(p.Status.InstanceNames, func(name string) bool {
		return !HasOldVolume(p, name) && p.Standing(name).Replica().Following && !p.Cluster.Spec.NeverPromotes(name)
	})
}

func recloneForMove(p *plan.Plan, name string) plan.Move {
	for _, r := range ReinitRules {
		if why := r.keeps(p, name); why != "" {
			return moving("%s is not re-cloned yet: %s", name, why)
		}
	}
	startDiscard(p, name, "", "onto new volumes")
	return moving("%s is being re-cloned", name)
}

// finishStep deletes the PVCs of the retired instance. Those of one that the user's scale-down removed are kept.
func finishStep(p *plan.Plan, s *api.StorageStep) plan.Move {
	stays, gone := s.Successor, p.InstanceOrEmpty(s.Retiring)
	if s.Retiring == s.Successor {
		if stays = s.Instance; !p.IsMember(stays) {
			stays = p.Status.CurrentPrimary
		}
	}
	volumes := slices.DeleteFunc(slices.Clone(gone.Volumes), func(v snapshot.Volume) bool { return v.Terminating || !slices.Contains(s.ClaimUIDs, v.UID) })
	// An instance that gave up its node has left before its successor could check the store.
	unchecked := awaitStoreCheck(p, []string{stays})
	switch why := cmp.Or(sourceProblem(p), notCaughtUp(p, stays)); {
	case len(volumes) == 0 || !p.IsMember(stays) || p.IsMember(gone.Name):
		p.Status.Storage.Step = nil
		return plan.Move{}
	case neverHadData(p, stays) && HasOldVolume(p, stays) && !p.Discarding(stays) && p.Snapshot.Storage.Refused == "":
		// The spec was corrected, and this clone might never finish.
		return recloneForMove(p, stays)
	case why != "":
		return moving("the volumes of %s are kept: %s", gone.Name, why)
	case unchecked.Reason != "" && stays == s.Successor:
		return unchecked
	case gone.Pod == nil && !p.Disrupted:
		for _, v := range volumes {
			p.Act(plan.Action{Kind: plan.DeleteVolume, Instance: gone.Name, Volume: v.Name, VolumeUID: v.UID, Why: stays + " has replaced it",
				Done: plan.OnDone(api.EventInstanceReplaced, "deleted PVC %s: %s has caught up", v.Name, stays)})
		}
	}
	return moving("%s is being removed", gone.Name)
}
