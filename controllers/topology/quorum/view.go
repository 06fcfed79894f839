package quorum

import (
	"slices"
	"strings"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/plan"
	"cnmsql.co/operator/controllers/topology/snapshot"
	"cnmsql.co/operator/internal/protocol"
)

// View is a view of the group that a majority of its members reports.
type View struct {
	ID      protocol.ViewID
	Primary string
	// Group is the report of it by reporter. In an agreed view, that is the primary.
	*protocol.Group
	reporter *snapshot.Instance
}

// Agreed returns the view to trust: a majority of its members, including the primary, report it with the same primary.
// After Observe, its primary is status.currentPrimary unless the Cluster is hibernated or has lost its status.
func Agreed(view *plan.View) (View, bool) {
	var best View
	recorded := recordedView(view)
	for n := range view.Snapshot.Instances {
		v, ok := viewWithPrimary(view, &view.Snapshot.Instances[n])
		if !ok || !credible(view, v) {
			continue
		}
		if best.Group == nil || best.ID.Precedes(v.ID) || !sameGroup(best.ID, recorded) && sameGroup(v.ID, recorded) {
			best = v
		}
	}
	return best, best.Group != nil
}

// viewWithPrimary returns the view in which an instance is the primary, if a majority of that view confirms it.
func viewWithPrimary(view *plan.View, i *snapshot.Instance) (View, bool) {
	g := groupOf(view, i)
	if !g.Serves() || g.Primary() != i.Name || g.View == "" {
		return View{}, false
	}
	return confirmed(view, i)
}

// confirmed returns the view that an instance reports, and whether a majority of its members reports the same.
func confirmed(view *plan.View, i *snapshot.Instance) (View, bool) {
	g := groupOf(view, i)
	votes := 0
	for _, m := range g.Members {
		if other := groupOf(view, view.Instance(m.Instance)); other.Joined() && other.View == g.View && other.Primary() == g.Primary() {
			votes++
		}
	}
	return View{ID: g.View, Primary: g.Primary(), Group: g, reporter: i}, 2*votes > len(g.Members)
}

// followedUnseen returns a view that a majority reports, and whose primary the operator cannot reach.
func followedUnseen(view *plan.View) (View, bool) {
	for n := range view.Snapshot.Instances {
		i := &view.Snapshot.Instances[n]
		if g := groupOf(view, i); !g.Serves() || g.View == "" || !view.Instance(g.Primary()).Unreachable() {
			continue
		}
		if v, ok := confirmed(view, i); ok && !excluded(view, v.Primary) {
			return v, true
		}
	}
	return View{}, false
}

// credible rejects stale views, and those of a group that should not exist.
func credible(view *plan.View, v View) bool {
	recorded := recordedView(view)
	switch t := pendingBootstrap(view); {
	case v.ID.Precedes(recorded) || excluded(view, v.Primary):
		return false
	case t != nil && t.To != "":
		return v.Primary == t.To
	case recorded == "" || sameGroup(v.ID, recorded):
		return true
	}
	// The status has no record of this bootstrap: it was restored from a backup, or the user ran one by hand. The group
	// must meet the same conditions as one that the operator starts.
	held := view.Instance(v.Primary).Report.MySQL.Held()
	return !slices.ContainsFunc(voters(view), func(name string) bool {
		i := view.Instance(name)
		g := groupOf(view, i)
		return v.Member(name) == nil && (g == nil || g.Joined() || !held.Contains(view.Comparable(i).Minus(view.Errant(name))))
	})
}

// groupOf is what an instance's running server reports about this Cluster's group; nil if it reports nothing.
func groupOf(view *plan.View, i *snapshot.Instance) *protocol.Group {
	if !i.Running() || !i.Joined() {
		return nil
	}
	g := i.Report.Group()
	if g.Joined() && !strings.EqualFold(g.Name, view.Cluster.GroupSettings().GroupName) {
		return nil
	}
	return g
}

func sameGroup(a, b protocol.ViewID) bool { return a.Incarnation() == b.Incarnation() }

func recordedView(view *plan.View) protocol.ViewID {
	if g := view.Status.GroupReplication; g != nil {
		return protocol.ViewID(g.ViewID)
	}
	return ""
}

func pendingBootstrap(view *plan.View) *api.PrimaryTransition {
	if t := view.Pending(); t != nil && t.Kind == api.TransitionBootstrap {
		return t
	}
	return nil
}

func excluded(view *plan.View, name string) bool {
	return view.Status.GroupReplication.Exclusion(name) != nil
}

// voters are the instances that a bootstrap waits for.
func voters(view *plan.View) []string {
	g := view.Status.GroupReplication
	if g == nil {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(g.Admitted), func(name string) bool { return excluded(view, name) })
}

// majorityAt names an instance that is reported to have a majority; empty for none.
func majorityAt(view *plan.View) string {
	for n := range view.Snapshot.Instances {
		switch i := &view.Snapshot.Instances[n]; {
		case i.Report.Group().HasMajority():
			return i.Name
		case i.Running() && i.Report.Membership != nil && i.Report.Membership.MajorityAt != "":
			return i.Report.Membership.MajorityAt
		}
	}
	return ""
}

// unasked reports whether a running manager was not queried yet, as after an operator start. Its missing report proves
// nothing.
func unasked(view *plan.View) bool {
	return slices.ContainsFunc(view.Snapshot.Instances, func(i snapshot.Instance) bool {
		return i.Pod != nil && i.Pod.Running && i.Report == nil && !i.Asked
	})
}
