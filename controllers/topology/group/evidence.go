package group

import (
	"cmp"
	"slices"
	"strings"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/health"
	"cnmsql.co/operator/controllers/topology/plan"
	"cnmsql.co/operator/controllers/topology/snapshot"
	"cnmsql.co/operator/internal/protocol"
)

// Evidence assesses the instance that the status names as the primary. Any state that the operator cannot confirm is
// Unreachable.
func Evidence(view *plan.View) health.Verdict {
	i := view.Primary()
	if why := failure(view, i); why != "" {
		return health.Verdict{State: health.Failed, Why: why}
	}
	switch {
	case i.Report == nil && !i.Asked:
		return health.Verdict{State: health.Unreachable, Why: "its manager has not been queried yet"}
	case i.Report == nil:
		return health.Verdict{State: health.Unreachable, Why: "its manager is unreachable"}
	case !i.Running():
		return health.Verdict{State: health.Unreachable, Why: "its server does not answer its manager"}
	case seenBy(i).Primary() != i.Name:
		return health.Verdict{State: health.Opening, Why: "the group is changing its primary"}
	case Agreed(view) == nil:
		return health.Verdict{State: health.Unreachable, Why: "no majority of members reports the same view"}
	case view.Fenced(i.Name):
		return health.Verdict{State: health.Fencing, Why: "it is about to leave the group"}
	case i.StorageProblem() != "":
		return health.Verdict{State: health.StorageFailed, Why: i.StorageProblem()}
	case !i.Report.MySQL.Writable():
		return health.Verdict{State: health.Opening, Why: "its server is read-only"}
	case i.Report.MySQL.Offline && shrunk(view) == "":
		return health.Verdict{State: health.Opening, Why: "its server does not admit clients"}
	}
	return health.Verdict{State: health.Healthy}
}

// failure is the evidence that the primary cannot commit; empty if there is none.
func failure(view *plan.View, i *snapshot.Instance) string {
	switch {
	case i == nil || i.Pod == nil:
		return "its Pod is gone"
	case i.Pod.Ended != "":
		return "its Pod is " + i.Pod.Ended
	case i.Report == nil && !i.Pod.Running:
		return "its Pod is not running"
	case i.Report == nil:
	case i.Report.Provision.Unseen():
		return "its manager has restarted"
	case !i.Joined():
		return "its data is gone"
	case i.Report.Server.State == protocol.ServerDown:
		return plan.WithCause("its server is down", i.Report.Server.LastExit)
	case i.Report.Server.State != protocol.ServerRunning:
		return "its server is " + string(i.Report.Server.State)
	case i.Running() && !seenBy(i).Joined():
		return "it is not in the group"
	case i.Running() && seenBy(i).Blocked:
		return "its group waits for the vote of an instance whose join broke off"
	case i.Running() && !seenBy(i).HasMajority():
		return "it cannot reach a majority of the group"
	}
	if excluded(view, i.Name) || dropped(view, i.Name) {
		return "the other members have lost it"
	}
	return ""
}

// Successor is the member that the group would elect if it lost the primary now: of those with the lowest version, the
// one with the lowest server UUID. It is empty if the others are no majority.
func Successor(view *plan.View) string {
	var left []protocol.GroupMember
	size := 0
	for n := range view.Snapshot.Instances {
		i := &view.Snapshot.Instances[n]
		if i.Name == view.Status.CurrentPrimary || !online(view, i) {
			continue
		}
		if g := seenBy(i); g.Member(i.Name) != nil {
			left, size = append(left, *g.Member(i.Name)), max(size, len(g.Members))
		}
	}
	if 2*len(left) <= size || len(left) == 0 {
		return ""
	}
	return slices.MinFunc(left, func(a, b protocol.GroupMember) int {
		return cmp.Or(compareVersions(a, b), strings.Compare(a.ServerUUID, b.ServerUUID))
	}).Instance
}

// notOnline describes an instance that is running or Ready, but not an ONLINE member with a majority; empty for any other.
func notOnline(view *plan.View, name string) string {
	i := view.Instance(name)
	if !i.Running() && i.Ready() && dropped(view, name) {
		// The Pod of a lost node stays Ready for a while.
		return "has dropped out of the group"
	}
	if !i.Running() || !i.Joined() || online(view, i) {
		return ""
	}
	switch g, m := seenBy(i), membership(i); {
	case excluded(view, name):
		return "was excluded by group recover, and rejoins once its transactions are checked"
	case g.Joined() && (!g.HasMajority() || dropped(view, name)):
		return "cannot reach a majority of the group"
	case g != nil && g.State == api.MemberRecovering:
		return plan.WithCause("is RECOVERING the transactions that it missed", g.RecoveryError)
	case m.JoinProblem != "":
		return plan.WithCause("cannot join the group", m.JoinError)
	}
	return plan.WithCause("is not in the group", i.Report.Role.Doing)
}
