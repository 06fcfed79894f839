package quorum

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/election"
	"cnmsql.co/operator/controllers/topology/plan"
	"cnmsql.co/operator/controllers/topology/snapshot"
	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/mysql/gtid"
	"cnmsql.co/operator/internal/protocol"
)

// tally is the answers to the pending bootstrap.
type tally struct {
	view *plan.View
	// answered are the voters that have stopped, with their transactions in held. awaited are the other voters.
	answered, awaited []string
	held              map[string]gtid.Set
}

func count(view *plan.View) tally {
	t := tally{view: view, held: map[string]gtid.Set{}}
	for _, name := range slices.Sorted(slices.Values(voters(view))) {
		if held, ok := stopped(view, name); ok {
			t.answered, t.held[name] = append(t.answered, name), held
		} else {
			t.awaited = append(t.awaited, name)
		}
	}
	return t
}

func reportedAnswer(i *snapshot.Instance) *protocol.BootstrapAnswer {
	if !i.Running() || !i.Joined() || i.Report.Membership == nil {
		return nil
	}
	return i.Report.Membership.Bootstrap
}

// answer is an instance's answer to the pending attempt; its outcome is empty if there is none.
func answer(view *plan.View, name string) protocol.BootstrapAnswer {
	if a := reportedAnswer(view.Instance(name)); a != nil && a.Attempt == view.Pending().Attempt {
		return *a
	}
	return protocol.BootstrapAnswer{}
}

// stopped returns what an instance holds, if it has stopped Group Replication for the pending attempt and stays up.
func stopped(view *plan.View, name string) (held gtid.Set, ok bool) {
	i, a := view.Instance(name), answer(view, name)
	return a.Held, a.Outcome == protocol.BootstrapStopped && !i.Report.Group().Joined() && !i.Stopping() && !view.Fenced(name)
}

// strays returns the transactions that a server wrote outside the group: they have its own UUID, and no other instance
// has them. If only one instance answered, it has none, since there is nothing to compare with.
func (t tally) strays(name string) gtid.Set {
	if len(t.answered) < 2 {
		return gtid.Set{}
	}
	own := t.held[name].BySource(t.view.Instance(name).Report.MySQL.ServerUUID)
	for other, held := range t.held {
		if other != name {
			own = own.Minus(held)
		}
	}
	if promoted, err := gtid.Parse(t.view.Status.PromotionGTIDExecuted); err == nil {
		own = own.Minus(promoted)
	}
	return own
}

// needed is the union of the reported GTID sets, without errant transactions.
func (t tally) needed() gtid.Set {
	var all gtid.Set
	for name, held := range t.held {
		all = all.Union(held.Minus(t.view.Errant(name)).Minus(t.strays(name)))
	}
	return all
}

// candidate returns the instance that can start the group without losing a transaction of the answers, or else why
// there is none.
func (t tally) candidate() (name, problem string) {
	needed := t.needed()
	var eligible, problems []string
	formerTarget := ""
	for _, name := range t.answered {
		switch missing := needed.Minus(t.held[name]); {
		case t.view.Diverged(name):
			problems = append(problems, name+" has diverged")
		case !t.view.Instance(name).Report.MySQL.WithoutData.Contains(t.strays(name)):
			problems = append(problems, fmt.Sprintf("%s has errant transactions (%s)", name, t.strays(name)))
			if t.failures(name) > 0 && missing.IsEmpty() {
				formerTarget = name
			}
		case !missing.IsEmpty():
			problems = append(problems, fmt.Sprintf("%s lacks %s", name, missing))
		default:
			eligible = append(eligible, name)
		}
	}
	if len(eligible) == 0 && formerTarget != "" {
		// It may have been chosen when it answered alone, and its group has then begun with those transactions.
		return formerTarget, ""
	}
	if len(eligible) == 0 {
		return "", cmp.Or(strings.Join(problems, ", "), "no member has answered")
	}
	return slices.MinFunc(eligible, t.compare), ""
}

// compare orders candidates. The lowest version goes first, because older servers cannot join a group of newer ones. The
// target of the last, failed attempt goes after its equals, and so does an instance that the others could not join.
func (t tally) compare(a, b string) int {
	x, y := t.view.Instance(a), t.view.Instance(b)
	return cmp.Or(
		compareVersions(x.Report.Server.Version, y.Report.Server.Version),
		t.failures(a)-t.failures(b),
		t.isolation(a)-t.isolation(b),
		election.Rank(t.view, a)-election.Rank(t.view, b),
		cmp.Compare(x.Ordinal, y.Ordinal),
	)
}

// compareVersions puts an unreadable version last.
func compareVersions(a, b string) int {
	_, x, errA := flavor.Parse(a)
	_, y, errB := flavor.Parse(b)
	switch {
	case errA != nil && errB != nil:
		return 0
	case errA != nil:
		return 1
	case errB != nil:
		return -1
	}
	return x.Compare(y)
}

// failures is 1 for the target of the last attempt if that failed, and otherwise 0.
func (t tally) failures(name string) int {
	e := t.view.Status.LastElection
	if e != nil && slices.ContainsFunc(e.Candidates, func(c api.Candidate) bool { return c.Instance == name && c.Refused }) {
		return 1
	}
	return 0
}

// isolation is 1 for an instance that reaches no majority of the instances, and otherwise 0.
func (t tally) isolation(name string) int {
	if answer(t.view, name).Isolated {
		return 1
	}
	return 0
}
