package core

import (
	"fmt"
	"slices"
	"strings"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/gtid"
	"cnmsql.co/operator/instance/protocol"
)

// switchoverRunning sees a switchover to its end. It ends with a writable primary or a failover, never with
// two: before the old primary may resume, the target cannot write.
func (p *pass) switchoverRunning() bool {
	t := p.pending()
	if t == nil || t.Kind != api.TransitionSwitchover {
		return false
	}
	p.moves(t)
	targetHasLease := p.s.Lease.HeldBy(t.To)
	if p.st.TargetPrimary == t.From && !targetHasLease {
		p.withdraw(t, t.To, "it was cancelled")
		return true
	}
	if why := p.sourceLost(t); why != "" {
		p.replaceSwitchover(t, why)
		return true
	}
	why, left, fault := p.targetLost(t), p.remaining(t), t.To
	if why == "" && left <= 0 {
		why = fmt.Sprintf("it did not finish within maxSwitchoverDelay (%d s)", p.c.Spec.MaxSwitchoverDelay)
	} else if why == "" {
		why, fault = p.sourceStays(t), t.From
	}
	if why == "" {
		p.recheck(left)
		return true
	}
	if targetHasLease {
		p.stopTargetPod(t, why)
		return true
	}
	p.withdraw(t, fault, why)
	return true
}

func (p *pass) moves(t *api.PrimaryTransition) {
	p.outcome(api.PhaseSwitchover, api.ReasonSwitchover, "the primary moves from %s to %s (%s)", t.From, t.To, t.Reason)
}

func (p *pass) remaining(t *api.PrimaryTransition) time.Duration {
	if t.Deadline == nil {
		return time.Duration(1<<63 - 1)
	}
	return t.Deadline.Sub(p.s.Now)
}

// withdraw ends a switchover before the target has the lease: the old primary resumes. fault is the instance that did not do its part.
func (p *pass) withdraw(t *api.PrimaryTransition, fault, why string) {
	p.st.PrimaryTransition = nil
	p.st.TargetPrimary = t.From
	p.rememberFailback(t, fault, why)
	if p.st.PrimaryFailingSince != nil {
		// Whoever wants to move the role again waits as long as for the first time.
		now := p.now()
		p.st.PrimaryFailingSince = &now
	}
	p.warn(api.EventSwitchoverAborted, "the switchover from %s to %s was ended: %s", t.From, t.To, why)
	p.outcome(api.PhaseSwitchover, api.ReasonSwitchover, "the switchover to %s was ended (%s); %s resumes", t.To, why, t.From)
}

// stopTargetPod takes the lease away from a target that cannot finish: its Pod is deleted, and nothing else
// happens until it has released the lease or the lease has expired.
func (p *pass) stopTargetPod(t *api.PrimaryTransition, why string) {
	p.outcome(api.PhaseSwitchover, api.ReasonLeaseHeld, "%s cannot take the role (%s); waiting until its lease is released or expired", t.To, why)
	p.recheck(p.s.Lease.Remaining())
	// A Pod that was made anew meanwhile does not hold the lease, and a fenced one gives it back by itself.
	if i := p.s.instance(t.To); i != nil && i.Pod != nil && !p.fenced(t.To) && !i.going() && p.s.Lease.Holder == api.LeaseHolder(t.To, i.Pod.UID) {
		p.act(Action{Kind: DeletePod, Instance: t.To, PodUID: i.Pod.UID, Why: "it is the target of a switchover that is being ended, and keeps the lease: " + why})
	}
}

// handedOver reports whether the old primary has stopped and said what it had.
func (p *pass) handedOver(t *api.PrimaryTransition) bool {
	return p.s.Lease.HandoffAttempt == t.Attempt && p.s.Lease.Handoff != nil
}

// sourceLost says why the old primary cannot hand over any more. That it is read-only is no reason: it is
// what was asked of it. A handoff that the target holds in full needs no old primary.
func (p *pass) sourceLost(t *api.PrimaryTransition) string {
	i, to := p.s.instance(t.From), p.s.instance(t.To)
	handedOver := p.handedOver(t)
	if handedOver && to.running() && to.Report.MySQL.Held().Contains(*p.s.Lease.Handoff) {
		return ""
	}
	lost := ""
	switch holder := api.HolderInstance(p.s.Lease.Holder); {
	case handedOver || !p.s.Lease.Known || holder == t.To:
	case holder == "":
		lost = "it released its lease without a handoff"
	case p.s.Lease.Expired():
		lost = "it does not renew its lease any more"
	default:
		p.recheck(p.s.Lease.Remaining())
		if i.running() && i.noRoom() != "" && p.s.Now.Sub(t.StartedAt.Time) >= p.bound() {
			lost = i.noRoom() + ", so that it cannot hand over"
		}
	}
	if i.running() {
		return lost
	}
	switch v := p.evidence(i); v.state {
	case failing:
		return v.why
	case opening:
		// Its server hangs: the time that a primary may not serve runs.
		p.failingSinceNow()
		p.recheck(v.again)
		return ""
	default:
		return lost
	}
}

// closesWithin is how long the server of a primary may take to become read-only: as long as statements run, which are ended.
const closesWithin = time.Minute

// sourceStays says why the old primary does not become read-only although it is well. Its clients are refused meanwhile. One whose Pod is
// being stopped could not keep the role either.
func (p *pass) sourceStays(t *api.PrimaryTransition) string {
	i := p.s.instance(t.From)
	if !i.running() || i.going() || i.noRoom() != "" || p.fenced(t.From) || i.Report.MySQL.Closed() || !p.s.Lease.HeldBy(t.From) {
		return ""
	}
	if left := closesWithin - p.s.Now.Sub(t.StartedAt.Time); left > 0 {
		p.recheck(left)
		return ""
	}
	return fmt.Sprintf("%s did not become read-only in %d s, as while a large statement that was ended is rolled back", t.From, int(closesWithin.Seconds()))
}

// replaceSwitchover turns a switchover whose old primary died into a failover.
func (p *pass) replaceSwitchover(t *api.PrimaryTransition, why string) {
	p.failingSinceNow()
	if !p.s.Lease.Free() && !p.s.Lease.HeldBy(t.To) {
		p.outcome(api.PhaseFailingOver, api.ReasonLeaseHeld, "%s failed during the switchover (%s); waiting until its lease is released or expired", t.From, why)
		p.recheck(p.s.Lease.Remaining())
		p.stopPrimaryPod(why)
		return
	}
	p.failOver(fmt.Sprintf("%s failed during a switchover: %s", t.From, why))
}

// targetLost says why the target of a transition cannot finish.
func (p *pass) targetLost(t *api.PrimaryTransition) string {
	i := p.s.instance(t.To)
	switch {
	case i == nil || i.Pod == nil:
		return "its Pod is gone"
	case i.going():
		return "its Pod is being stopped"
	case p.fenced(i.Name):
		return "it is fenced"
	case i.silent() && !i.Pod.Ready:
		return "its manager does not answer and its Pod is not Ready"
	case i.Report == nil && p.cutOff(i):
		return "it neither answers nor takes the role"
	case i.Report == nil:
		p.recheck(lookAgain)
		return ""
	case i.refuses(t):
		return i.Report.Role.PromotionRefused
	case i.Report.Server.State != protocol.ServerRunning:
		return "its server is " + string(i.Report.Server.State)
	case p.diverged(i.Name):
		return "it has diverged from the primary"
	case p.cutOff(i):
		return "it does not reach the API server"
	}
	if left := noticeWithin - p.s.Now.Sub(t.StartedAt.Time); left > 0 {
		p.recheck(left)
	} else if p.s.Lease.Free() {
		p.recheck(lookAgain)
	}
	return p.standsStill(t)
}

// standsStill says why the target of a transition comes no further although its server runs; empty when it does. Its manager
// would go on renewing the lease.
func (p *pass) standsStill(t *api.PrimaryTransition) string {
	i, moved := p.s.instance(t.To), t.Kind == api.TransitionSwitchover
	switch {
	case i == nil || i.Report == nil || i.Report.Server.State != protocol.ServerRunning:
		return ""
	case i.Report.MySQL == nil && i.Unread >= api.PrimaryLeaseTTL:
		return "its server does not answer its manager"
	case i.Report.MySQL == nil:
		p.recheck(api.PrimaryLeaseTTL - i.Unread)
		return ""
	case i.noRoom() != "" && (moved || begin(p.s).elect().winner != ""):
		// After a failure it is waited for, unless another can take over by what is known now.
		return i.noRoom()
	case !moved || !p.handedOver(t) || i.Report.MySQL.Held().Contains(*p.s.Lease.Handoff):
		return ""
	}
	p.recheck(lookAgain)
	if r := i.Report.MySQL.Replication; r != nil && r.Connected || i.heard(api.PrimaryLeaseTTL) || p.s.Now.Sub(t.StartedAt.Time) < api.PrimaryLeaseTTL {
		return ""
	}
	return fmt.Sprintf("it has lost its connection to %s before it had received everything", t.From)
}

// refuses reports whether an instance does not take the role that this change of primary gives it.
func (i *Instance) refuses(t *api.PrimaryTransition) bool {
	return i != nil && i.Report != nil && t != nil && i.Report.Role.PromotionRefusedAttempt == t.Attempt
}

// asked is the instance that a person wants as the primary in place of the present one; empty when none, or when somebody is
// taking the role already.
func (p *pass) asked() string {
	to := p.st.TargetPrimary
	if t := p.pending(); t != nil && t.To != "" || to == p.st.CurrentPrimary || !p.isMember(to) {
		return ""
	}
	return to
}

// switchoverAsked validates what a user wrote to targetPrimary.
func (p *pass) switchoverAsked() bool {
	to := p.st.TargetPrimary
	if to == "" || to == p.st.CurrentPrimary || p.pending() != nil {
		return false
	}
	switch why := p.unfitTarget(to); {
	case why == "":
	case p.s.instance(to).settling(p.s.Now) || p.awaitsProbe(to):
		p.outcome(api.PhaseReady, api.ReasonHealthy, "%s is to be the primary, and more is known of it in a moment: %s", to, why)
		p.recheck(time.Second)
		return true
	default:
		p.st.TargetPrimary = p.st.CurrentPrimary
		p.warn(api.EventSwitchoverRefused, "%s cannot become the primary: %s", to, why)
		p.outcome(api.PhaseReady, api.ReasonHealthy, "")
		return true
	}
	if p.primary().noRoom() != "" {
		// It may not be able to hand over: the time that it may not serve runs.
		p.failingSinceNow()
	}
	pause := ""
	if !p.closeBehind(to) {
		pause = fmt.Sprintf("; that has still to receive what the primary had a while ago, and nobody can write until it has, for maxSwitchoverDelay (%d s) at most", p.c.Spec.MaxSwitchoverDelay)
	}
	if behind := p.s.instance(to).Report.MySQL.Replication.SecondsBehind; behind != nil && *behind > behindAtMost {
		pause = fmt.Sprintf("; that is %d s behind, and nobody can write until it has applied what it lacks, for maxSwitchoverDelay (%d s) at most", *behind, p.c.Spec.MaxSwitchoverDelay)
	}
	p.start(api.TransitionSwitchover, api.CauseAsked, to, "asked for")
	p.event(api.EventSwitchoverStarted, "the primary moves from %s to %s%s", p.st.CurrentPrimary, to, pause)
	p.moves(p.st.PrimaryTransition)
	return true
}

// settling tells that more is known of an instance in a moment: its server was started a moment ago and connects to the primary, or
// nobody has read it yet, as when the operator has just begun.
func (i *Instance) settling(now time.Time) bool {
	switch {
	case i == nil || i.Pod == nil || !i.Pod.Running:
		return false
	case i.Report == nil, i.Report.Server.State == protocol.ServerRunning && i.Report.MySQL == nil:
		return i.Unread < protocol.SilentAfter
	}
	// By the date of another machine.
	r := i.Report.MySQL
	return i.running() && r.Replication != nil && r.Replication.IORunning && !r.Replication.Connected && now.Sub(i.Report.Server.Since).Abs() < protocol.SilentAfter
}

// unfit says why an instance may not be the target of a switchover; nothing was demoted yet.
func (p *pass) unfit(name string) string {
	i := p.s.instance(name)
	switch {
	case i == nil || !p.isMember(name):
		return "there is no such instance"
	case i.Pod == nil:
		return "it has no Pod"
	case i.going():
		return "its Pod is being deleted"
	case p.diverged(name):
		return "it has diverged from the primary"
	case i.noRoom() != "":
		return i.noRoom()
	case p.barred(i) != "":
		return "it " + p.barred(i)
	case i.Report == nil:
		return "its instance manager does not answer"
	case !i.joined():
		return "it does not have its data yet"
	case !i.running():
		return "its server is not running"
	case i.Report.MySQL.Replication == nil:
		return "it is not a replica"
	}
	r := i.Report.MySQL.Replication
	switch fault := r.Fault(); {
	case fault != nil && fault.Applier:
		// It keeps a replica from following another primary, too.
		return fault.String()
	case i.source() != p.st.CurrentPrimary:
		return fmt.Sprintf("it replicates from %s, not from the current primary %s", i.source(), p.st.CurrentPrimary)
	case fault != nil:
		return fault.String()
	case !r.IORunning || !r.SQLRunning:
		return "its replication is stopped"
	case !r.Connected:
		return "it has no connection to the current primary"
	case r.SecondsBehind != nil && *r.SecondsBehind > int64(p.c.Spec.MaxSwitchoverDelay):
		return fmt.Sprintf("it is %d s behind, more than maxSwitchoverDelay (%d s)", *r.SecondsBehind, p.c.Spec.MaxSwitchoverDelay)
	case slices.Contains(p.suspects, name):
		return "it may have diverged from the primary, which is being found out"
	}
	return ""
}

// primaryGoing moves the role away from a primary whose Pod is being stopped. Nobody is waited for who is behind: the primary's
// manager gives the role up by itself after smartShutdownTimeout, and what follows then is a failover, which may be held back.
func (p *pass) primaryGoing() bool {
	i := p.primary()
	if i == nil || !i.going() || !p.drains() || p.pending() != nil || !i.writable(p.st.CurrentPrimaryGeneration) {
		return false
	}
	p.outcome(api.PhaseDegraded, api.ReasonInstancesNotReady, "%s is being stopped, and no replica can take over", i.Name)
	p.recheck(time.Second)
	if to := p.bestReplica(nil); to != "" {
		p.start(api.TransitionSwitchover, api.CauseStopping, to, "the primary's Pod is being stopped")
		p.event(api.EventSwitchoverStarted, "the primary moves from %s to %s, because its Pod is being stopped", i.Name, to)
		p.moves(p.st.PrimaryTransition)
	}
	return true
}

// drains reports whether the role is moved away before a primary's Pod ends.
func (p *pass) drains() bool {
	return p.c.Spec.EnableSwitchoverOnDrain == nil || *p.c.Spec.EnableSwitchoverOnDrain
}

// primaryCordoned moves the role away from a healthy primary whose node is about to be emptied.
func (p *pass) primaryCordoned() bool {
	i := p.primary()
	if i == nil || i.Pod == nil || !i.Pod.Cordoned || !p.drains() || p.pending() != nil {
		return false
	}
	elsewhere := func(i *Instance) bool { return !i.Pod.Cordoned && i.Pod.Ready }
	if p.bestReplica(elsewhere) == "" {
		p.note = "the primary's node is cordoned, and no replica on another node can take over"
		return false
	}
	to, why := p.successor(elsewhere)
	if why != "" {
		p.note = "the primary's node is cordoned; " + why
		return false
	}
	p.start(api.TransitionSwitchover, api.CauseCordoned, to, "the primary's node is cordoned")
	p.event(api.EventSwitchoverStarted, "the primary moves from %s to %s, because its node is cordoned", i.Name, to)
	p.moves(p.st.PrimaryTransition)
	return true
}

// behindAtMost is how many seconds a replica may be behind that gets the role when nothing hurries: until it has applied that,
// nobody can write.
const behindAtMost = 10

// caughtUp reports whether a fit replica is no further behind, as its server says, which knows of what it has received alone, and holds
// what is recorded of the primary. The heartbeat would know of both; but it compares the clocks of two machines, and where these differ
// nobody would ever have caught up.
func (p *pass) caughtUp(i *Instance) bool {
	behind := i.Report.MySQL.Replication.SecondsBehind
	return behind != nil && *behind <= behindAtMost && p.closeBehind(i.Name)
}

// successor is who gets the role of a primary that serves until then, or why nobody does now. It is the best replica of those
// that have caught up: what another lacks it would apply while nobody can write.
func (p *pass) successor(may func(*Instance) bool) (to, why string) {
	to = p.bestReplica(func(i *Instance) bool { return may(i) && p.caughtUp(i) })
	if to == "" {
		late := p.names(func(i *Instance) bool { return i.Name != p.st.CurrentPrimary && p.unfit(i.Name) == "" && may(i) })
		if len(late) == 0 {
			return "", "no replica can take over its role"
		}
		p.recheck(lookAgain)
		return "", fmt.Sprintf("the role moves once %s has caught up", strings.Join(late, " or "))
	}
	if until, left := p.failbackPaused(to); until != "" {
		p.recheck(left)
		return "", fmt.Sprintf("the role moves to %s at %s", to, until)
	}
	return to, ""
}

// bestReplica is the fit instance that is least behind, of those that may be; empty when there is none. One on a
// cordoned node comes after all others.
func (p *pass) bestReplica(may func(*Instance) bool) string {
	var best *Instance
	var least uint64
	for n := range p.s.Instances {
		i := &p.s.Instances[n]
		if i.Name == p.st.CurrentPrimary || p.unfit(i.Name) != "" || may != nil && !may(i) {
			continue
		}
		behind := p.lastSeen().Minus(i.Report.MySQL.Executed).Count()
		if best == nil || p.rather(i, behind, best, least) {
			best, least = i, behind
		}
	}
	if best == nil {
		return ""
	}
	return best.Name
}

// rather reports whether an instance is a better target of a switchover than another.
func (p *pass) rather(i *Instance, behind uint64, than *Instance, least uint64) bool {
	switch {
	case i.Pod.Cordoned != than.Pod.Cordoned:
		return than.Pod.Cordoned
	case behind != least:
		return behind < least
	}
	return p.preference(i.Name) < p.preference(than.Name)
}

// lastSeen is what the primary was last seen to have executed.
func (p *pass) lastSeen() gtid.Set {
	if i := p.primary(); i.running() {
		return i.Report.MySQL.Executed
	}
	return p.lastRecorded(p.st.CurrentPrimary)
}
