package core

import (
	"fmt"
	"slices"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	api "cnmsql.co/operator/api/v1alpha1"
)

// Decide returns what is to be remembered and done.
func Decide(s Snapshot) Decision {
	p := begin(&s)
	if s.Cluster.DeletionTimestamp != nil {
		p.d.Rule = "the Cluster is being deleted"
		p.st.Phase, p.st.PhaseReason = api.PhaseDeleting, "its Pods are removed; volumes follow their reclaim policy"
		return p.d
	}
	p.judge()
	for _, r := range PrimaryRules {
		if r.speak(p) {
			p.d.Rule = r.Name
			break
		}
	}
	if p.d.Refresh {
		return Decision{Rule: p.d.Rule, Refresh: true}
	}
	p.members()
	p.routing()
	if a := p.freeLease(); a != nil && s.Lease.Free() {
		p.d.First = append(p.d.First, *a)
	} else if a != nil {
		p.d.First, p.d.FirstOnly = []Action{*a}, true
	}
	for _, a := range []*Action{p.record, p.clear} {
		if a != nil {
			p.d.Actions = append(p.d.Actions, *a)
		}
	}
	p.summarise()
	p.d.Brake = p.brake().left
	p.recheck(recordEvery)
	if s.Patience > 0 {
		p.recheck(s.Patience)
	}
	return p.d
}

// begin is a pass that has looked at nothing yet.
func begin(s *Snapshot) *pass {
	p := &pass{s: s, c: s.Cluster}
	s.Cluster.Status.DeepCopyInto(&p.d.Status)
	p.st = &p.d.Status
	if p.succeeded() {
		s.Lease.Kept, s.Lease.Unchanged = false, api.PrimaryLeaseTTL
	}
	return p
}

// succeeded reports whether a lease which is not renewed is of a former Pod of the only instance, whose present one answers: it
// has the volume, so that the former one serves nobody.
func (p *pass) succeeded() bool {
	l := p.s.Lease
	i := p.s.instance(api.HolderInstance(l.Holder))
	return l.Kept && len(p.s.Instances) == 1 && i != nil && i.Pod != nil && i.Report != nil && l.Holder != api.LeaseHolder(i.Name, i.Pod.UID)
}

// judge finds out what holds before any rule about the primary is asked.
func (p *pass) judge() {
	p.correctTimes()
	p.history()
	p.settle()
	p.watchRuns()
	p.watchRoute()
	p.stretch()
	p.judgeReplicas()
	for n := range p.s.Instances {
		p.takeBack(&p.s.Instances[n])
	}
	p.hibernation()
}

// Rule is one situation in which the question "who is the primary?" can be.
type Rule struct {
	// Name is the situation.
	Name string
	// Does is what follows, and Phases what the Cluster shows then, for the documentation.
	Does   string
	Phases []api.Phase
	speak  func(*pass) bool
}

// PrimaryRules is tried in order; the first that applies speaks. The order is the priority.
var PrimaryRules = []Rule{
	{"the status was lost", "No empty primary is made where volumes, a Lease or the annotations of the last failover tell that there was one. An instance that still writes closes by itself within a minute; until then Blocked (BootstrapRefused). Then, once the lease is free: if all volumes are this Cluster's own, every instance answers, and all hold the same or the Lease's last holder holds all, that one is promoted. Else Blocked, until a person names one and accepts the loss (mysql.cnmsql.co/accept-loss): that is followed as below, if every instance shows that it takes no writes.", []api.Phase{api.PhaseBlocked, api.PhaseFailingOver}, (*pass).statusLost},
	{"no primary yet", "The first instance is named and a bootstrap transition to it is written.", []api.Phase{api.PhaseProvisioning, api.PhaseBlocked}, (*pass).noPrimaryYet},
	{"the first primary is being made", "Waits until the first instance has initialised its server and claimed the role.", []api.Phase{api.PhaseProvisioning, api.PhaseBlocked}, (*pass).bootstrapRunning},
	{"a loss was accepted", "A person named an instance and a loss (mysql.cnmsql.co/accept-loss). Once the primary has failed and its lease is free, and nobody who answers shows that more would be lost: writes a failover transition to that instance, and marks who holds more as diverged. Removes the annotation, followed or refused.", []api.Phase{api.PhaseFailingOver}, (*pass).lossAccepted},
	{"a switchover is running", "Waits for the handoff and the claim. Ends it when it is cancelled, when the target cannot finish, when the old primary has not become read-only within a minute, or at its deadline: the old primary opens again. When the old primary fails before the target holds all that it handed over: elects once its lease is free, without waiting for failoverDelay or failoverPolicy.minTimeBetweenFailovers.", []api.Phase{api.PhaseSwitchover, api.PhaseFailingOver, api.PhaseBlocked}, (*pass).switchoverRunning},
	{"a failover is running", "Waits for the claim; elects again when the chosen instance cannot finish. A primary that has still to stop is waited for, and then one is elected.", []api.Phase{api.PhaseFailingOver, api.PhaseBlocked}, (*pass).failoverRunning},
	{"the Cluster is hibernated", "A person asked for it (mysql.cnmsql.co/hibernation). Nobody is promoted, and no Pod is made. When it is woken, the primary is waited for, for ten minutes at most; a person may ask for another meanwhile.", []api.Phase{api.PhaseHibernated, api.PhaseProvisioning}, (*pass).hibernated},
	{"the primary has failed", "After failoverDelay, when failoverPolicy.minTimeBetweenFailovers does not hold it back (it holds nothing back when the primary is fenced, or a person asks for another), and once its lease is free (it is given back for a primary whose container has ended): reads everybody anew, elects, writes a failover transition. A primary that keeps its lease and does not serve has its Pod stopped, and so has one that does not answer when another is elected, unless it is fenced.", []api.Phase{api.PhaseFailingOver, api.PhaseBlocked, api.PhaseDegraded}, (*pass).primaryFailed},
	{"the primary cannot be reached", "Nothing: the fault may lie between the operator and the primary. Says so. One that replicas hear and no client is led to is relieved as below, and one that renews its lease hands over when another is asked for.", []api.Phase{api.PhaseDegraded, api.PhaseSwitchover, api.PhaseFailingOver}, (*pass).primaryUnreachable},
	{"the primary is fenced", "Waits until its manager has made the server read-only, given the lease back and begun to stop the server, for 15 s and failoverDelay at most; then the primary has failed.", []api.Phase{api.PhaseFailingOver}, (*pass).primaryFenced},
	{"the primary is opening", "Waits until the instance that claimed the role is writable; a switchover that is asked for waits with it.", []api.Phase{api.PhaseFailingOver, api.PhaseSwitchover, api.PhaseProvisioning}, (*pass).primaryOpening},
	{"the primary's Pod is being stopped", "Moves the role to the best replica before the Pod ends, unless enableSwitchoverOnDrain is false.", []api.Phase{api.PhaseSwitchover, api.PhaseDegraded}, (*pass).primaryGoing},
	{"a switchover is asked for", "Validates; refuses and resets targetPrimary, or writes a switchover transition. A target that was not heard yet, or connects to the primary, is waited for, for some seconds.", []api.Phase{api.PhaseSwitchover, api.PhaseReady, api.PhaseDegraded, api.PhaseProvisioning}, (*pass).switchoverAsked},
	{"no client is led to the primary", "It is writable, and its Pod has not been Ready for 15 s and failoverDelay, as when its node is cut off from the API server. If a fit replica's Pod is Ready, and failoverPolicy.minTimeBetweenFailovers does not hold it back: moves the role there. A primary that does not renew its lease cannot be asked for that: it has to stop first, since no instance vouches for it any more, and then another is elected.", []api.Phase{api.PhaseDegraded, api.PhaseSwitchover, api.PhaseFailingOver}, (*pass).primaryUnrouted},
	{"the primary has no room to write", "Says so. If that lasts for 15 s and failoverDelay, and a replica could take over, the primary has failed: the commits of a server on a full volume wait, and it cannot hand over.", []api.Phase{api.PhaseDegraded}, (*pass).primaryStuck},
	{"the primary's node is cordoned", "Moves the role to the best replica on a node that is not, once one of them has caught up, unless enableSwitchoverOnDrain is false. After a move that had to be ended it waits as for a preferred instance.", []api.Phase{api.PhaseSwitchover}, (*pass).primaryCordoned},
	{"the primary is to be restarted", "Once all others have been restarted as was asked for, and one of them has caught up: moves the role to the best replica, unless enableSwitchoverOnDrain is false. After a move that had to be ended it waits as for a preferred instance.", []api.Phase{api.PhaseSwitchover}, (*pass).primaryRestarts},
	{"another instance is preferred", "Moves the role, in a switchover, to the first of failoverPolicy.preferredPrimary that is fit. Not while an instance is being cloned, and after one that had to be ended not for ten minutes, then twice as long each time.", []api.Phase{api.PhaseSwitchover}, (*pass).failBack},
	{"the primary is healthy", "Nothing.", []api.Phase{api.PhaseReady, api.PhaseDegraded, api.PhaseProvisioning}, (*pass).primaryHealthy},
}

// pass is one run of Decide.
type pass struct {
	s  *Snapshot
	c  *api.Cluster
	st *api.ClusterStatus
	d  Decision

	// say is what the rule about the primary wants to be known.
	say outcome
	// last is the last automatic promotion; nil when there was none. unreadable is why it is not known.
	last       *FailoverRecord
	unreadable string
	// record writes its second copy.
	record *Action
	// clear removes an annotation that was answered.
	clear *Action
	// note is what there is to say of a healthy primary.
	note string
	// waiting is what there is to say of instances that wait to be removed, made anew or restarted.
	waiting string
	// suspects hold what the primary may lack, and are not marked before its next report; recordNow reports whether the executed sets
	// are recorded for that, without waiting for their time.
	suspects  []string
	recordNow bool
	// disrupted reports whether this pass already takes something away; at most one such action is done.
	disrupted bool
}

// outcome is what a rule about the primary says of the whole.
type outcome struct {
	phase   api.Phase
	reason  string
	message string
	blocked bool
	// making reports whether instances are being made, in a Cluster that works already.
	making bool
	// keep leaves phase and conditions as they are: nothing is known yet.
	keep bool
}

func (p *pass) outcome(phase api.Phase, reason, format string, args ...any) {
	p.say = outcome{phase: phase, reason: reason, message: fmt.Sprintf(format, args...)}
}

func (p *pass) block(reason, format string, args ...any) {
	p.outcome(api.PhaseBlocked, reason, format, args...)
	p.say.blocked = true
}

func (p *pass) event(reason, format string, args ...any) {
	p.d.Events = append(p.d.Events, Event{Reason: reason, Message: fmt.Sprintf(format, args...)})
}

func (p *pass) warn(reason, format string, args ...any) {
	p.d.Events = append(p.d.Events, Event{Warning: true, Reason: reason, Message: fmt.Sprintf(format, args...)})
}

// done is the event of an action that is done.
func done(reason, format string, args ...any) *Event {
	return &Event{Reason: reason, Message: fmt.Sprintf(format, args...)}
}

func (p *pass) act(a Action) {
	p.d.Actions = append(p.d.Actions, a)
	p.disrupted = p.disrupted || a.Kind == DeletePod || a.Kind == DeleteVolume
}

// recheck asks to look again after d at the latest.
func (p *pass) recheck(d time.Duration) {
	d = max(d, 50*time.Millisecond)
	if p.d.Recheck == 0 || d < p.d.Recheck {
		p.d.Recheck = d
	}
}

func (p *pass) now() metav1.MicroTime { return metav1.NewMicroTime(p.s.Now) }

func (p *pass) pending() *api.PrimaryTransition { return p.st.PendingTransition() }

func (p *pass) primary() *Instance { return p.s.instance(p.st.CurrentPrimary) }

// start writes a transition: from here on the instances act. Without a successor the primary stops, and nobody begins.
func (p *pass) start(kind api.TransitionKind, cause api.TransitionCause, to, why string) {
	t := &api.PrimaryTransition{
		Attempt: p.s.NewAttempt, Kind: kind, From: p.st.CurrentPrimary, To: to,
		Generation: p.st.CurrentPrimaryGeneration + 1, StartedAt: p.now(), Cause: cause, Reason: why,
	}
	if kind == api.TransitionSwitchover {
		deadline := metav1.NewMicroTime(p.s.Now.Add(p.maxSwitchoverDelay()))
		t.Deadline = &deadline
	}
	// That no client is led to the primary counts anew from the end of this.
	p.st.PrimaryTransition, p.st.PrimaryUnroutedSince = t, nil
	if to != "" {
		now := p.now()
		p.st.TargetPrimary, p.st.TargetPrimaryTimestamp = to, &now
	}
}

// settle closes the books on a transition whose target has claimed the role.
func (p *pass) settle() {
	t := p.st.PrimaryTransition
	if t == nil || p.pending() != nil {
		return
	}
	p.st.PrimaryTransition = nil
	if p.st.CurrentPrimary != t.To || p.st.CurrentPrimaryGeneration != t.Generation {
		return
	}
	p.st.Failback = nil
	// The claim was written to the Cluster as it then was, with all instances that had been made.
	p.st.PrimaryKnows = slices.Clone(p.st.InstanceNames)
	from := t.StartedAt.Time
	if since := p.st.PrimaryFailingSince; since != nil && t.Kind == api.TransitionFailover {
		from = since.Time
	}
	claimed := p.claimed(t)
	p.d.Promoted = &Promotion{Cause: t.Cause, Took: max(claimed.Sub(from), 0)}
	p.endStretch(claimed)
	if counts(t) {
		p.last, p.unreadable = &FailoverRecord{At: claimed.UTC().Truncate(time.Second), Target: t.To, Generation: t.Generation}, ""
		p.keepHistory()
	}
	if p.st.PrimaryFailingSince != nil {
		// That was of the former primary; this one has only just claimed the role.
		now := p.now()
		p.st.PrimaryFailingSince = &now
	}
	p.st.PrimaryOpening = nil
	if p.st.TargetPrimary == t.From {
		p.st.TargetPrimary = t.To
	}
	p.event(api.EventPromoted, "%s is the primary (%s, generation %d)", t.To, t.Kind, t.Generation)
}

// claimed is when the target of a transition took the role: a moment ago, unless there was no operator since. Then it is as the target's own
// clock has it, but not before the order for it.
func (p *pass) claimed(t *api.PrimaryTransition) time.Time {
	at := p.st.CurrentPrimaryTimestamp
	switch {
	case at == nil || p.s.Now.Sub(at.Time) < noticeWithin:
		return p.s.Now
	case at.Before(&t.StartedAt):
		return t.StartedAt.Time
	}
	return at.Time
}

func (p *pass) isMember(name string) bool { return slices.Contains(p.st.InstanceNames, name) }

// correctTimes makes the times count from now that lie in the future, where another operator wrote them on a machine
// whose date is ahead: what waits for them would wait until this one's has come there.
func (p *pass) correctTimes() {
	p.correctRecords()
	now, t := p.now(), p.st.PrimaryTransition
	if f := p.st.PrimaryFailingSince; f != nil && f.After(p.s.Now) {
		p.st.PrimaryFailingSince = &now
	}
	if u := p.st.PrimaryUnroutedSince; u != nil && u.After(p.s.Now) {
		p.st.PrimaryUnroutedSince = &now
	}
	if o := p.st.PrimaryOpening; o != nil && o.Since.After(p.s.Now) {
		o.Since = now
	}
	if e := p.st.LastElection; e != nil && e.At.After(p.s.Now) {
		e.At = metav1.NewTime(p.s.Now)
	}
	if e := p.st.LastElection; e != nil && e.WaitingSince != nil && e.WaitingSince.After(p.s.Now) {
		e.WaitingSince = &now
	}
	if t == nil {
		return
	}
	if t.StartedAt.After(p.s.Now) {
		t.StartedAt = now
	}
	if latest := metav1.NewMicroTime(p.s.Now.Add(p.maxSwitchoverDelay())); t.Deadline != nil && t.Deadline.After(latest.Time) {
		t.Deadline = &latest
	}
}

// correctRecords does the same for the times of what is recorded, which would not be recorded again until then.
func (p *pass) correctRecords() {
	if h := p.st.PrimaryHealthySince; h != nil && h.After(p.s.Now) {
		p.st.PrimaryHealthySince = new(p.now())
	}
	records := []*metav1.Time{p.st.GTIDExecutedUpdatedAt, p.st.ReplicationLagUpdatedAt, p.st.LastFailoverSettled}
	if f := p.st.Failback; f != nil {
		records = append(records, &f.EndedAt)
	}
	for _, at := range records {
		if at != nil && at.After(p.s.Now) {
			*at = metav1.NewTime(p.s.Now)
		}
	}
}

func (p *pass) maxSwitchoverDelay() time.Duration {
	return time.Duration(p.c.Spec.MaxSwitchoverDelay) * time.Second
}
