package election

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/durability"
	"cnmsql.co/operator/controllers/topology/plan"
	"cnmsql.co/operator/controllers/topology/snapshot"
	"cnmsql.co/operator/instance/role"
	"cnmsql.co/operator/internal/protocol"
)

// pickWinner makes the best candidate the winner, unless a holdback applies: an acknowledged commit may exist only on
// instances that were not read, and either they are expected back or the spec forbids losing it.
func pickWinner(view *plan.View, e *Result, best int) {
	c := &e.candidates[best]
	e.loss = e.acks.LossWith(c.name)
	for _, q := range Holdbacks {
		if h := q.found(view, e, c); h != nil {
			e.Reason, e.Verdict, e.Waits, c.ineligible = h.reason, h.verdict, h.left > 0, "waits for "+h.awaiting
			if e.Waits {
				e.bound = cmp.Or(h.bound, snapshot.ReturnTimeout)
				e.Recheck = h.left
			}
			return
		}
	}
	e.Risk = e.loss.Risk
	e.Winner, e.Verdict, e.Reason = c.name, explainWinner(view, e, c), ""
}

// HoldbackRule is one check that can delay or block the promotion of the best candidate, although it is eligible.
type HoldbackRule struct {
	// For the documentation: Asks is the question, Waits what follows if the answer is no, Reasons the condition
	// reasons, and Ends what lets the failover proceed.
	Asks, Waits string
	Reasons     []string
	Ends        string
	found       func(*plan.View, *Result, *candidate) *holdback
}

// holdback is why the best candidate is not promoted.
type holdback struct {
	reason, verdict string
	// awaiting is the instances that it waits for. left is the longest remaining wait; zero means no limit.
	awaiting string
	left     time.Duration
	// bound is the total wait; zero means ReturnTimeout.
	bound time.Duration
}

// Holdbacks are checked in this order; the first that applies decides.
var Holdbacks = []HoldbackRule{
	{
		"Has a primary that was [shut down outside the operator](../topics/replication.md#blocked-commits) been read since?",
		"waits up to 45 s; then FailoverBlocked, unless the spec [accepts a loss](../topics/failover.md#limit-data-loss)",
		[]string{api.ReasonWitnessesAwaited, api.ReasonWitnessesMissing}, "the primary's return; the timeout; or [accept a loss](../topics/failover.md#accept-a-loss)", shutDownReturns,
	},
	{
		"Unless the spec accepts a loss: is it certain that the primary did not [commit alone](../topics/replication.md#a-primary-that-goes-on-alone)?",
		"FailoverBlocked", []string{api.ReasonWitnessesMissing}, "the primary's return; or [accept a loss](../topics/failover.md#accept-a-loss)", committedAlone,
	},
	{
		"Unless the spec accepts a loss: are the primary's last commits known, although external replicas acknowledged them?",
		"FailoverBlocked", []string{api.ReasonWitnessesMissing}, "the primary's return; or [accept a loss](../topics/failover.md#accept-a-loss)", externalAckers,
	},
	{
		"Unless the spec accepts a loss: does it have everything that the primary committed [without acknowledgements](../topics/replication.md#blocked-commits)?",
		"FailoverBlocked", []string{api.ReasonWitnessesMissing}, "the primary's return; or [accept a loss](../topics/failover.md#accept-a-loss)", lapseLost,
	},
	{
		"Unless the spec accepts a loss: are enough acknowledging replicas reachable that one of them has every acknowledged commit?",
		"FailoverBlocked", []string{api.ReasonWitnessesMissing}, "the primary's return; bring back as many instances as the message says; or [accept a loss](../topics/failover.md#accept-a-loss)", ackersRequired,
	},
	{
		"Does it have all of the primary's transactions, or is every commit confirmed to a client certain to be on a reachable instance?",
		"waits 45 s while the primary is starting or its Pod is being recreated; FailoverBlocked while the primary is fenced; otherwise proceeds",
		[]string{api.ReasonWitnessesAwaited, api.ReasonWitnessesMissing}, "the primary's return (unfence it); the timeout; or [accept a loss](../topics/failover.md#accept-a-loss)", primaryHasMore,
	},
	{
		"If the spec accepts a loss: are enough acknowledging replicas reachable?",
		"waits 45 s for those that are expected back, and for the primary if a replica [may have lost its relay log](../topics/failover.md#a-replica-that-may-have-lost-commits); then proceeds. Waits 10 minutes if the candidate started after the primary was lost, since all may have gone down together", []string{api.ReasonWitnessesAwaited}, "their return; or the timeout", ackersReturn,
	},
}

// shutDownReturns waits for a primary that was shut down outside the operator, which its manager restarts at once.
func shutDownReturns(view *plan.View, e *Result, c *candidate) *holdback {
	if !e.loss.InShutdown {
		return nil
	}
	old, doubt := view.Status.CurrentPrimary, e.loss.Doubt
	if left := waitLeft(view, snapshot.ReturnTimeout); left > 0 && !staysBlocked(view) {
		return &holdback{reason: api.ReasonWitnessesAwaited, awaiting: old, left: left, verdict: fmt.Sprintf(
			"%s; waiting up to %d s for it to restart", doubt, int(snapshot.ReturnTimeout.Seconds()))}
	}
	if !durability.Required(view) {
		return nil
	}
	return &holdback{reason: api.ReasonWitnessesMissing, awaiting: old, verdict: fmt.Sprintf(
		"%s; it must come back before %s is promoted; otherwise accept the loss with %s", doubt, c.name, view.AcceptLossCommand(c.name))}
}

// committedAlone blocks every replica while the primary may have commits that waited for none of them.
func committedAlone(view *plan.View, e *Result, c *candidate) *holdback {
	if !durability.Required(view) || !e.loss.Alone {
		return nil
	}
	old := view.Status.CurrentPrimary
	return &holdback{reason: api.ReasonWitnessesMissing, awaiting: old, verdict: fmt.Sprintf(
		"%s may have committed while no replica acknowledged; it must come back before %s is promoted; otherwise accept the loss with %s",
		old, c.name, view.AcceptLossCommand(c.name))}
}

// externalAckers blocks a candidate that may lack the primary's last commits because external replicas acknowledged
// them. No record of the primary is recent enough to rule that out.
func externalAckers(view *plan.View, e *Result, c *candidate) *holdback {
	if !durability.Required(view) || !e.loss.External {
		return nil
	}
	old := view.Status.CurrentPrimary
	return &holdback{reason: api.ReasonWitnessesMissing, awaiting: old, verdict: fmt.Sprintf(
		"%s accepted acknowledgements from external replicas, and %s may be missing its last commits; %s must come back before %s is promoted; otherwise accept the loss with %s",
		old, c.name, old, c.name, view.AcceptLossCommand(c.name))}
}

// lapseLost blocks a candidate that lacks transactions which the primary committed without acknowledgements.
func lapseLost(view *plan.View, e *Result, c *candidate) *holdback {
	if !durability.Required(view) || !e.loss.InLapse {
		return nil
	}
	old := view.Status.CurrentPrimary
	return &holdback{reason: api.ReasonWitnessesMissing, awaiting: old, verdict: fmt.Sprintf(
		"%s committed without acknowledgements, and %s is missing %d of its transactions; %s must come back before %s is promoted; otherwise accept the loss with %s",
		old, c.name, c.missing, old, c.name, view.AcceptLossCommand(c.name))}
}

// ackersRequired waits until enough potential semi-sync ackers are reachable to cover every acknowledged commit.
func ackersRequired(view *plan.View, e *Result, c *candidate) *holdback {
	if !durability.Required(view) || !e.loss.Acknowledged {
		return nil
	}
	unread := e.acks.Unread
	if lost := e.acks.RelayLogLost; len(lost) > 0 {
		old := view.Status.CurrentPrimary
		return &holdback{reason: api.ReasonWitnessesMissing, awaiting: old, verdict: fmt.Sprintf(
			"an acknowledged commit may exist only on %s, because %s; %s must come back before %s is promoted; otherwise accept the loss with %s",
			old, describeAckers(view, e), old, c.name, view.AcceptLossCommand(c.name))}
	}
	return &holdback{reason: api.ReasonWitnessesMissing, awaiting: listNames(view, unread), verdict: fmt.Sprintf(
		"an acknowledged commit may exist only on unreachable instances (%s); %s of them must come back before %s is promoted; otherwise accept the loss with %s",
		listNames(view, unread), atLeast(e.acks.MustReturn()), c.name, view.AcceptLossCommand(c.name))}
}

// ackersReturn waits for potential semi-sync ackers that are expected back.
func ackersReturn(view *plan.View, e *Result, c *candidate) *holdback {
	if !e.loss.Acknowledged {
		return nil
	}
	bound, since := timeoutFor(view, c), "went down a moment ago or are starting"
	if bound == OutageTimeout {
		since = "went down together with the primary and with " + c.name + ", whose node is back"
	}
	who, left := awaited(view, e, bound)
	if who == "" {
		return nil
	}
	if lost := e.acks.RelayLogLost; len(lost) > 0 {
		return &holdback{reason: api.ReasonWitnessesAwaited, awaiting: who, left: left, bound: bound, verdict: fmt.Sprintf(
			"%s; waiting up to %d s for %s, which may have the only copy", describeLost(lost), int(bound.Seconds()), who)}
	}
	return &holdback{reason: api.ReasonWitnessesAwaited, awaiting: who, left: left, bound: bound, verdict: fmt.Sprintf(
		"an acknowledged commit may exist only on instances that are not reachable yet (%s); they %s; waiting up to %d s for them",
		who, since, int(bound.Seconds()))}
}

// primaryHasMore holds back a candidate that lacks some of the primary's transactions, when a commit confirmed to a
// client may exist only on unread instances or on the primary, and the primary still has its data. A fenced primary
// blocks the failover, since the user only has to unfence it. A starting primary gets the same wait as other potential
// ackers. So does one whose Pod is being recreated, if it alone may have the commits.
func primaryHasMore(view *plan.View, e *Result, c *candidate) *holdback {
	alone := e.loss.Unreplicated
	if c.missing == 0 && !fencedWithoutHandoff(view, e) || !alone && !e.loss.Acknowledged {
		return nil
	}
	unread, old := e.acks.Unread, view.Status.CurrentPrimary
	h := &holdback{reason: api.ReasonWitnessesMissing, awaiting: old, verdict: fmt.Sprintf("%s is missing %d transactions that %s had, and ", c.name, c.missing, old)}
	if c.missing == 0 {
		h.verdict = fmt.Sprintf("%s stopped without recording its last transactions, and ", old)
	}
	way := "unfence " + old
	switch lost := e.acks.RelayLogLost; {
	case alone:
		h.verdict += "commits did not wait for a replica's acknowledgement; "
	case len(lost) > 0:
		h.verdict += describeAckers(view, e) + "; "
	default:
		h.awaiting = listNames(view, unread)
		h.verdict += fmt.Sprintf("an acknowledged commit among them may exist only on unreachable instances (%s); ", h.awaiting)
		way += fmt.Sprintf(", or bring back %s of them", atLeast(e.acks.MustReturn()))
	}
	h.bound = snapshot.ReturnTimeout
	if e.loss.Acknowledged {
		// The longer wait for potential ackers runs concurrently.
		h.bound = timeoutFor(view, c)
	}
	switch left := waitLeft(view, h.bound) - (h.bound - snapshot.ReturnTimeout); {
	case view.Fenced(old):
		h.verdict += way + ", or accept the loss with " + view.AcceptLossCommand(c.name)
	case view.Primary().Starting() && left > 0:
		h.reason, h.left = api.ReasonWitnessesAwaited, left
		h.verdict += fmt.Sprintf("%s is starting; waiting up to %d s for it", old, int(snapshot.ReturnTimeout.Seconds()))
	case alone && view.Primary().Recreating() && left > 0:
		h.reason, h.left = api.ReasonWitnessesAwaited, left
		h.verdict += fmt.Sprintf("the Pod of %s is being recreated; waiting up to %d s for it", old, int(snapshot.ReturnTimeout.Seconds()))
	default:
		return nil
	}
	return h
}

// fencedWithoutHandoff reports whether fencing may hide acknowledged commits that the candidate lacks. A primary that can
// be rewound kills its server if commits are blocked. It then records no handoff, so a candidate can appear to lack
// nothing. The primary's manager must be reachable, because unfencing is the remedy.
func fencedWithoutHandoff(view *plan.View, e *Result) bool {
	if old := view.Primary(); !role.Rewindable(view.Cluster) || old == nil || old.Report == nil || handedOff(view) {
		return false
	}
	unreachable := e.acks.Unreachable
	fenced := view.Fenced(view.Status.CurrentPrimary) || slices.ContainsFunc(unreachable, view.Fenced)
	return fenced && len(unreachable) > 0 && e.loss.Acknowledged
}

// handedOff reports whether the Lease's handoff is certainly the current primary's. An earlier one stays on the Lease.
func handedOff(view *plan.View) bool {
	handoff, t := view.Snapshot.Lease.Handoff, view.Snapshot.Timeline
	promoted, err := t.Parse(view.Status.PromotionGTIDExecuted)
	return handoff != nil && err == nil && !t.BySource(*handoff, view.Status.CurrentPrimaryServerUUID).Minus(promoted).IsEmpty()
}

// ContainerRestarting reports whether the container of the last lease holder has exited and the kubelet is restarting it, or just
// has: its manager is not reachable yet, or has not started the server yet.
func ContainerRestarting(view *plan.View, i *snapshot.Instance) bool {
	if i == nil || i.Pod == nil || i.Stopping() || i.Pod.Ended != "" || i.Pod.Stuck || !slices.Contains(i.Pod.EndedBoots, view.Snapshot.Lease.Boot) {
		return false
	}
	if i.Report == nil {
		return i.Asked && i.Unread < snapshot.ReturnTimeout
	}
	return i.Report.Server.State == protocol.ServerProvisioning && (i.Report.Provision == nil || i.Report.Provision.Unseen())
}
