package lifecycle

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/api/meta"

	"cnmsql.co/operator/api/schedule"
	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/plan"
	"cnmsql.co/operator/controllers/topology/snapshot"
)

// A move to other volumes replaces one instance at a time, the primary last. A step adds a successor, lets scaleDown
// remove one of the two, and deletes the PVCs of that one once the other has caught up.

// maxGroupMembers is the limit of Group Replication.
const maxGroupMembers = 9

// RecordStorage updates which PVCs are to be replaced. It runs before the primary rules, so that a revert stops a
// switchover.
func RecordStorage(p *plan.Plan) {
	if s := p.Snapshot.Storage; s != nil {
		p.Status.Storage = &api.StorageStatus{Data: s.Data, Binlog: s.Binlog, Step: storageStep(p)}
	}
	keepRetiredAfterLoss(p)
}

// keepRetiredAfterLoss gives up the deletion of a removed instance's PVCs if the stored transition may lose commits. No
// election reads that instance, so its volumes may have the only copy of them.
func keepRetiredAfterLoss(p *plan.Plan) {
	s, t := storageStep(p), p.Cluster.Status.PrimaryTransition
	if s == nil || len(s.ClaimUIDs) == 0 || p.IsMember(s.Retiring) || t == nil || t.To == "" {
		return
	}
	electedByGroup := p.Judge.Traits().Quorum && t.Kind == api.TransitionFailover
	if t.Lossless || t.Kind == api.TransitionSwitchover || electedByGroup {
		return
	}
	s.ClaimUIDs = nil
	p.Warn(api.EventInstanceReplaced, "the PVCs of %[2]s are kept, because they may have commits that the new primary %[3]s lacks; "+
		"delete them with kubectl cnmsql destroy %[1]s %[2]s", p.Cluster.Name, s.Retiring, t.To)
}

func storageStep(p *plan.Plan) *api.StorageStep {
	if p.Status.Storage == nil {
		return nil
	}
	return p.Status.Storage.Step
}

// Wanted is spec.instances, and one more while an instance and its successor are both members.
func Wanted(p *plan.Plan) int {
	if s := storageStep(p); s != nil && p.IsMember(s.Instance) && p.IsMember(s.Successor) {
		return int(p.Cluster.Spec.Instances) + 1
	}
	return int(p.Cluster.Spec.Instances)
}

// IsSuccessor reports whether a replica was added for an instance that is still a member, so that nothing lacks it yet.
func IsSuccessor(p *plan.Plan, name string) bool {
	s := storageStep(p)
	return s != nil && s.Successor == name && p.IsMember(s.Instance) && name != p.Status.CurrentPrimary
}

// predecessor returns the member that goes once this instance has its new volumes, or "". An instance that keeps its name
// replaces its stand-in.
func predecessor(p *plan.Plan, name string) string {
	s := storageStep(p)
	if s == nil {
		return ""
	}
	stays, goes := s.Successor, s.Instance
	if namedInSpec(p, s.Instance) {
		stays, goes = goes, stays
	}
	if name != stays || !p.IsMember(goes) {
		return ""
	}
	return goes
}

// retiring is the member that scaleDown must remove for a move; empty for none.
func retiring(p *plan.Plan) string {
	if s := storageStep(p); s != nil && p.IsMember(s.Retiring) && s.Retiring != p.Status.CurrentPrimary {
		return s.Retiring
	}
	return ""
}

// HasOldVolume reports whether a move is to replace one of an instance's PVCs.
func HasOldVolume(p *plan.Plan, name string) bool {
	s := p.Status.Storage
	if s == nil {
		return false
	}
	old := slices.Concat(s.Data.OtherClass, s.Data.Larger, s.Binlog.OtherClass, s.Binlog.Larger)
	return slices.ContainsFunc(p.InstanceOrEmpty(name).Volumes, func(v snapshot.Volume) bool { return slices.Contains(old, v.UID) })
}

// movesLeft lists the instances with old volumes, the primary last.
func movesLeft(p *plan.Plan) []string {
	primary := p.Status.CurrentPrimary
	left := p.Names(func(i *snapshot.Instance) bool {
		return i.Name != primary && p.IsMember(i.Name) && HasOldVolume(p, i.Name)
	})
	if HasOldVolume(p, primary) {
		left = append(left, primary)
	}
	return left
}

func moveStorage(p *plan.Plan) {
	if p.Snapshot.Storage == nil {
		return
	}
	if s := storageStep(p); s != nil {
		p.Move = continueStep(p, s)
	}
	left := movesLeft(p)
	if why := p.Snapshot.Storage.Refused; why != "" {
		p.Move = blocked("%s", why)
	} else if storageStep(p) == nil && len(left) > 0 {
		p.Move = startStep(p, left[0])
	}
	if p.Move.Reason == "" {
		return
	}
	what := "moving to new volumes"
	if len(left) > 0 {
		what += " (still to move: " + strings.Join(left, ", ") + ")"
	} else if storageStep(p) == nil {
		what = "the volumes are not replaced"
	}
	p.Move.Message = what + ": " + p.Move.Message
	p.AddWait(p.Move.Message)
	p.Recheck(plan.PollInterval)
}

func moving(format string, args ...any) plan.Move {
	return plan.Move{Reason: api.ReasonRollingOut, Message: fmt.Sprintf(format, args...)}
}

func blocked(format string, args ...any) plan.Move {
	return plan.Move{Reason: api.ReasonRolloutBlocked, Message: fmt.Sprintf(format, args...)}
}

// startStep adds the successor of an instance, once the Cluster is whole.
func startStep(p *plan.Plan, name string) plan.Move {
	switch why := cmp.Or(sourceProblem(p), notCaughtUp(p, p.Status.InstanceNames...)); {
	case why != "":
		return moving("%s", why)
	case p.Status.Rollout.Open():
		return moving("the rollout comes first")
	case len(p.Status.InstanceNames) != Wanted(p):
		return moving("scaling comes first")
	case !p.Judge.Traits().Quorum && !p.Cluster.LeaseEnabled():
		return blocked("a second instance is needed meanwhile: set spec.enablePrimaryLease to true")
	case p.Judge.Traits().Quorum && Wanted(p) >= maxGroupMembers:
		return blocked("a group cannot have a tenth member meanwhile: lower spec.instances")
	case p.Judge.ScaleUpBlocker() != "":
		return moving("continues once %s", p.Judge.ScaleUpBlocker())
	}
	if why := cmp.Or(p.Snapshot.Storage.TooSmall, OtherSeries(p, ""), cannotRecreate(p, name), foreignClaim(p, name)); why != "" {
		return blocked("%s", why)
	}
	if m := awaitWindow(p); m.Reason != "" {
		return m
	}
	addInstance(p)
	successor := p.Cluster.InstanceName(p.Status.LatestGeneratedNode)
	p.Status.Storage.Step = &api.StorageStep{Instance: name, Successor: successor}
	p.Event(api.EventInstanceReplaced, "adding %s to move %s to new volumes", successor, name)
	return moving("%s", notCaughtUp(p, successor))
}

func awaitWindow(p *plan.Plan) plan.Move {
	if m := schedule.MaintenanceAt(p.Cluster.Spec.MaintenanceWindows, p.Snapshot.Now); !m.Open {
		return plan.Move{Reason: api.ReasonWaitingForWindow, Message: "waiting for " + m.Awaited()}
	}
	return plan.Move{}
}

// notCaughtUp names the first of these replicas that does not serve reads, acknowledge commits, and have applied what
// the status records of the primary.
func notCaughtUp(p *plan.Plan, names ...string) string {
	recorded := p.Stored().LastRecorded(p.Status.CurrentPrimary)
	for _, name := range names {
		i, r := p.Instance(name), p.Standing(name).Replica()
		serves := r.Following && r.Acknowledging && i.Ready() && i.StorageProblem() == "" && !slices.Contains(p.Suspects, name)
		if name != p.Status.CurrentPrimary && (!serves || !i.Report.MySQL.Executed.Contains(recorded)) {
			return name + " has not caught up with the primary yet"
		}
	}
	return ""
}

// reportMove sets the condition UpToDate during a move, and reports whether it did.
func reportMove(p *plan.Plan) bool {
	m, old := p.Move, meta.FindStatusCondition(p.Cluster.Status.Conditions, api.ConditionUpToDate)
	if p.Hibernated() && (len(movesLeft(p)) > 0 || p.Snapshot.Storage != nil && p.Snapshot.Storage.Refused != "") {
		m = moving("the move to new volumes waits until the Cluster wakes up")
	}
	if m.Reason == "" {
		return false
	}
	if m.Reason == api.ReasonRolloutBlocked && (old == nil || old.Reason != m.Reason || old.ObservedGeneration != p.Cluster.Generation) {
		p.Warn(m.Reason, "%s", m.Message)
	}
	p.SetCondition(api.ConditionUpToDate, false, m.Reason, m.Message)
	return true
}

// unmovedClaims describes PVCs whose class differs without an edit, as after an adoption.
func unmovedClaims(p *plan.Plan) string {
	var all []string
	for _, name := range p.Status.InstanceNames {
		for _, v := range p.InstanceOrEmpty(name).Volumes {
			if v.OtherClass != "" {
				all = append(all, "PVC "+v.Name+" "+v.OtherClass)
			}
		}
	}
	if len(all) == 0 {
		return ""
	}
	return strings.Join(all, ", ") + "; only an edit starts a move: set that field to the PVC's class, and back once status.storage shows it"
}
