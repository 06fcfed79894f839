package group

import (
	"fmt"
	"slices"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/health"
	"cnmsql.co/operator/controllers/topology/plan"
	"cnmsql.co/operator/controllers/topology/quorum"
	"cnmsql.co/operator/controllers/topology/record"
	"cnmsql.co/operator/controllers/topology/switchover"
	"cnmsql.co/operator/internal/protocol"
)

// Judge records the state of the group and its members in the status, and returns the judgment of them.
func Judge(p *plan.Plan) plan.Judge {
	failing := p.Status.PrimaryFailingSince
	quorum.Observe(p)
	recordBroken(p)
	record.Instances(p)
	trackPrimary(p, failing)
	return judge{p}
}

type judge struct{ p *plan.Plan }

func (j judge) Standing(instance string) plan.Standing { return standing{j.p, instance} }

func (j judge) Primary() plan.PrimaryStanding {
	name, v := j.p.Status.CurrentPrimary, Evidence(j.p.View)
	s := plan.PrimaryStanding{Failed: v.State == health.Failed, Unreachable: v.State == health.Unreachable, Resigns: lastOfItsVersion(j.p.View)}
	s.Origin = j.p.Status.GroupReplication.GroupName
	if v.State != health.Healthy {
		s.Problem = plan.WithCause(fmt.Sprintf("the primary %s is unhealthy (%s)", name, v.State), v.Why)
	}
	return s
}

func (j judge) ScaleUpBlocker() string {
	if g := Agreed(j.p.View); g == nil || unsettled(g) != "" {
		return "all members of the group are ONLINE"
	}
	return ""
}

// BlockedWrites reports a view that is too small. A primary without a majority of its view counts as failed.
func (j judge) BlockedWrites() (reason, text string) {
	return api.ReasonMemberNotOnline, shrunk(j.p.View)
}

func (j judge) DisruptionBlocker(instance string) string {
	return disruptionBlocker(j.p.View, instance, len(j.p.Status.InstanceNames))
}

func (j judge) Traits() plan.Traits {
	return plan.Traits{
		Quorum:  true,
		Leaving: "is being removed, once it has left the group",
		Asleep:  "the members leave the group",
		Awake:   "the group restarts once they are up",
		Waking:  "the group restarts once all instances are up",
	}
}

// standing is one instance, which may have neither a Pod nor a volume.
type standing struct {
	p    *plan.Plan
	name string
}

func (s standing) Replica() plan.Replica {
	view := s.p.View
	follows := s.name != view.Status.CurrentPrimary && online(view, view.Instance(s.name)) && departure(view, s.name) == ""
	return plan.Replica{
		Receiving: follows, Following: follows, Acknowledging: true,
		Outside:   outside(view, s.name),
		Counted:   Agreed(view).Member(s.name) != nil,
		NotOnline: notOnline(view, s.name),

		NeedsPurged: membership(view.Instance(s.name)).JoinProblem == protocol.JoinPurged,
		Excluded:    excluded(view, s.name),
	}
}

func (s standing) Removal(stay []string, leaving bool) plan.Removal {
	return removal(s.p, s.name, len(stay)+1, leaving)
}

func (s standing) Route() (role string, routable bool) { return route(s.p, s.p.Instance(s.name)) }
func (s standing) Problem() string                     { return brokenProblem(s.p.View, s.name) }

func (s standing) Handover() string {
	if why := switchover.WarmUpWait(s.p, switchoverBlocker); why != "" {
		return why
	}
	_, why := plannedTarget(s.p, switchover.MayTakeOver(s.p))
	return why
}

// UpToDate holds for every ONLINE member, since no commit depends on a single one.
func (s standing) UpToDate() bool { return true }

// Indispensable never refuses a re-clone: DisruptionBlocker makes it wait instead.
func (s standing) Indispensable() string { return "" }

func (s standing) OutageWarning() string {
	if slices.Equal(s.p.Status.InstanceNames, []string{s.name}) {
		return "; it is the only instance, so writes stop until it is back"
	}
	return ""
}
