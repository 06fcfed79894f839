package durability

import (
	"slices"

	"cnmsql.co/operator/controllers/topology/plan"
	"cnmsql.co/operator/controllers/topology/snapshot"
	"cnmsql.co/operator/internal/mysql/gtid"
)

// Assessment is where the commits of a failed primary may be, whichever instance is promoted.
type Assessment struct {
	// Needed is AckCount.
	Needed int
	// Unread are the potential ackers whose acknowledged commits are unknown. Each is in Unreachable or in RelayLogLost.
	Unread, Unreachable, RelayLogLost []string
	// Doubt is why a commit may have waited for no acker.
	Doubt Doubt
	// Known is what a winner should hold: the primary's history, and the transactions of Counted.
	Known gtid.Set
	// Counted are reachable instances that cannot pass their transactions on, although clients may have seen those succeed.
	Counted []string

	view     *plan.View
	isolated []string
}

// Assess judges a view in which errant transactions are marked. history is PrimaryHistory. isolated are the reachable
// instances that no replica can get transactions from: a partitioned primary, and those on its side.
func Assess(view *plan.View, history gtid.Set, isolated []string) *Assessment {
	a := &Assessment{Needed: AckCount(view), Doubt: doubt(view), Known: history, view: view, isolated: isolated}
	for n := range view.Snapshot.Instances {
		i := &view.Snapshot.Instances[n]
		switch _, hadData := view.Status.GTIDExecutedByInstance[i.Name]; {
		case i.Name == view.Status.CurrentPrimary || !view.IsMember(i.Name) || view.Status.Excluded(i.Name):
		case LostRelayLog(view, i):
			a.Unread, a.RelayLogLost = append(a.Unread, i.Name), append(a.RelayLogLost, i.Name)
		case hadData && !a.Available(i.Name):
			a.Unread, a.Unreachable = append(a.Unread, i.Name), append(a.Unreachable, i.Name)
		}
	}
	if a.Doubt.Exists() {
		a.count(view.Status.Excluded)
	}
	return a
}

// Available reports whether an instance's transactions are known, and a winner can get them.
func (a *Assessment) Available(name string) bool {
	i := a.view.Instance(name)
	return a.view.IsMember(name) && i.Running() && i.Joined() && !slices.Contains(a.isolated, name)
}

// TooManyUnread reports whether the unread ackers are enough to have acknowledged a commit on their own.
func (a *Assessment) TooManyUnread() bool { return a.Needed > 0 && len(a.Unread) >= a.Needed }

// MustReturn is how many of the unread ackers must be read to end TooManyUnread.
func (a *Assessment) MustReturn() int { return len(a.Unread) - a.Needed + 1 }

// CountBystanders adds the excluded and isolated instances to Counted, if this winner may lose an acknowledged commit.
// One of them may show that commit. It reports whether it did, since the candidates may then be missing more.
func (a *Assessment) CountBystanders(winner string) bool {
	if !a.LossWith(winner).Acknowledged {
		return false
	}
	a.count(func(name string) bool {
		return a.view.IsMember(name) && (a.view.Status.Excluded(name) || slices.Contains(a.isolated, name))
	})
	return true
}

func (a *Assessment) count(is func(name string) bool) {
	a.Counted = a.view.Names(func(i *snapshot.Instance) bool { return i.Running() && i.Joined() && is(i.Name) })
	a.Known = a.Known.Union(a.HeldBy(a.Counted...))
}

// MustHold reports whether no instance may be promoted that lacks a transaction of this one. An excluded replica
// acknowledged nothing, so it matters only if commits may not have waited, and the spec forbids losing them.
func (a *Assessment) MustHold(name string) bool {
	return a.Available(name) && (!a.view.Status.Excluded(name) || a.view.SemiSync() && Required(a.view) && a.Doubt.Exists())
}

// HeldBy returns what these reachable instances hold, apart from errant transactions.
func (a *Assessment) HeldBy(names ...string) gtid.Set {
	var held gtid.Set
	for _, name := range names {
		held = held.Union(a.view.Comparable(a.view.Instance(name)).Minus(a.view.Errant(name)))
	}
	return held
}

// Lacks returns the part of a set that an instance is not known to hold.
func (a *Assessment) Lacks(name string, set gtid.Set) gtid.Set {
	if !a.Available(name) {
		return set
	}
	return set.Minus(a.HeldBy(name)).Minus(a.view.Instance(name).Report.MySQL.WithoutData)
}

// Missing counts the Known transactions that an instance lacks. The loss limits apply to it.
func (a *Assessment) Missing(name string) uint64 { return a.Lacks(name, a.Known).Count() }
