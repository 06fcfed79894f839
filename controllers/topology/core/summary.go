package core

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	api "cnmsql.co/operator/api/v1alpha1"
)

// summarise says in the status what all of it means.
func (p *pass) summarise() {
	st := p.st
	st.ObservedGeneration = p.c.Generation
	st.Flavor, st.Image = p.c.Spec.Flavor, p.c.Spec.ImageName
	p.recordVersion()
	st.Instances = int32(len(st.InstanceNames)) // #nosec G115 -- at most 100
	st.LabelSelector = api.LabelCluster + "=" + p.c.Name
	st.ReadyInstances = 0
	for _, i := range p.s.Instances {
		if p.isMember(i.Name) && i.ready() && !i.going() {
			st.ReadyInstances++
		}
	}
	if p.say.keep {
		return
	}
	lacking, making := p.lacking()
	complete := st.ReadyInstances == p.c.Spec.Instances && st.Instances == p.c.Spec.Instances && len(lacking) == 0
	if p.say.phase == api.PhaseReady && !complete {
		p.incomplete(lacking, making)
	}
	p.explainWithheld()
	p.explainBlockedWrites()
	if p.say.phase == api.PhaseReady && complete && st.EstablishedAt == nil {
		now := metav1.NewTime(p.s.Now)
		st.EstablishedAt = &now
		p.event(api.EventEstablished, "all %d instances are ready; the primary is %s", st.ReadyInstances, st.CurrentPrimary)
	}
	if p.s.SpecProblem != "" && p.say.message == "" {
		p.say.message = "the specification cannot be carried out: " + p.s.SpecProblem
	}
	if p.c.MaintenanceInProgress() {
		p.also("nodes are being maintained (nodeMaintenanceWindow): no eviction is held back")
	}
	if p.waiting != "" {
		p.also(p.waiting)
	}
	p.explainSilence()
	st.Phase, st.PhaseReason = p.say.phase, p.say.message
	p.conditions()
}

// incomplete sets the outcome of a Cluster whose primary is healthy and whose instances are not all ready.
func (p *pass) incomplete(lacking []string, making bool) {
	p.outcome(api.PhaseDegraded, api.ReasonInstancesNotReady, "%s", strings.Join(lacking, "; "))
	problem := p.firstTrouble()
	// Scaling a healthy Cluster is progress, and a new replica has to catch up. Replacing a lost one is a repair.
	scaling := making && (problem == "" || problem == api.ReasonBehindMaxReadyLag) &&
		slices.Contains([]api.Phase{api.PhaseReady, api.PhaseProvisioning, api.PhaseSwitchover}, p.c.Status.Phase)
	if making {
		p.say.reason, p.say.making = api.ReasonProvisioning, true
	}
	if scaling || making && p.st.EstablishedAt == nil {
		p.say.phase = api.PhaseProvisioning
	}
	if problem != "" && !scaling {
		p.say.reason = problem
	}
}

// silenceShown is for how long a server must have been unread before it is said why its manager gives no report: a quick restart is
// not worth a write.
const silenceShown = 30 * time.Second

// explainSilence says why managers that should answer do not. A replica among them may serve its clients well, and yet cannot be promoted.
func (p *pass) explainSilence() {
	for _, i := range p.s.Instances {
		switch {
		case !i.silent() || i.Silence == "" || i.Pod == nil || !i.Pod.Running || i.going():
		case i.Unread < silenceShown:
			p.recheck(silenceShown - i.Unread)
		default:
			p.also("the operator gets no report from " + i.Name + ": " + i.Silence)
		}
	}
}

// recordVersion notes of which version the data are.
func (p *pass) recordVersion() {
	if i := p.primary(); i.writable(p.st.CurrentPrimaryGeneration) && i.Report.Server.Version != "" {
		p.st.ServerVersion = i.Report.Server.Version
	}
}

// also adds something to what is said of the phase.
func (p *pass) also(text string) { p.say.message = joined(p.say.message, text) }

// waits adds something that is waited for beside the primary.
func (p *pass) waits(text string) { p.waiting = joined(p.waiting, text) }

// joined are two sentences, either of which may be empty.
func joined(a, b string) string { return strings.Trim(a+"; "+b, "; ") }

// nextWaits says what the next new instance waits for; empty when it is about to be made.
func (p *pass) nextWaits() string {
	n := len(p.st.InstanceNames)
	if n == 0 {
		return ""
	}
	if last := p.st.InstanceNames[n-1]; !p.s.instance(last).ready() {
		return ", once " + last + " is Ready"
	}
	if p.s.Lease.Kept {
		return ", once " + p.st.CurrentPrimary + " renews the primary lease"
	}
	if other := otherSeries(p, ""); other != "" {
		return ": " + other
	}
	return ""
}

// lacking says what keeps the Cluster from being complete; making reports whether all of it is instances being added
// or removed.
func (p *pass) lacking() (why []string, making bool) {
	making = true
	for n, name := range p.st.InstanceNames {
		i := p.s.instance(name)
		_, seen := p.st.GTIDExecutedByInstance[name]
		if text := p.lack(name, i, !seen); text != "" {
			why = append(why, text)
			making = making && (!seen || name == p.st.LeavingInstance || n == len(p.st.InstanceNames)-1 && p.neverReady(i))
		}
	}
	if missing := int(p.c.Spec.Instances) - len(p.st.InstanceNames); missing > 0 {
		why = append(why, fmt.Sprintf("%d more to be created", missing)+p.nextWaits())
	}
	if extra := len(p.st.InstanceNames) - int(p.c.Spec.Instances); extra > 0 && len(why) == 0 {
		why = append(why, fmt.Sprintf("%d to be removed", extra))
	}
	return why, making
}

// neverReady reports whether the last instance has yet to be Ready for the first time. Otherwise the Cluster would
// have become complete, or another instance would have been added.
func (p *pass) neverReady(last *Instance) bool {
	scalingUp := p.c.Status.Phase == api.PhaseProvisioning && p.said(api.ReasonProvisioning) &&
		len(p.st.InstanceNames) <= int(p.c.Spec.Instances)
	return p.st.EstablishedAt == nil || scalingUp && last.running()
}

// lack says what is wrong with one instance, which is being made for the first time or not; empty when nothing is.
func (p *pass) lack(name string, i *Instance, first bool) string {
	if message, _ := trouble(i); message != "" {
		return message
	}
	switch {
	case p.discards(name):
		return p.discardProgress(p.orNothing(name))
	case p.st.LeavingInstance == name:
		return name + " is being removed, once others hold all that it holds"
	case p.fenced(name):
		return name + " is fenced"
	case p.diverged(name):
		return fmt.Sprintf("%s has diverged from the primary (%s); kubectl cnmsql reinit %s %s discards its data and makes it anew", name, p.mark(name).GTIDSet, p.c.Name, name)
	case slices.Contains(p.st.ReplicationBrokenInstances, name):
		return name + " " + p.whyBroken(i)
	case i.noRoom() != "":
		return name + " cannot write: " + i.noRoom()
	case p.withheld(i) != "":
		return name + " has no Pod"
	case i == nil || i.Pod == nil || i.Report != nil && i.Report.Provision != nil:
		return progress(name, i)
	case i.going():
		return name + " is being stopped"
	case i.ready():
		return ""
	case p.heldBack(i) && p.primary() != nil && p.primary().Report.AcksMissing():
		return "behind maxReadyLag: " + name + ", as nothing is stamped while commits wait for acknowledgements"
	case p.heldBack(i):
		return "behind maxReadyLag: " + name
	case first:
		return progress(name, i)
	}
	return name + " is not Ready"
}

// firstTrouble is the reason of the first trouble that an instance has; empty when none has any.
func (p *pass) firstTrouble() string {
	for _, name := range p.st.InstanceNames {
		if _, reason := trouble(p.s.instance(name)); reason != "" {
			return reason
		}
	}
	switch {
	case len(p.st.Reinit) > 0:
		return api.ReasonReinitialising
	case len(p.names(func(i *Instance) bool { return p.isMember(i.Name) && i.noRoom() != "" })) > 0:
		return api.ReasonVolumeNotWritable
	case len(p.st.DivergedInstances) > 0:
		return api.ReasonDiverged
	case len(p.st.ReplicationBrokenInstances) > 0:
		return api.ReasonReplicationBroken
	case slices.ContainsFunc(p.st.InstanceNames, p.fenced):
		return api.ReasonFenced
	case len(p.heldBackNames()) > 0:
		return api.ReasonBehindMaxReadyLag
	}
	return ""
}

// ifSo is the message of a condition that is bad when it is true: what is wrong is no news of one that is false.
func ifSo(so bool, message, otherwise string) string {
	if !so {
		return otherwise
	}
	return cmp.Or(message, otherwise)
}

// conditions derives Ready, Progressing, Degraded, FailoverBlocked and UpToDate.
func (p *pass) conditions() {
	phase := p.st.Phase
	message := p.st.PhaseReason
	p.condition(api.ConditionReady, phase == api.PhaseReady, p.say.reason, cmp.Or(message, "a writable primary and every replica are ready"))
	progressing := phase == api.PhaseProvisioning || phase == api.PhaseSwitchover || phase == api.PhaseFailingOver || p.say.making
	p.condition(api.ConditionProgressing, progressing, p.say.reason, ifSo(progressing, message, "nothing is being changed"))
	degraded := phase == api.PhaseDegraded || phase == api.PhaseBlocked || phase == api.PhaseFailingOver
	p.condition(api.ConditionDegraded, degraded, p.say.reason, ifSo(degraded, message, "nothing is missing"))
	blocked, reason := p.say.blocked, p.say.reason
	if !blocked {
		reason, message = api.ReasonNotFailing, "no failover is held back"
	}
	p.condition(api.ConditionFailoverBlocked, blocked, reason, message)
	p.accountsReady()
	p.specValid()
	p.upToDate()
}

// specValid says whether the specification can be carried out, as admission would have.
func (p *pass) specValid() {
	if p.s.SpecProblem == "" {
		p.condition(api.ConditionSpecValid, true, api.ReasonValid, "the specification can be carried out")
		return
	}
	old := meta.FindStatusCondition(p.c.Status.Conditions, api.ConditionSpecValid)
	if old == nil || old.Status != metav1.ConditionFalse || old.Message != p.s.SpecProblem {
		p.warn(api.EventInvalidSpec, "%s", p.s.SpecProblem)
	}
	p.condition(api.ConditionSpecValid, false, api.ReasonInvalid, p.s.SpecProblem)
}

func (p *pass) condition(kind string, is bool, reason, message string) {
	status := metav1.ConditionFalse
	if is {
		status = metav1.ConditionTrue
	}
	meta.SetStatusCondition(&p.st.Conditions, metav1.Condition{
		Type: kind, Status: status, Reason: cmp.Or(reason, api.ReasonReconciled), Message: message,
		ObservedGeneration: p.c.Generation, LastTransitionTime: metav1.NewTime(p.s.Now),
	})
}

// noCondition takes one out of the status. meta.RemoveStatusCondition would copy the list in every pass, also where it is not there.
func (p *pass) noCondition(kind string) {
	p.st.Conditions = slices.DeleteFunc(p.st.Conditions, func(c metav1.Condition) bool { return c.Type == kind })
}
