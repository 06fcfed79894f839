package election

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/internal/health"
	"cnmsql.co/operator/controllers/topology/internal/plan"
	"cnmsql.co/operator/controllers/topology/snapshot"
	"cnmsql.co/operator/instance/protocol"
)

// pickWinner makes the best candidate the winner, unless a holdback applies: an acknowledged commit may exist only on
// instances that were not read, and either they are expected back or the spec forbids losing it.
func pickWinner(view *plan.View, e *Result, best int) {
	c := &e.candidates[best]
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
	e.Risk = plan.Risk{UnreadAckers: mayLoseAcknowledged(view, e, c), Unacknowledged: (health.Lapsed(view) || shutDownUnread(view, e, c)) && !isIntactPrimary(view, c)}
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
		"Would it be writable before the primary is back?",
		"waits up to 45 s for a killed primary that is restarting, if every replica needs longer to apply its relay log",
		[]string{api.ReasonPrimaryFailed}, "the primary's return; the timeout; or request another primary", primaryReturns,
	},
	{
		"Has a primary that was [shut down outside the operator](replication.md#blocked-commits) been read since?",
		"waits up to 45 s; then FailoverBlocked with `dataDurability: required`",
		[]string{api.ReasonWitnessesAwaited, api.ReasonWitnessesMissing}, "the primary's return; the timeout; or [accept a loss](failover.md#accept-a-loss)", shutDownReturns,
	},
	{
		"With `dataDurability: required`: are the primary's last commits known, although external replicas acknowledged them?",
		"FailoverBlocked", []string{api.ReasonWitnessesMissing}, "the primary's return; set `preferred`; or [accept a loss](failover.md#accept-a-loss)", externalAckers,
	},
	{
		"With `required`: does it have everything that the primary committed [without acknowledgements](replication.md#blocked-commits)?",
		"FailoverBlocked", []string{api.ReasonWitnessesMissing}, "the primary's return; set `preferred`; or [accept a loss](failover.md#accept-a-loss)", lapseLost,
	},
	{
		"With `required`: are enough potential semi-sync ackers reachable that one of them has every acknowledged commit?",
		"FailoverBlocked", []string{api.ReasonWitnessesMissing}, "the primary's return; bring back as many instances as the message says; set `preferred`; or [accept a loss](failover.md#accept-a-loss)", ackersRequired,
	},
	{
		"Does it have all of the primary's transactions, or is every commit confirmed to a client certain to be on a reachable instance?",
		"waits 45 s while the primary is starting or its Pod is being recreated; FailoverBlocked while the primary is fenced; otherwise proceeds",
		[]string{api.ReasonWitnessesAwaited, api.ReasonWitnessesMissing}, "the primary's return (unfence it); the timeout; or [accept a loss](failover.md#accept-a-loss)", primaryHasMore,
	},
	{
		"With `preferred`: are enough potential semi-sync ackers reachable?",
		"waits 45 s for those that are expected back, and for the primary if a replica [may have lost its relay log](failover.md#a-replica-that-may-have-lost-commits); then proceeds. Waits 10 minutes if the candidate started after the primary was lost, since all may have gone down together", []string{api.ReasonWitnessesAwaited}, "their return; or the timeout", ackersReturn,
	},
}

// explainWinner explains why the winner may be promoted, and what that may lose.
func explainWinner(view *plan.View, e *Result, c *candidate) string {
	text := describeHoldings(view, e, c)
	lost, unreachable := splitAckers(view, e)
	if len(unreachable) > 0 {
		text += "; unreachable and not checked: " + listNames(view, unreachable)
	}
	if len(lost) > 0 {
		text += "; " + describeLost(lost)
	}
	switch {
	case !ackersMissing(view, e):
		return text
	case isIntactPrimary(view, c):
		return text + ", but it committed every acknowledged transaction of this generation itself"
	case intactPrimaryRead(view, e, c):
		return text + ", but it holds all transactions of " + view.Status.CurrentPrimary + ", which committed every acknowledged transaction of this generation"
	case !c.held.Union(c.withoutData).Contains(heldBy(view, e.counted...)):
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
	read := isIntactPrimary(view, c) || intactPrimaryRead(view, e, c)
	if view.Status.FollowsSource() {
		text, warning = "no reachable instance holds more", "; it gets later transactions from the source"
	} else if doubt := health.AckDoubt(view); doubt != "" && (!read || e.Risk.Unacknowledged) {
		text, warning = "no reachable instance holds more", "; "+doubt+", so commits confirmed to clients may be lost"
	}
	if c.missing > 0 {
		text = fmt.Sprintf("it is missing %d of the primary's last known transactions", c.missing)
	}
	return text + warning
}

// mayLoseAcknowledged reports whether an acknowledged commit may exist only on instances that were not read.
func mayLoseAcknowledged(view *plan.View, e *Result, c *candidate) bool {
	return ackersMissing(view, e) && !isIntactPrimary(view, c) && !intactPrimaryRead(view, e, c)
}

// durabilityRequired reports whether the spec forbids promoting an instance that may lack an acknowledged commit.
func durabilityRequired(view *plan.View) bool {
	s := view.Cluster.Spec.MySQL.SemiSync
	return s != nil && s.DataDurability == api.DurabilityRequired
}

// externalAckers blocks a candidate that may lack the primary's last commits because external replicas acknowledged
// them. No record of the primary is recent enough to rule that out.
func externalAckers(view *plan.View, e *Result, c *candidate) *holdback {
	if !durabilityRequired(view) || !health.Lapsed(view) || !view.Status.SemiSync.Lapse.Outsiders || isIntactPrimary(view, c) || intactPrimaryRead(view, e, c) {
		return nil
	}
	old := view.Status.CurrentPrimary
	return &holdback{reason: api.ReasonWitnessesMissing, awaiting: old, verdict: fmt.Sprintf(
		"%s, and %s may be missing its last commits; %s must come back before %s is promoted; otherwise set mysql.semiSync.dataDurability to preferred, or accept the loss with %s",
		health.DescribeLapse(view), c.name, old, c.name, view.AcceptLossCommand(c.name))}
}

// lapseLost blocks a candidate that lacks transactions which the primary committed without acknowledgements.
func lapseLost(view *plan.View, _ *Result, c *candidate) *holdback {
	if !durabilityRequired(view) || !health.Lapsed(view) || c.missing == 0 {
		return nil
	}
	old := view.Status.CurrentPrimary
	return &holdback{reason: api.ReasonWitnessesMissing, awaiting: old, verdict: fmt.Sprintf(
		"%s committed without acknowledgements, and %s is missing %d of its transactions; %s must come back before %s is promoted; otherwise set mysql.semiSync.dataDurability to preferred",
		old, c.name, c.missing, old, c.name)}
}

// ackersRequired waits until enough potential semi-sync ackers are reachable to cover every acknowledged commit.
func ackersRequired(view *plan.View, e *Result, c *candidate) *holdback {
	if !durabilityRequired(view) || !mayLoseAcknowledged(view, e, c) {
		return nil
	}
	unread := unreadAckers(view, e)
	if lost, _ := splitAckers(view, e); len(lost) > 0 {
		old := view.Status.CurrentPrimary
		return &holdback{reason: api.ReasonWitnessesMissing, awaiting: old, verdict: fmt.Sprintf(
			"an acknowledged commit may exist only on %s, because %s; %s must come back before %s is promoted; otherwise set mysql.semiSync.dataDurability to preferred, or accept the loss with %s",
			old, describeAckers(view, e), old, c.name, view.AcceptLossCommand(c.name))}
	}
	return &holdback{reason: api.ReasonWitnessesMissing, awaiting: listNames(view, unread), verdict: fmt.Sprintf(
		"an acknowledged commit may exist only on unreachable instances (%s); %s of them must come back before %s is promoted; otherwise set mysql.semiSync.dataDurability to preferred",
		listNames(view, unread), atLeast(len(unread)-health.AckCount(view)+1), c.name)}
}

// ackersReturn waits for potential semi-sync ackers that are expected back.
func ackersReturn(view *plan.View, e *Result, c *candidate) *holdback {
	if !mayLoseAcknowledged(view, e, c) {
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
	if lost, _ := splitAckers(view, e); len(lost) > 0 {
		return &holdback{reason: api.ReasonWitnessesAwaited, awaiting: who, left: left, bound: bound, verdict: fmt.Sprintf(
			"%s; waiting up to %d s for %s, which may have the only copy", describeLost(lost), int(bound.Seconds()), who)}
	}
	return &holdback{reason: api.ReasonWitnessesAwaited, awaiting: who, left: left, bound: bound, verdict: fmt.Sprintf(
		"an acknowledged commit may exist only on instances that are not reachable yet (%s); they %s; waiting up to %d s for them",
		who, since, int(bound.Seconds()))}
}

// timeoutFor is how long an election waits before it promotes a candidate. A requested promotion never gets the longer
// wait of a full outage.
func timeoutFor(view *plan.View, c *candidate) time.Duration {
	if startedSince(view, c) && view.RequestedPrimary() == "" {
		return OutageTimeout
	}
	return snapshot.ReturnTimeout
}

// startedSince reports whether a candidate's server started after the primary was lost, and so never reached it. Other
// instances may then have gone down with both, and be on their way back.
func startedSince(view *plan.View, c *candidate) bool {
	r := view.Instance(c.name).Report.MySQL.Replication
	return r != nil && r.HeartbeatAgeMillis < 0
}

// ackersMissing reports whether the unread replicas are enough to have acknowledged a commit on their own.
func ackersMissing(view *plan.View, e *Result) bool {
	need := health.AckCount(view)
	return need > 0 && len(unreadAckers(view, e)) >= need
}

// OutageTimeout is the wait for potential ackers after all instances went down together, as in a power failure. Nodes
// boot one after another, and some take minutes.
const OutageTimeout = 10 * time.Minute

// awaited returns the unread instances that may hold an acknowledged commit and are expected back, or "" if there are
// none or the wait is over. left is when to check again. What a replica lost from its relay log is still on the primary,
// so the primary is awaited in its place.
func awaited(view *plan.View, e *Result, bound time.Duration) (who string, left time.Duration) {
	if left = waitLeft(view, bound); left <= 0 {
		return "", 0
	}
	lost, unreachable := splitAckers(view, e)
	if len(lost) > 0 && !view.Primary().Running() {
		unreachable = append(unreachable, view.Status.CurrentPrimary)
	}
	var names []string
	for _, name := range unreachable {
		if more := view.Instance(name).ExpectedBack(bound); more > 0 && !view.Fenced(name) {
			names = append(names, name)
			left = min(left, more)
		}
	}
	for n := range e.candidates {
		if more := excludedExpected(view, &e.candidates[n], bound); more > 0 {
			names = append(names, e.candidates[n].name)
			left = min(left, more)
		}
	}
	return strings.Join(names, ", "), left
}

// primaryHasMore holds back a candidate that lacks some of the primary's transactions, when a commit confirmed to a
// client may exist only on unread instances or on the primary, and the primary still has its data. A fenced primary
// blocks the failover, since the user only has to unfence it. A starting primary gets the same wait as other potential
// ackers. So does one whose Pod is being recreated, if it alone may have the commits.
func primaryHasMore(view *plan.View, e *Result, c *candidate) *holdback {
	// If no acknowledgement was required, possibly no replica has the commit.
	alone := health.AckCount(view) == 0 || health.Lapsed(view)
	if c.missing == 0 && !fencedWithoutHandoff(view, e, c) || !alone && !mayLoseAcknowledged(view, e, c) {
		return nil
	}
	unread, old := unreadAckers(view, e), view.Status.CurrentPrimary
	h := &holdback{reason: api.ReasonWitnessesMissing, awaiting: old, verdict: fmt.Sprintf("%s is missing %d transactions that %s had, and ", c.name, c.missing, old)}
	if c.missing == 0 {
		h.verdict = fmt.Sprintf("%s stopped without recording its last transactions, and ", old)
	}
	way := "unfence " + old
	switch lost, _ := splitAckers(view, e); {
	case alone:
		h.verdict += "commits did not wait for a replica's acknowledgement; "
	case len(lost) > 0:
		h.verdict += describeAckers(view, e) + "; "
	default:
		h.awaiting = listNames(view, unread)
		h.verdict += fmt.Sprintf("an acknowledged commit among them may exist only on unreachable instances (%s); ", h.awaiting)
		way += fmt.Sprintf(", or bring back %s of them", atLeast(len(unread)-health.AckCount(view)+1))
	}
	h.bound = snapshot.ReturnTimeout
	if mayLoseAcknowledged(view, e, c) {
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

// primaryReturns waits for a failed primary that is restarting, when the best candidate has such a backlog that it
// would become writable much later. The candidate keeps applying meanwhile, so waiting costs little.
func primaryReturns(view *plan.View, _ *Result, c *candidate) *holdback {
	old, left := view.Primary(), snapshot.ReturnTimeout
	if since := view.Status.PrimaryFailingSince; since != nil {
		left -= view.Snapshot.Now.Sub(since.Time)
	}
	if !c.late || left <= 0 || view.Pending() != nil || view.RequestedPrimary() != "" || view.Fenced(view.Status.CurrentPrimary) || !health.Restarting(old) && !containerRestarting(view, old) {
		return nil
	}
	return &holdback{reason: api.ReasonPrimaryFailed, awaiting: old.Name, left: left, verdict: fmt.Sprintf(
		"it is restarting; waiting up to %d s for it, because %s needs longer to apply its relay log", int(snapshot.ReturnTimeout.Seconds()), c.name)}
}

// containerRestarting reports whether the container of the last lease holder has exited and the kubelet is restarting it, or just
// has: its manager is not reachable yet, or has not started the server yet.
func containerRestarting(view *plan.View, i *snapshot.Instance) bool {
	if i == nil || i.Pod == nil || i.Stopping() || i.Pod.Ended != "" || i.Pod.Stuck || !slices.Contains(i.Pod.EndedBoots, view.Snapshot.Lease.Boot) {
		return false
	}
	if i.Report == nil {
		return i.Asked && i.Unread < snapshot.ReturnTimeout
	}
	return i.Report.Server.State == protocol.ServerProvisioning && (i.Report.Provision == nil || i.Report.Provision.Unseen())
}

// waitingSince returns when the elections for this primary failure began to wait, with no winner since. A wait that
// expired without being acted on is ignored: the operator was down, and all instances may have been down since.
func waitingSince(view *plan.View, bound time.Duration) metav1.MicroTime {
	last, failing := view.Status.LastElection, view.Status.PrimaryFailingSince
	if last == nil || last.WaitingSince == nil || failing != nil && last.WaitingSince.Before(failing) || view.Snapshot.Now.Sub(last.WaitingSince.Time) > bound+15*time.Second {
		return view.Now()
	}
	return *last.WaitingSince
}

// waitLeft is how much longer elections may wait.
func waitLeft(view *plan.View, bound time.Duration) time.Duration {
	return bound - view.Snapshot.Now.Sub(waitingSince(view, bound).Time)
}

// isIntactPrimary reports whether a candidate is the current primary and has lost none of its known transactions. It held
// every commit of this generation before any replica acknowledged it.
func isIntactPrimary(view *plan.View, c *candidate) bool {
	return c.name == view.Status.CurrentPrimary && c.missing == 0
}

// intactPrimaryRead reports whether the current primary was read after it stopped writing, and is not known to have lost
// anything. The winner holds everything that it holds, so no other acker is needed.
func intactPrimaryRead(view *plan.View, e *Result, best *candidate) bool {
	theirs := view.Snapshot.Timeline.BySource(best.held, view.Status.CurrentPrimaryServerUUID)
	return view.Snapshot.Lease.Free() && slices.ContainsFunc(e.candidates, func(c candidate) bool {
		return !c.unread && isIntactPrimary(view, &c) && c.held.Contains(theirs)
	})
}

func atLeast(n int) string {
	if n == 1 {
		return "one"
	}
	return fmt.Sprintf("%d", n)
}

// unreadAckers returns the replicas that could have acknowledged a commit and whose data was not read. They once had
// data, and are now unreachable or being re-cloned, or have lost their relay log.
func unreadAckers(view *plan.View, e *Result) []string {
	var names []string
	for _, c := range e.candidates {
		if view.Status.Excluded(c.name) {
			continue
		}
		if _, joined := view.Status.GTIDExecutedByInstance[c.name]; c.unread && joined || lostRelayLog(view, c.name) {
			names = append(names, c.name)
		}
	}
	return names
}

// lostRelayLog reports whether a replica may have acknowledged commits that it no longer has.
func lostRelayLog(view *plan.View, name string) bool {
	i := view.Instance(name)
	return name != view.Status.CurrentPrimary && i.Running() && i.Report.MySQL.RelayLogLost && health.AckCount(view) > 0
}

// splitAckers divides the unread ackers into those that may have lost their relay log and those that were not read.
func splitAckers(view *plan.View, e *Result) (lost, unreachable []string) {
	for _, name := range unreadAckers(view, e) {
		if lostRelayLog(view, name) {
			lost = append(lost, name)
		} else {
			unreachable = append(unreachable, name)
		}
	}
	return lost, unreachable
}

func describeLost(names []string) string {
	return strings.Join(names, ", ") + " may have lost acknowledged commits from the relay log"
}

// describeAckers describes the unread ackers, when at least one of them may have lost its relay log.
func describeAckers(view *plan.View, e *Result) string {
	lost, unreachable := splitAckers(view, e)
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
