package election

import (
	"fmt"
	"slices"
	"strings"

	"cnmsql.co/operator/controllers/topology/durability"
	"cnmsql.co/operator/controllers/topology/plan"
)

// explainWinner explains why the winner may be promoted, and what that may lose.
func explainWinner(view *plan.View, e *Result, c *candidate) string {
	text := describeHoldings(view, e, c)
	lost, unreachable := e.acks.RelayLogLost, slices.Clip(e.acks.Unreachable)
	if len(unreachable) > 0 {
		text += "; unreachable and not checked: " + listNames(view, unreachable)
	}
	if len(lost) > 0 {
		text += "; " + describeLost(lost)
	}
	switch {
	case !e.acks.TooManyUnread():
		return text
	case e.loss.Proof == durability.IsPrimary:
		return text + ", but it committed every acknowledged transaction since the last promotion itself"
	case e.loss.Proof == durability.HoldsPrimary:
		return text + ", but it holds all transactions of " + view.Status.CurrentPrimary + ", which committed every acknowledged transaction since the last promotion"
	case !e.acks.Lacks(c.name, e.acks.HeldBy(e.acks.Counted...)).IsEmpty():
		return text + ", so acknowledged commits may be lost"
	case len(lost) > 0:
		return text + ", so an acknowledged commit may exist only on " + strings.Join(append(unreachable, view.Status.CurrentPrimary), ", ") + " and may be lost"
	}
	return text + ", so an acknowledged commit may exist only there"
}

// describeHoldings describes how much of the primary's history the winner has. The known transactions may omit commits
// that reached no replica, unless the primary itself was read.
func describeHoldings(view *plan.View, e *Result, c *candidate) string {
	text, warning := "it holds all known transactions of the primary", ""
	if view.Status.FollowsSource() {
		text, warning = "no reachable instance has more transactions", "; it gets later transactions from the source"
	} else if e.loss.Doubt.Exists() {
		text, warning = "no reachable instance has more transactions", "; "+string(e.loss.Doubt)+", so commits confirmed to clients may be lost"
	}
	if c.missing > 0 {
		text = fmt.Sprintf("it is missing %d of the primary's last known transactions", c.missing)
	}
	return text + warning
}

func atLeast(n int) string {
	if n == 1 {
		return "one"
	}
	return fmt.Sprintf("%d", n)
}

func describeLost(names []string) string {
	return strings.Join(names, ", ") + " may have lost acknowledged commits from the relay log"
}

// describeAckers describes the unread ackers, when at least one of them may have lost its relay log.
func describeAckers(view *plan.View, e *Result) string {
	lost, unreachable := e.acks.RelayLogLost, slices.Clip(e.acks.Unreachable)
	if len(unreachable) == 0 {
		return describeLost(lost)
	}
	return describeLost(lost) + ", and " + listNames(view, unreachable) + " could not be checked"
}

// listNames lists instances and marks the fenced ones.
func listNames(view *plan.View, names []string) string {
	all := make([]string, 0, len(names))
	for _, name := range names {
		if view.Fenced(name) {
			name += " (fenced)"
		}
		all = append(all, name)
	}
	return strings.Join(all, ", ")
}

// describeHolders returns the end of a verdict: what each of the counted instances holds beyond a candidate.
func describeHolders(view *plan.View, e *Result, c *candidate) string {
	text := ""
	for _, name := range e.acks.Counted {
		more := e.acks.Lacks(c.name, e.acks.HeldBy(name))
		if c.name == "" || more.IsEmpty() {
			continue
		}
		text += fmt.Sprintf("; %s holds %d transactions that %s lacks and that clients may have seen succeed (%s)", name, more.Count(), c.name, more)
		if e.Winner == "" && listed(view, view.Instance(name)) {
			text += fmt.Sprintf("; to keep them, remove %s from failoverPolicy.neverPromote", name)
		}
	}
	return text
}
