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

// award gives the role to the best candidate, unless something holds it back: an acknowledged commit may be with instances that
// were not read, and these are expected back or the specification does not allow to go on without it.
func award(view *plan.View, e *Result, best int) {
	c := &e.candidates[best]
	for _, q := range Holdbacks {
		if h := q.found(view, e, c); h != nil {
			e.Reason, e.Verdict, e.Waits, c.unfit = h.reason, h.verdict, h.left > 0, "waits for "+h.whom
			if e.Waits {
				e.bound = cmp.Or(h.bound, snapshot.ReturnTimeout)
				e.Recheck = h.left
			}
			return
		}
	}
	e.Risk = plan.Risk{UnreadAckers: unwitnessed(view, e, c), Unacknowledged: health.Lapsed(view) && !isAuthor(view, c)}
	e.Winner, e.Verdict, e.Reason = c.name, merits(view, e, c), ""
}

// HoldbackRule is one question about the best candidate, which has no fault of its own, before it is promoted.
type HoldbackRule struct {
	// Asks is the question, Waits what follows if the answer is no, Reasons what the conditions show, and Ends what lets it go on: for the
	// documentation.
	Asks, Waits string
	Reasons     []string
	Ends        string
	found       func(*plan.View, *Result, *candidate) *holdback
}

// holdback is why the best candidate is not promoted.
type holdback struct {
	reason, verdict string
	// whom it waits for, and left for how much longer at most; zero for as long as it takes.
	whom string
	left time.Duration
	// bound is for how long it waits in all; zero is ReturnTimeout.
	bound time.Duration
}

// Holdbacks are looked for in this order; the first that is found counts.
var Holdbacks = []HoldbackRule{
	{
		"Would it be writable before the primary is back?",
		"waits up to 45 s for a killed primary that is restarting, if every replica needs longer to apply its relay log",
		[]string{api.ReasonPrimaryFailed}, "the primary's return; the timeout; or request another primary", primaryReturns,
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
		"FailoverBlocked", []string{api.ReasonWitnessesMissing}, "the primary's return; bring back as many instances as the message says; set `preferred`; or [accept a loss](failover.md#accept-a-loss)", witnessesRequired,
	},
	{
		"Does it have all of the primary's transactions, or is every commit confirmed to a client certain to be on a reachable instance?",
		"waits 45 s while the primary is starting or its Pod is being recreated; FailoverBlocked while the primary is fenced; otherwise proceeds",
		[]string{api.ReasonWitnessesAwaited, api.ReasonWitnessesMissing}, "the primary's return (unfence it); the timeout; or [accept a loss](failover.md#accept-a-loss)", primaryHasMore,
	},
	{
		"With `preferred`: are enough potential semi-sync ackers reachable?",
		"waits 45 s for those that are expected back, then proceeds. Waits 10 minutes if the candidate started after the primary was lost, since all may have gone down together", []string{api.ReasonWitnessesAwaited}, "their return; or the timeout", witnessesReturn,
	},
}

// merits says why the winner may have the role, and what may be lost by that.
func merits(view *plan.View, e *Result, c *candidate) string {
	text := "it holds all known transactions of the primary"
	if c.missing > 0 {
		text = fmt.Sprintf("it is missing %d of the primary's last known transactions", c.missing)
	}
	if unread := unreadAckers(view, e); len(unread) > 0 {
		text += "; unreachable and not checked: " + listNames(view, unread)
	}
	if e.Risk.Unacknowledged {
		text += fmt.Sprintf("; %s, so the commits of its last seconds may be lost", describeLapse(view))
	}
	switch {
	case !witnessesMissing(view, e):
		return text
	case isAuthor(view, c):
		return text + ", but it committed every acknowledged transaction of this generation itself"
	case authorRead(view, e, c):
		return text + ", but it holds all transactions of " + view.Status.CurrentPrimary + ", which committed every acknowledged transaction of this generation"
	}
	return text + ", so an acknowledged commit may exist only there"
}

// unwitnessed reports whether an acknowledged commit may exist only on instances that were not read.
func unwitnessed(view *plan.View, e *Result, c *candidate) bool {
	return witnessesMissing(view, e) && !isAuthor(view, c) && !authorRead(view, e, c)
}

// durabilityRequired reports whether nobody is promoted who may lack an acknowledged commit.
func durabilityRequired(view *plan.View) bool {
	s := view.Cluster.Spec.MySQL.SemiSync
	return s != nil && s.DataDurability == api.DurabilityRequired
}

// externalAckers holds back who may lack what the primary answered last, since servers that are no instances acknowledged it: no
// record of the primary is young enough to tell.
func externalAckers(view *plan.View, e *Result, c *candidate) *holdback {
	if !durabilityRequired(view) || !health.Lapsed(view) || !view.Status.SemiSync.Lapse.Outsiders || isAuthor(view, c) || authorRead(view, e, c) {
		return nil
	}
	old := view.Status.CurrentPrimary
	return &holdback{reason: api.ReasonWitnessesMissing, whom: old, verdict: fmt.Sprintf(
		"%s, and %s may be missing its last commits; %s must come back before %s is promoted; otherwise set mysql.semiSync.dataDurability to preferred, or accept the loss with %s",
		describeLapse(view), c.name, old, c.name, view.AcceptLossCommand(c.name))}
}

// lapseLost holds back who lacks some of what the primary committed without acknowledgements.
func lapseLost(view *plan.View, _ *Result, c *candidate) *holdback {
	if !durabilityRequired(view) || !health.Lapsed(view) || c.missing == 0 {
		return nil
	}
	old := view.Status.CurrentPrimary
	return &holdback{reason: api.ReasonWitnessesMissing, whom: old, verdict: fmt.Sprintf(
		"%s committed without acknowledgements, and %s is missing %d of its transactions; %s must come back before %s is promoted; otherwise set mysql.semiSync.dataDurability to preferred",
		old, c.name, c.missing, old, c.name)}
}

// witnessesRequired waits for as many witnesses as it takes to know of every acknowledged commit.
func witnessesRequired(view *plan.View, e *Result, c *candidate) *holdback {
	if !durabilityRequired(view) || !unwitnessed(view, e, c) {
		return nil
	}
	unread := unreadAckers(view, e)
	return &holdback{reason: api.ReasonWitnessesMissing, whom: listNames(view, unread), verdict: fmt.Sprintf(
		"an acknowledged commit may exist only on unreachable instances (%s); %s of them must come back before %s is promoted; otherwise set mysql.semiSync.dataDurability to preferred",
		listNames(view, unread), atLeast(len(unread)-health.AckCount(view)+1), c.name)}
}

// witnessesReturn waits for those who are expected back.
func witnessesReturn(view *plan.View, e *Result, c *candidate) *holdback {
	if !unwitnessed(view, e, c) {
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
	return &holdback{reason: api.ReasonWitnessesAwaited, whom: who, left: left, bound: bound, verdict: fmt.Sprintf(
		"an acknowledged commit may exist only on instances that are not reachable yet (%s); they %s; waiting up to %d s for them",
		who, since, int(bound.Seconds()))}
}

// timeoutFor is for how long an election waits before a candidate is promoted. Who asks for another primary waits no longer than where others stayed up.
func timeoutFor(view *plan.View, c *candidate) time.Duration {
	if startedSince(view, c) && view.RequestedPrimary() == "" {
		return OutageTimeout
	}
	return snapshot.ReturnTimeout
}

// startedSince tells that a candidate's server was started after the primary was lost: it has never heard that. Then others may be on their
// way that went down together with both.
func startedSince(view *plan.View, c *candidate) bool {
	r := view.Instance(c.name).Report.MySQL.Replication
	return r != nil && r.HeartbeatAgeMillis < 0
}

// describeLapse says what the primary did then.
func describeLapse(view *plan.View) string {
	if view.Status.SemiSync.Lapse.Outsiders {
		return view.Status.CurrentPrimary + " accepted acknowledgements from external replicas"
	}
	return view.Status.CurrentPrimary + " committed without acknowledgements"
}

// witnessesMissing reports whether as many replicas were not read as acknowledge a commit.
func witnessesMissing(view *plan.View, e *Result) bool {
	need := health.AckCount(view)
	return need > 0 && len(unreadAckers(view, e)) >= need
}

// OutageTimeout is for how long it waits for them where all went down together, as when power fails: machines boot one after the other, and
// some take minutes for it.
const OutageTimeout = 10 * time.Minute

// awaited are the instances that could have acknowledged a commit, were not read, and are expected back; empty when there are
// none, or they were waited for long enough. left is after how long that is to be looked at again.
func awaited(view *plan.View, e *Result, bound time.Duration) (who string, left time.Duration) {
	if left = waitLeft(view, bound); left <= 0 {
		return "", 0
	}
	var names []string
	for _, name := range unreadAckers(view, e) {
		if more := view.Instance(name).ExpectedBack(bound); more > 0 && !view.Fenced(name) {
			names = append(names, name)
			left = min(left, more)
		}
	}
	return strings.Join(names, ", "), left
}

// primaryHasMore holds back who lacks some of what the primary had, a commit among that of which a client was told may be on instances
// that were not read, or on the primary alone, and the primary still has it all: a person has fenced it and has but to end a fence, or it
// is being started. The latter is waited for as long as other witnesses are; and where it alone may have them, so is one whose Pod was
// deleted, and is made again.
func primaryHasMore(view *plan.View, e *Result, c *candidate) *holdback {
	// Where nobody had to acknowledge, no replica need have it.
	alone := health.AckCount(view) == 0 || health.Lapsed(view)
	if c.missing == 0 || !alone && !unwitnessed(view, e, c) {
		return nil
	}
	unread, old := unreadAckers(view, e), view.Status.CurrentPrimary
	h := &holdback{reason: api.ReasonWitnessesMissing, whom: old, verdict: fmt.Sprintf("%s is missing %d transactions that %s had, and ", c.name, c.missing, old)}
	way := "unfence " + old
	if alone {
		h.verdict += "commits did not wait for a replica's acknowledgement; "
	} else {
		h.whom = listNames(view, unread)
		h.verdict += fmt.Sprintf("an acknowledged commit among them may exist only on unreachable instances (%s); ", h.whom)
		way += fmt.Sprintf(", or bring back %s of them", atLeast(len(unread)-health.AckCount(view)+1))
	}
	h.bound = snapshot.ReturnTimeout
	if unwitnessed(view, e, c) {
		// The longer wait for witnesses goes on meanwhile.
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

// primaryReturns waits for a failed primary whose server is about to run again, where the best candidate has so much to apply that
// it could open only long afterwards. It goes on applying meanwhile, so that little is lost by waiting.
func primaryReturns(view *plan.View, _ *Result, c *candidate) *holdback {
	old, left := view.Primary(), snapshot.ReturnTimeout
	if since := view.Status.PrimaryFailingSince; since != nil {
		left -= view.Snapshot.Now.Sub(since.Time)
	}
	if !c.late || left <= 0 || view.Pending() != nil || view.RequestedPrimary() != "" || view.Fenced(view.Status.CurrentPrimary) || !health.Restarting(old) && !revived(view, old) {
		return nil
	}
	return &holdback{reason: api.ReasonPrimaryFailed, whom: old.Name, left: left, verdict: fmt.Sprintf(
		"it is restarting; waiting up to %d s for it, because %s needs longer to apply its relay log", int(snapshot.ReturnTimeout.Seconds()), c.name)}
}

// revived tells that the container of the one who last held the lease has ended, and is started again by the kubelet, or was a moment ago: its
// manager does not answer yet, or has not come to start the server.
func revived(view *plan.View, i *snapshot.Instance) bool {
	if i == nil || i.Pod == nil || i.Stopping() || i.Pod.Ended != "" || i.Pod.Stuck || !slices.Contains(i.Pod.EndedBoots, view.Snapshot.Lease.Boot) {
		return false
	}
	if i.Report == nil {
		return i.Asked && i.Unread < snapshot.ReturnTimeout
	}
	return i.Report.Server.State == protocol.ServerProvisioning && (i.Report.Provision == nil || i.Report.Provision.Unseen())
}

// waitingSince is since when the elections after this failure of the primary have waited, without one between them that had a
// winner. One that nobody went on with when it was over was of an operator that is gone, as everybody else may have been since.
func waitingSince(view *plan.View, bound time.Duration) metav1.MicroTime {
	last, failing := view.Status.LastElection, view.Status.PrimaryFailingSince
	if last == nil || last.WaitingSince == nil || failing != nil && last.WaitingSince.Before(failing) || view.Snapshot.Now.Sub(last.WaitingSince.Time) > bound+15*time.Second {
		return view.Now()
	}
	return *last.WaitingSince
}

// waitLeft is for how much longer elections may wait.
func waitLeft(view *plan.View, bound time.Duration) time.Duration {
	return bound - view.Snapshot.Now.Sub(waitingSince(view, bound).Time)
}

// isAuthor reports whether a candidate is the current primary and lost nothing that is known of it: it held each commit
// of this generation before anybody acknowledged that.
func isAuthor(view *plan.View, c *candidate) bool {
	return c.name == view.Status.CurrentPrimary && c.missing == 0
}

// authorRead reports whether the current primary was read after it had stopped, and is not known to have lost anything. Whoever is
// chosen holds what it holds, and so needs no other witness.
func authorRead(view *plan.View, e *Result, best *candidate) bool {
	theirs := view.Snapshot.Timeline.BySource(best.held, view.Status.CurrentPrimaryServerUUID)
	return view.Snapshot.Lease.Free() && slices.ContainsFunc(e.candidates, func(c candidate) bool {
		return !c.unread && isAuthor(view, &c) && c.held.Contains(theirs)
	})
}

func atLeast(n int) string {
	if n == 1 {
		return "one"
	}
	return fmt.Sprintf("%d", n)
}

// unreadAckers are the replicas that could have acknowledged a commit and whose data was not read: they had their data
// once, and either do not answer or are being made anew.
func unreadAckers(view *plan.View, e *Result) []string {
	var names []string
	for _, c := range e.candidates {
		if _, joined := view.Status.GTIDExecutedByInstance[c.name]; c.unread && joined {
			names = append(names, c.name)
		}
	}
	return names
}

// listNames names instances, and tells which of them a person fenced.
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
