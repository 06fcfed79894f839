package group

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/election"
	"cnmsql.co/operator/controllers/topology/plan"
	"cnmsql.co/operator/controllers/topology/snapshot"
	"cnmsql.co/operator/controllers/topology/switchover"
	"cnmsql.co/operator/controllers/topology/switchover/catchup"
	"cnmsql.co/operator/internal/protocol"
)

// retryPause is the pause before an urgent switchover is tried again with the same instances.
const retryPause = 15 * time.Second

// TargetBlocker returns why a requested switchover to an instance is refused; empty if it is accepted.
func TargetBlocker(view *plan.View, name string) string {
	if why := cmp.Or(switchoverBlocker(view, name), election.LacksTables(view, name)); why != "" {
		return why
	}
	if !view.Instance(name).Pod.Ready {
		return "its Pod is not Ready"
	}
	return ""
}

// switchoverBlocker returns why the group would not make an instance its primary; empty if it would.
func switchoverBlocker(view *plan.View, name string) string {
	i := view.Instance(name)
	if why := targetUnavailable(view, name); why != "" {
		return why
	}
	if !i.Running() {
		return "its instance manager does not report on its server"
	}
	g := seenBy(i)
	if g.Primary() != view.Status.CurrentPrimary || g.Member(name) == nil {
		return "the group is changing its primary"
	}
	if oldest := slices.MinFunc(g.Members, compareVersions); newer(*g.Member(name), oldest) {
		return fmt.Sprintf("it runs MySQL %s, and only a member of the lowest version can be the primary (%s runs %s)", g.Member(name).Version, oldest.Instance, oldest.Version)
	}
	if why := unsettled(g); why != "" {
		return why + ", and the group changes its primary only while all members are ONLINE"
	}
	return ""
}

// targetUnavailable is the evidence that an instance cannot take over; empty if there is none.
func targetUnavailable(view *plan.View, name string) string {
	switch i := view.Instance(name); {
	case i == nil || !view.IsMember(name):
		return "there is no such instance"
	case i.Pod == nil:
		return "it has no Pod"
	case departure(view, name) != "":
		return "it " + departure(view, name)
	case i.StorageProblem() != "":
		return i.StorageProblem()
	case notOnline(view, name) != "":
		return "it " + notOnline(view, name)
	case outside(view, name):
		return "it is not in the group"
	}
	return ""
}

// unsettled describes a member of the view that is not ONLINE; empty if all are.
func unsettled(g *protocol.Group) string {
	for _, m := range g.Members {
		if m.State != api.MemberOnline {
			return fmt.Sprintf("%s is %s", m.Instance, m.State)
		}
	}
	return ""
}

// lastOfItsVersion reports whether all other members run a later version than the primary. The group refuses a
// switchover then, but elects one of them once the primary has left.
func lastOfItsVersion(view *plan.View) bool {
	g := Agreed(view)
	own, rest := g.Member(view.Status.CurrentPrimary), others(g, view.Status.CurrentPrimary)
	return own != nil && len(rest) > 0 && !slices.ContainsFunc(rest, func(m protocol.GroupMember) bool { return !newer(m, *own) })
}

// targets returns the secondaries that could take over and pass the filter may, best first.
func targets(view *plan.View, may func(*snapshot.Instance) bool) []string {
	all := view.Names(func(i *snapshot.Instance) bool {
		return i.Name != view.Status.CurrentPrimary && switchoverBlocker(view, i.Name) == "" && may(i)
	})
	slices.SortStableFunc(all, func(a, b string) int {
		i, k := view.Instance(a), view.Instance(b)
		return cmp.Or(trueFirst(i.Pod.Ready, k.Pod.Ready), trueFirst(!i.Pod.Cordoned, !k.Pod.Cordoned),
			trueFirst(catchup.Ready(view, i), catchup.Ready(view, k)), election.Rank(view, a)-election.Rank(view, b),
			election.CompareHistory(i, k))
	})
	return all
}

func trueFirst(a, b bool) int {
	switch {
	case a == b:
		return 0
	case a:
		return -1
	}
	return 1
}

// plannedTarget returns the successor of a primary that still serves, and why it cannot take over yet. The successor is
// empty if there is none, or switchovers are paused.
func plannedTarget(p *plan.Plan, may func(*snapshot.Instance) bool) (to, why string) {
	all := targets(p.View, election.WithAllTables(p.View, may))
	if len(all) == 0 {
		return "", "no secondary can take over"
	}
	if n := slices.IndexFunc(all, func(name string) bool { return catchup.Ready(p.View, p.Instance(name)) }); n >= 0 {
		to = all[n]
	} else {
		to, why = catchup.Keep(p.View, all, all[0]), fmt.Sprintf("the switchover starts once %s has caught up", strings.Join(all, " or "))
	}
	if until, left := switchover.FailbackPaused(p, to); until != "" {
		p.Recheck(left)
		return "", fmt.Sprintf("the switchover to %s starts at %s", to, until)
	}
	return to, why
}

// urgentTarget returns the successor of a primary that cannot stay; empty if there is none.
func urgentTarget(p *plan.Plan, may func(*snapshot.Instance) bool) string {
	return firstDue(p, targets(p.View, may))
}

// firstDue returns the first target that no recent abort holds back; empty if there is none.
func firstDue(p *plan.Plan, names []string) string {
	f := p.Status.Failback
	for _, name := range names {
		if f == nil || f.Instance != name && f.Instance != p.Status.CurrentPrimary || elapsed(p, f.EndedAt.Time, retryPause) {
			return name
		}
	}
	return ""
}

func anySecondary(*snapshot.Instance) bool { return true }
