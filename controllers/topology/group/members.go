package group

import (
	"slices"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/plan"
	"cnmsql.co/operator/controllers/topology/quorum"
	"cnmsql.co/operator/controllers/topology/snapshot"
	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/protocol"
)

// seenBy is the group as an instance's running server sees it; nil if that is unknown.
func seenBy(i *snapshot.Instance) *protocol.Group {
	if !i.Running() {
		return nil
	}
	return i.Report.Group()
}

// membership is what an instance's manager reports about its group membership.
func membership(i *snapshot.Instance) protocol.Membership {
	if i == nil || i.Report == nil || i.Report.Membership == nil {
		return protocol.Membership{}
	}
	return *i.Report.Membership
}

// Agreed is the group as the current primary sees it, provided that a majority agrees; nil otherwise.
func Agreed(view *plan.View) *protocol.Group {
	if v, ok := quorum.Agreed(view); !ok || v.Primary != view.Status.CurrentPrimary {
		return nil
	}
	return seenBy(view.Primary())
}

// lastView is the last view that a majority agreed on.
func lastView(view *plan.View) protocol.ViewID {
	if s := view.Status.GroupReplication; s != nil {
		return protocol.ViewID(s.ViewID)
	}
	return ""
}

// excluded reports whether a recovery proceeded without an instance.
func excluded(view *plan.View, name string) bool {
	return view.Status.GroupReplication.Exclusion(name) != nil
}

// dropped reports whether the group has lost an instance: a majority cannot reach it, or a view without it is in force.
// The instance itself may not have noticed yet.
func dropped(view *plan.View, name string) bool {
	last, own, unreachable := lastView(view), seenBy(view.Instance(name)), 0
	for n := range view.Snapshot.Instances {
		i := &view.Snapshot.Instances[n]
		g := seenBy(i)
		if i.Name == name || !g.HasMajority() || g.View.Incarnation() != last.Incarnation() || g.View.Precedes(last) || own.Joined() && g.View.Precedes(own.View) {
			continue
		}
		switch m := g.Member(name); {
		case m == nil:
			return true
		case m.State == api.MemberUnreachable:
			if unreachable++; 2*unreachable > len(g.Members) {
				return true
			}
		}
	}
	return false
}

// outside reports whether an instance is known not to be a working member of the group.
func outside(view *plan.View, name string) bool {
	switch i := view.Instance(name); {
	case i == nil || i.Pod == nil || i.Pod.Ended != "":
		return true
	case i.Report == nil:
	case !i.Joined() || i.Report.Server.State != protocol.ServerRunning:
		return true
	case i.Running() && !seenBy(i).Joined():
		return true
	}
	return dropped(view, name)
}

// online reports whether an instance is an ONLINE member with a majority, by its own report and by the others'.
func online(view *plan.View, i *snapshot.Instance) bool {
	return seenBy(i).Serves() && !excluded(view, i.Name) && !dropped(view, i.Name)
}

// departure returns why an instance is leaving the group; empty if it stays.
func departure(view *plan.View, name string) string {
	switch {
	case view.Fenced(name):
		return "is fenced"
	case view.Status.Leaves(name):
		return "is being removed"
	case view.Discarding(name):
		return "is being re-cloned"
	case view.Diverged(name):
		return "has diverged from the group"
	case view.Instance(name).Stopping():
		return "is being stopped"
	}
	return ""
}

// newer reports whether a member is known to run a later server version than another.
func newer(m, than protocol.GroupMember) bool { return compareVersions(m, than) > 0 }

// compareVersions orders members by server version. An unreadable version equals every other.
func compareVersions(a, b protocol.GroupMember) int {
	if a.Version == b.Version {
		return 0
	}
	_, first, errA := flavor.Parse(a.Version)
	_, second, errB := flavor.Parse(b.Version)
	if errA != nil || errB != nil {
		return 0
	}
	return first.Compare(second)
}

// others are the members of a view, except one.
func others(g *protocol.Group, name string) []protocol.GroupMember {
	if g == nil {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(g.Members), func(m protocol.GroupMember) bool { return m.Instance == name })
}
