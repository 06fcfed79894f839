package core

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/protocol"
)

// award gives the role to the best candidate, unless something holds it back: an acknowledged commit may be with instances that
// were not read, and these are expected back or the specification does not allow to go on without it.
func (p *pass) award(e *election, best int) {
	c := &e.candidates[best]
	for _, q := range Holdbacks {
		if h := q.found(p, e, c); h != nil {
			e.reason, e.verdict, e.waits, c.unfit = h.reason, h.verdict, h.left > 0, "waits for "+h.whom
			if e.waits {
				e.bound = cmp.Or(h.bound, witnessBound)
				p.recheck(h.left)
			}
			return
		}
	}
	e.risk = Risk{UnreadAckers: p.unwitnessed(e, c), Unacknowledged: p.lapsed() && !p.isAuthor(c)}
	e.winner, e.verdict, e.reason = c.name, p.merits(e, c), ""
}

// HoldbackRule is one question about the best candidate, which has no fault of its own, before it is promoted.
type HoldbackRule struct {
	// Asks is the question, Waits what follows if the answer is no, Reasons what the conditions show, and Ends what lets it go on: for the
	// documentation.
	Asks, Waits string
	Reasons     []string
	Ends        string
	found       func(*pass, *election, *candidate) *holdback
}

// holdback is why the best candidate is not promoted.
type holdback struct {
	reason, verdict string
	// whom it waits for, and left for how much longer at most; zero for as long as it takes.
	whom string
	left time.Duration
	// bound is for how long it waits in all; zero is witnessBound.
	bound time.Duration
}

// Holdbacks are looked for in this order; the first that is found counts.
var Holdbacks = []HoldbackRule{
	{
		"Would it open before the primary does?",
		"it waits 45 s at most for a server that was killed and is started again, where everybody has more than that to apply",
		[]string{api.ReasonPrimaryFailed}, "the primary's return; that time; or ask for another primary", (*pass).primaryReturns,
	},
	{
		"With `dataDurability: required`: is it known what the primary committed last, though servers that are no instances acknowledged it?",
		"FailoverBlocked", []string{api.ReasonWitnessesMissing}, "the primary's return; set `preferred`; or [accept a loss](#accepting-a-loss)", (*pass).answeredOutside,
	},
	{
		"With `required`: has it all that the primary committed [without acknowledgements](durability.md#commits-that-wait)?",
		"FailoverBlocked", []string{api.ReasonWitnessesMissing}, "the primary's return; set `preferred`; or [accept a loss](#accepting-a-loss)", (*pass).lapseLost,
	},
	{
		"With `required`: do so many witnesses answer that one of them has each acknowledged commit?",
		"FailoverBlocked", []string{api.ReasonWitnessesMissing}, "the primary's return; bring back as many as the message says; set `preferred`; or [accept a loss](#accepting-a-loss)", (*pass).witnessesRequired,
	},
	{
		"Has it all that the primary had, or is a commit that a client was told of certain to be on somebody who answers?",
		"while the primary is being started, or its Pod made again, it waits 45 s; while the primary is fenced, FailoverBlocked; else it goes on",
		[]string{api.ReasonWitnessesAwaited, api.ReasonWitnessesMissing}, "the primary's return: end its fence; that time; or [accept a loss](#accepting-a-loss)", (*pass).primaryHasMore,
	},
	{
		"With `preferred`: do enough witnesses answer?",
		"it waits 45 s for those that are expected back, or 10 minutes where its own server was started after the primary was lost: all may have gone down together. Then it goes on", []string{api.ReasonWitnessesAwaited}, "their return; or that time", (*pass).witnessesReturn,
	},
}

// merits says why the winner may have the role, and what may be lost by that.
func (p *pass) merits(e *election, c *candidate) string {
	text := "it holds everything that is known of the primary"
	if c.missing > 0 {
		text = fmt.Sprintf("it misses %d transactions that the primary was last known to have", c.missing)
	}
	if unread := p.unread(e); len(unread) > 0 {
		text += "; not asked, because they do not answer: " + p.list(unread)
	}
	if e.risk.Unacknowledged {
		text += fmt.Sprintf("; %s, so that what it answered in its last seconds may be lost", p.lapse())
	}
	switch {
	case !p.witnessesMissing(e):
		return text
	case p.isAuthor(c):
		return text + ", and what was acknowledged in this generation is its own"
	case p.authorRead(e, c):
		return text + ", and all that " + p.st.CurrentPrimary + " holds, which committed whatever was acknowledged in this generation"
	}
	return text + ", so that an acknowledged commit may exist only there"
}

// unwitnessed reports whether an acknowledged commit may exist only on instances that were not read.
func (p *pass) unwitnessed(e *election, c *candidate) bool {
	return p.witnessesMissing(e) && !p.isAuthor(c) && !p.authorRead(e, c)
}

// durabilityRequired reports whether nobody is promoted who may lack an acknowledged commit.
func (p *pass) durabilityRequired() bool {
	s := p.c.Spec.MySQL.SemiSync
	return s != nil && s.DataDurability == api.DurabilityRequired
}

// answeredOutside holds back who may lack what the primary answered last, since servers that are no instances acknowledged it: no
// record of the primary is young enough to tell.
func (p *pass) answeredOutside(e *election, c *candidate) *holdback {
	if !p.durabilityRequired() || !p.lapsed() || !p.st.SemiSync.Lapse.Outsiders || p.isAuthor(c) || p.authorRead(e, c) {
		return nil
	}
	old := p.st.CurrentPrimary
	return &holdback{reason: api.ReasonWitnessesMissing, whom: old, verdict: fmt.Sprintf(
		"%s, and %s may lack what it answered last: %s must come back before %s is promoted, or mysql.semiSync.dataDurability be set to preferred, or the loss be accepted with %s",
		p.lapse(), c.name, old, c.name, p.acceptLoss(c.name))}
}

// lapseLost holds back who lacks some of what the primary committed without acknowledgements.
func (p *pass) lapseLost(_ *election, c *candidate) *holdback {
	if !p.durabilityRequired() || !p.lapsed() || c.missing == 0 {
		return nil
	}
	old := p.st.CurrentPrimary
	return &holdback{reason: api.ReasonWitnessesMissing, whom: old, verdict: fmt.Sprintf(
		"%s went on without acknowledgements, and %s lacks %d transactions that it had: %s must come back before %s is promoted, or mysql.semiSync.dataDurability be set to preferred",
		old, c.name, c.missing, old, c.name)}
}

// witnessesRequired waits for as many witnesses as it takes to know of every acknowledged commit.
func (p *pass) witnessesRequired(e *election, c *candidate) *holdback {
	if !p.durabilityRequired() || !p.unwitnessed(e, c) {
		return nil
	}
	unread := p.unread(e)
	return &holdback{reason: api.ReasonWitnessesMissing, whom: p.list(unread), verdict: fmt.Sprintf(
		"an acknowledged commit may exist only on instances that do not answer (%s): %s of them must answer before %s is promoted, or mysql.semiSync.dataDurability be set to preferred",
		p.list(unread), atLeast(len(unread)-p.acknowledgements()+1), c.name)}
}

// witnessesReturn waits for those who are expected back.
func (p *pass) witnessesReturn(e *election, c *candidate) *holdback {
	if !p.unwitnessed(e, c) {
		return nil
	}
	bound, since := p.patienceFor(c), "were lost a moment ago or are being started"
	if bound == outageBound {
		since = "were lost together with the primary and with " + c.name + ", whose machine is back"
	}
	who, left := p.awaited(e, bound)
	if who == "" {
		return nil
	}
	return &holdback{reason: api.ReasonWitnessesAwaited, whom: who, left: left, bound: bound, verdict: fmt.Sprintf(
		"an acknowledged commit may exist only on instances that do not answer yet (%s); they %s, and are waited for up to %d s",
		who, since, int(bound.Seconds()))}
}

// patienceFor is for how long an election waits before a candidate is promoted. Who asks for another primary waits no longer than where others stayed up.
func (p *pass) patienceFor(c *candidate) time.Duration {
	if p.startedSince(c) && p.asked() == "" {
		return outageBound
	}
	return witnessBound
}

// startedSince tells that a candidate's server was started after the primary was lost: it has never heard that. Then others may be on their
// way that went down together with both.
func (p *pass) startedSince(c *candidate) bool {
	r := p.s.instance(c.name).Report.MySQL.Replication
	return r != nil && r.HeartbeatAgeMillis < 0
}

// lapsed reports whether the primary went on without acknowledgements, and the replicas were not seen to have caught up since.
func (p *pass) lapsed() bool {
	s := p.st.SemiSync
	return p.c.SemiSyncEnabled() && s != nil && s.Lapse != nil && s.Lapse.Generation == p.st.CurrentPrimaryGeneration
}

// lapse says what the primary did then.
func (p *pass) lapse() string {
	if p.st.SemiSync.Lapse.Outsiders {
		return p.st.CurrentPrimary + " took acknowledgements of servers that are no instances"
	}
	return p.st.CurrentPrimary + " went on without acknowledgements"
}

// witnessesMissing reports whether as many replicas were not read as acknowledge a commit.
func (p *pass) witnessesMissing(e *election) bool {
	need := p.acknowledgements()
	return need > 0 && len(p.unread(e)) >= need
}

// witnessBound is how long an election waits for those who were lost a moment ago, where it may go on without them: when all
// Pods were ended at once, or several machines restart, they come back one after the other. Who has been away for that
// long is not expected any more. One that is held again, since its winner could not finish, waits anew.
const witnessBound = 45 * time.Second

// outageBound is for how long it waits for them where all went down together, as when power fails: machines boot one after the other, and
// some take minutes for it.
const outageBound = 10 * time.Minute

// awaited are the instances that could have acknowledged a commit, were not read, and are expected back; empty when there are
// none, or they were waited for long enough. left is after how long that is to be looked at again.
func (p *pass) awaited(e *election, bound time.Duration) (who string, left time.Duration) {
	if left = p.waitLeft(bound); left <= 0 {
		return "", 0
	}
	var names []string
	for _, name := range p.unread(e) {
		if more := p.s.instance(name).returning(bound); more > 0 && !p.fenced(name) {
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
func (p *pass) primaryHasMore(e *election, c *candidate) *holdback {
	// Where nobody had to acknowledge, no replica need have it.
	alone := p.acknowledgements() == 0 || p.lapsed()
	if c.missing == 0 || !alone && !p.unwitnessed(e, c) {
		return nil
	}
	unread, old := p.unread(e), p.st.CurrentPrimary
	h := &holdback{reason: api.ReasonWitnessesMissing, whom: old, verdict: fmt.Sprintf("%s lacks %d transactions that %s had, and ", c.name, c.missing, old)}
	way := "end the fence of " + old
	if alone {
		h.verdict += "commits did not wait until a replica held them: "
	} else {
		h.whom = p.list(unread)
		h.verdict += fmt.Sprintf("an acknowledged commit among them may exist only on instances that do not answer (%s): ", h.whom)
		way += fmt.Sprintf(", or let %s of them answer", atLeast(len(unread)-p.acknowledgements()+1))
	}
	h.bound = witnessBound
	if p.unwitnessed(e, c) {
		// The longer wait for witnesses goes on meanwhile.
		h.bound = p.patienceFor(c)
	}
	switch left := p.waitLeft(h.bound) - (h.bound - witnessBound); {
	case p.fenced(old):
		h.verdict += way + ", or accept the loss with " + p.acceptLoss(c.name)
	case p.primary().starting() && left > 0:
		h.reason, h.left = api.ReasonWitnessesAwaited, left
		h.verdict += fmt.Sprintf("%s is being started, and waited for up to %d s", old, int(witnessBound.Seconds()))
	case alone && p.primary().remade() && left > 0:
		h.reason, h.left = api.ReasonWitnessesAwaited, left
		h.verdict += fmt.Sprintf("the Pod of %s is made again, and waited for up to %d s", old, int(witnessBound.Seconds()))
	default:
		return nil
	}
	return h
}

// primaryReturns waits for a failed primary whose server is about to run again, where the best candidate has so much to apply that
// it could open only long afterwards. It goes on applying meanwhile, so that little is lost by waiting.
func (p *pass) primaryReturns(_ *election, c *candidate) *holdback {
	old, left := p.primary(), witnessBound
	if since := p.st.PrimaryFailingSince; since != nil {
		left -= p.s.Now.Sub(since.Time)
	}
	if !c.late || left <= 0 || p.pending() != nil || p.asked() != "" || p.fenced(p.st.CurrentPrimary) || !old.restarting() && !p.revived(old) {
		return nil
	}
	return &holdback{reason: api.ReasonPrimaryFailed, whom: old.Name, left: left, verdict: fmt.Sprintf(
		"it is started again, and waited for up to %d s: %s has to apply more than that first", int(witnessBound.Seconds()), c.name)}
}

// revived tells that the container of the one who last held the lease has ended, and is started again by the kubelet, or was a moment ago: its
// manager does not answer yet, or has not come to start the server.
func (p *pass) revived(i *Instance) bool {
	if i == nil || i.Pod == nil || i.going() || i.Pod.Ended != "" || i.Pod.Stuck || !slices.Contains(i.Pod.EndedBoots, p.s.Lease.Boot) {
		return false
	}
	if i.Report == nil {
		return i.Asked && i.Unread < witnessBound
	}
	return i.Report.Server.State == protocol.ServerProvisioning && (i.Report.Provision == nil || i.Report.Provision.Unseen())
}

// waitingSince is since when the elections after this failure of the primary have waited, without one between them that had a
// winner. One that nobody went on with when it was over was of an operator that is gone, as everybody else may have been since.
func (p *pass) waitingSince(bound time.Duration) metav1.MicroTime {
	last, failing := p.st.LastElection, p.st.PrimaryFailingSince
	if last == nil || last.WaitingSince == nil || failing != nil && last.WaitingSince.Before(failing) || p.s.Now.Sub(last.WaitingSince.Time) > bound+15*time.Second {
		return p.now()
	}
	return *last.WaitingSince
}

// waitLeft is for how much longer elections may wait.
func (p *pass) waitLeft(bound time.Duration) time.Duration {
	return bound - p.s.Now.Sub(p.waitingSince(bound).Time)
}

// isAuthor reports whether a candidate is the current primary and lost nothing that is known of it: it held each commit
// of this generation before anybody acknowledged that.
func (p *pass) isAuthor(c *candidate) bool {
	return c.name == p.st.CurrentPrimary && c.missing == 0
}

// authorRead reports whether the current primary was read after it had stopped, and is not known to have lost anything. Whoever is
// chosen holds what it holds, and so needs no other witness.
func (p *pass) authorRead(e *election, best *candidate) bool {
	theirs := best.held.BySource(p.st.CurrentPrimaryServerUUID)
	return p.s.Lease.Free() && slices.ContainsFunc(e.candidates, func(c candidate) bool {
		return !c.unread && p.isAuthor(&c) && c.held.Contains(theirs)
	})
}

func atLeast(n int) string {
	if n == 1 {
		return "one"
	}
	return fmt.Sprintf("%d", n)
}

// unread are the replicas that could have acknowledged a commit and whose data was not read: they had their data
// once, and either do not answer or are being made anew.
func (p *pass) unread(e *election) []string {
	var names []string
	for _, c := range e.candidates {
		if _, joined := p.st.GTIDExecutedByInstance[c.name]; c.unread && joined {
			names = append(names, c.name)
		}
	}
	return names
}

// acknowledgements is how many replicas held a commit before it was answered; 0 without semi-synchronous
// replication. While it is configured and nobody has seen yet how many the primary waits for, it is one: a
// primary with that switched on waits for no fewer.
func (p *pass) acknowledgements() int {
	effective := 0
	if s := p.st.SemiSync; s != nil {
		effective = int(s.Effective)
	}
	if p.c.SemiSyncEnabled() {
		return max(effective, 1)
	}
	return effective
}

// list names instances, and tells which of them a person fenced.
func (p *pass) list(names []string) string {
	all := make([]string, 0, len(names))
	for _, name := range names {
		if p.fenced(name) {
			name += " (fenced)"
		}
		all = append(all, name)
	}
	return strings.Join(all, ", ")
}
