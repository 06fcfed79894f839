package lifecycle

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/internal/plan"
	"cnmsql.co/operator/controllers/topology/snapshot"
)

// ReinitGrace is how long the Pod of an instance whose data go may take to end. There is nothing to be saved.
const ReinitGrace = 10 * time.Second

// RefusalRetention is how long the condition tells of an order that was refused.
const RefusalRetention = 10 * time.Minute

// reinitOrders is what becomes of what the annotation asks for.
type reinitOrders struct {
	// asked are the names in it, left those that stay there.
	asked, left []string
	// refused and waits say why of each instance; done are those whose data are gone.
	refused, waits, done []string
}

func (o *reinitOrders) take(name string) {
	o.left = slices.DeleteFunc(o.left, func(n string) bool { return n == name })
}

// reinitialize makes instances anew that a person named: the Pod and the volume claims are deleted, and then made as those
// of any instance that has none.
//
// The status names what goes before any of it does, by its UID, and until all of it is gone. It forgets that only when
// the annotation does not ask for this instance any more: so each order is followed once, however often the operator
// starts anew in between, and whoever asks again afterwards asks for the new data to be discarded.
func reinitialize(p *plan.Plan) {
	asked := api.ParseReinit(p.Cluster.Annotations[api.AnnotationReinit])
	o := &reinitOrders{asked: asked, left: slices.Clone(asked)}
	for _, r := range slices.Clone(p.Status.Reinit) {
		continueDiscard(p, r.Instance, o)
	}
	for _, name := range o.asked {
		if p.Discarding(name) {
			continue
		}
		switch why, refused := reinitBlocker(p, name); {
		case refused:
			o.take(name)
			o.refused = append(o.refused, fmt.Sprintf("%s is not re-initialised: %s", name, why))
			p.Warn(api.EventReinitRefused, "%s is not re-initialised: %s", name, why)
		case why != "":
			o.waits = append(o.waits, fmt.Sprintf("%s waits to be re-initialised: %s", name, why))
		default:
			startDiscard(p, name)
		}
	}
	if len(o.left) < len(o.asked) {
		p.Act(plan.Action{Kind: plan.RewriteReinit, Instance: p.Cluster.Name, Value: p.Cluster.Annotations[api.AnnotationReinit], Next: api.FormatReinit(o.left), Why: "it was answered"})
	}
	p.AddWait(strings.Join(o.waits, "; "))
	reinitCondition(p, o)
}

// reinitBlocker says what keeps an instance from being made anew; empty when nothing does.
func reinitBlocker(p *plan.Plan, name string) (why string, refused bool) {
	for _, r := range ReinitRules {
		if why := r.keeps(p, name); why != "" {
			return why, r.Refuses
		}
	}
	return "", false
}

// forget is the end of an order.
func forget(p *plan.Plan, name string) {
	p.Status.Reinit = slices.DeleteFunc(p.Status.Reinit, func(r api.ReinitStatus) bool { return r.Instance == name })
	if len(p.Status.Reinit) == 0 {
		p.Status.Reinit = nil
	}
}

// startDiscard writes down what goes, and begins.
func startDiscard(p *plan.Plan, name string) {
	i := p.InstanceOrEmpty(name)
	r := api.ReinitStatus{Instance: name, StartedAt: metav1.NewTime(p.Snapshot.Now)}
	if i.Pod != nil {
		r.PodUID = i.Pod.UID
	}
	for _, v := range i.Volumes {
		r.Claims = append(r.Claims, api.DiscardedClaim{Name: v.Name, UID: v.UID})
	}
	p.Status.Reinit = append(p.Status.Reinit, r)
	lost := ""
	if m := p.Divergence(name); m != nil {
		lost = fmt.Sprintf(", and with them %d transactions that the primary does not hold (%s)", m.Count, m.GTIDSet)
	} else if more := p.LastRecorded(name).Minus(p.LastSeen()); !i.Running() && !more.IsEmpty() {
		lost = fmt.Sprintf(", and with them what it was last seen to hold and the primary does not (%s)", more)
	}
	p.Event(api.EventReinitialising, "%s is re-initialised as was asked for: its Pod and its volume claims are deleted%s; it is cloned anew from %s%s",
		name, lost, p.Status.CurrentPrimary, p.Standing(name).OutageWarning())
	discard(p, i)
}

// continueDiscard goes on with what the status names of an instance.
func continueDiscard(p *plan.Plan, name string, o *reinitOrders) {
	i := p.InstanceOrEmpty(name)
	switch {
	case !p.IsMember(name) || name == p.Status.LeavingInstance:
		forget(p, name)
	case p.Discarded(i) && slices.Contains(o.asked, name):
		o.take(name)
	case p.Discarded(i):
		forget(p, name)
		o.done = append(o.done, name)
		p.Event(api.EventDataDiscarded, "the data of %s are gone; it is made anew", name)
	case intact(p, i) && sourceProblem(p) != "":
		// Not while nobody is known who could be cloned in its place.
		CancelUnsafeReinit(p, i)
	default:
		discard(p, i)
	}
}

// CancelUnsafeReinit forgets what goes of an instance as long as nothing is lost yet, when nobody could be cloned in its place: these
// may be the last data. The order waits where it was written, or is refused. It comes before the rules about the primary,
// and again after them. A primary that merely does not answer, as none does that was not asked yet, is waited for.
func CancelUnsafeReinit(p *plan.Plan, i *snapshot.Instance) {
	if !intact(p, i) {
		return
	}
	if lost := sourceProblem(p) != "" && !p.Judge.Primary().Unreachable; lost || p.Fenced(i.Name) {
		forget(p, i.Name)
	}
}

// intact tells that nothing that the status names has begun to go but the Pod, which can be made again.
func intact(p *plan.Plan, i *snapshot.Instance) bool {
	r, there := p.Status.Discarding(i.Name), p.DiscardedVolumes(i)
	return r != nil && len(there) > 0 && len(there) == len(r.Claims) && !slices.ContainsFunc(there, func(v snapshot.Volume) bool { return v.Terminating })
}

// discard deletes what is still there of an instance whose data go, all of it at once: while the Pod is there Kubernetes
// keeps its claims.
func discard(p *plan.Plan, i *snapshot.Instance) {
	const why = "a person asked for it to be made anew"
	if p.Disrupted {
		return
	}
	if i.Pod != nil && (!i.Pod.Terminating || time.Duration(i.Pod.GraceSeconds)*time.Second > ReinitGrace) {
		p.Act(plan.Action{Kind: plan.DeletePod, Instance: i.Name, PodUID: i.Pod.UID, Grace: ReinitGrace, Why: why})
	}
	for _, v := range p.DiscardedVolumes(i) {
		if !v.Terminating {
			p.Act(plan.Action{Kind: plan.DeleteVolume, Instance: i.Name, Volume: v.Name, VolumeUID: v.UID, Why: why})
		}
	}
}

// DiscardProgress says what of an instance still has to go.
func DiscardProgress(p *plan.Plan, i *snapshot.Instance) string {
	text := i.Name + " is being re-initialised"
	if i.Pod != nil {
		return text + ": waiting for its Pod to end"
	}
	var names []string
	for _, v := range p.DiscardedVolumes(i) {
		names = append(names, v.Name)
	}
	if len(names) > 0 {
		return text + ": waiting for its volume claims to go: " + strings.Join(names, ", ")
	}
	return text
}

// reinitCondition tells what became of the last order.
func reinitCondition(p *plan.Plan, o *reinitOrders) {
	const kind = api.ConditionReinitFollowed
	last := meta.FindStatusCondition(p.Status.Conditions, kind)
	switch {
	case len(o.refused) > 0:
		// Its time is that of the last refusal.
		p.RemoveCondition(kind)
		p.SetCondition(kind, false, api.ReasonReinitRefused, strings.Join(slices.Concat(o.refused, o.waits), "; "))
	case len(p.Status.Reinit) > 0:
		var all []string
		for _, r := range p.Status.Reinit {
			all = append(all, r.Instance+" is being re-initialised")
		}
		p.SetCondition(kind, true, api.ReasonReinitialising, strings.Join(append(all, o.waits...), "; "))
	case len(o.done) > 0:
		p.SetCondition(kind, true, api.ReasonReinitialised, fmt.Sprintf("the data of %s are gone; it is made anew", strings.Join(o.done, ", ")))
	case len(o.waits) > 0:
		p.SetCondition(kind, false, api.ReasonReinitWaits, strings.Join(o.waits, "; "))
	case last == nil || last.Reason == api.ReasonReinitialised:
	case last.Reason == api.ReasonReinitRefused && p.Snapshot.Now.Sub(last.LastTransitionTime.Time) < RefusalRetention:
		p.Recheck(RefusalRetention - p.Snapshot.Now.Sub(last.LastTransitionTime.Time))
	default:
		p.RemoveCondition(kind)
	}
}
