package core

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	api "cnmsql.co/operator/api/v1alpha1"
)

// reinitGrace is how long the Pod of an instance whose data go may take to end. There is nothing to be saved.
const reinitGrace = 10 * time.Second

// refusalKept is how long the condition tells of an order that was refused.
const refusalKept = 10 * time.Minute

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

// reinitialise makes instances anew that a person named: the Pod and the volume claims are deleted, and then made as those
// of any instance that has none.
//
// The status names what goes before any of it does, by its UID, and until all of it is gone. It forgets that only when
// the annotation does not ask for this instance any more: so each order is followed once, however often the operator
// starts anew in between, and whoever asks again afterwards asks for the new data to be discarded.
func (p *pass) reinitialise() {
	asked := api.ParseReinit(p.c.Annotations[api.AnnotationReinit])
	o := &reinitOrders{asked: asked, left: slices.Clone(asked)}
	for _, r := range slices.Clone(p.st.Reinit) {
		p.discardOn(r.Instance, o)
	}
	for _, name := range o.asked {
		if p.discards(name) {
			continue
		}
		switch why, refused := p.keptFromReinit(name); {
		case refused:
			o.take(name)
			o.refused = append(o.refused, fmt.Sprintf("%s is not re-initialised: %s", name, why))
			p.warn(api.EventReinitRefused, "%s is not re-initialised: %s", name, why)
		case why != "":
			o.waits = append(o.waits, fmt.Sprintf("%s waits to be re-initialised: %s", name, why))
		default:
			p.discardFirst(name)
		}
	}
	if len(o.left) < len(o.asked) {
		p.act(Action{Kind: RewriteReinit, Instance: p.c.Name, Value: p.c.Annotations[api.AnnotationReinit], Next: api.FormatReinit(o.left), Why: "it was answered"})
	}
	p.waits(strings.Join(o.waits, "; "))
	p.reinitCondition(o)
}

// keptFromReinit says what keeps an instance from being made anew; empty when nothing does.
func (p *pass) keptFromReinit(name string) (why string, refused bool) {
	for _, r := range ReinitRules {
		if why := r.keeps(p, name); why != "" {
			return why, r.Refuses
		}
	}
	return "", false
}

// discards tells that the data of an instance go.
func (p *pass) discards(name string) bool { return p.st.Discarding(name) != nil }

// discarded tells that they are gone.
func (p *pass) discarded(i *Instance) bool {
	r := p.st.Discarding(i.Name)
	return r != nil && len(p.doomed(i)) == 0 && (i.Pod == nil || i.Pod.UID != r.PodUID)
}

// doomed are the volume claims that go and are still there.
func (p *pass) doomed(i *Instance) []Volume {
	r := p.st.Discarding(i.Name)
	return slices.DeleteFunc(slices.Clone(i.Volumes), func(v Volume) bool { return !r.Names(v.Name, v.UID) })
}

// forget is the end of an order.
func (p *pass) forget(name string) {
	p.st.Reinit = slices.DeleteFunc(p.st.Reinit, func(r api.ReinitStatus) bool { return r.Instance == name })
	if len(p.st.Reinit) == 0 {
		p.st.Reinit = nil
	}
}

// discardFirst writes down what goes, and begins.
func (p *pass) discardFirst(name string) {
	i := p.orNothing(name)
	r := api.ReinitStatus{Instance: name, StartedAt: metav1.NewTime(p.s.Now)}
	if i.Pod != nil {
		r.PodUID = i.Pod.UID
	}
	for _, v := range i.Volumes {
		r.Claims = append(r.Claims, api.DiscardedClaim{Name: v.Name, UID: v.UID})
	}
	p.st.Reinit = append(p.st.Reinit, r)
	lost := ""
	if m := p.mark(name); m != nil {
		lost = fmt.Sprintf(", and with them %d transactions that the primary does not hold (%s)", m.Count, m.GTIDSet)
	} else if more := p.lastRecorded(name).Minus(p.lastSeen()); !i.running() && !more.IsEmpty() {
		lost = fmt.Sprintf(", and with them what it was last seen to hold and the primary does not (%s)", more)
	}
	p.event(api.EventReinitialising, "%s is re-initialised as was asked for: its Pod and its volume claims are deleted%s; it is cloned anew from %s%s",
		name, lost, p.st.CurrentPrimary, p.ackNote(name))
	p.discard(i)
}

// discardOn goes on with what the status names of an instance.
func (p *pass) discardOn(name string, o *reinitOrders) {
	i := p.orNothing(name)
	switch {
	case !p.isMember(name) || name == p.st.LeavingInstance:
		p.forget(name)
	case p.discarded(i) && slices.Contains(o.asked, name):
		o.take(name)
	case p.discarded(i):
		p.forget(name)
		o.done = append(o.done, name)
		p.event(api.EventDataDiscarded, "the data of %s are gone; it is made anew", name)
	case p.intact(i) && p.sourceTrouble() != "":
		// Not while nobody is known who could be cloned in its place.
		p.takeBack(i)
	default:
		p.discard(i)
	}
}

// takeBack forgets what goes of an instance as long as nothing is lost yet, when nobody could be cloned in its place: these
// may be the last data. The order waits where it was written, or is refused. It comes before the rules about the primary,
// and again after them. A primary that merely does not answer, as none does that was not asked yet, is waited for.
func (p *pass) takeBack(i *Instance) {
	if !p.intact(i) {
		return
	}
	if lost := p.sourceTrouble() != "" && p.evidence(p.primary()).state != unreachable; lost || p.fenced(i.Name) {
		p.forget(i.Name)
	}
}

// intact tells that nothing that the status names has begun to go but the Pod, which can be made again.
func (p *pass) intact(i *Instance) bool {
	r, there := p.st.Discarding(i.Name), p.doomed(i)
	return r != nil && len(there) > 0 && len(there) == len(r.Claims) && !slices.ContainsFunc(there, func(v Volume) bool { return v.Terminating })
}

// discard deletes what is still there of an instance whose data go, all of it at once: while the Pod is there Kubernetes
// keeps its claims.
func (p *pass) discard(i *Instance) {
	const why = "a person asked for it to be made anew"
	if p.disrupted {
		return
	}
	if i.Pod != nil && (!i.Pod.Terminating || time.Duration(i.Pod.GraceSeconds)*time.Second > reinitGrace) {
		p.act(Action{Kind: DeletePod, Instance: i.Name, PodUID: i.Pod.UID, Grace: reinitGrace, Why: why})
	}
	for _, v := range p.doomed(i) {
		if !v.Terminating {
			p.act(Action{Kind: DeleteVolume, Instance: i.Name, Volume: v.Name, VolumeUID: v.UID, Why: why})
		}
	}
}

// discardProgress says what of an instance still has to go.
func (p *pass) discardProgress(i *Instance) string {
	text := i.Name + " is being re-initialised"
	if i.Pod != nil {
		return text + ": waiting for its Pod to end"
	}
	var names []string
	for _, v := range p.doomed(i) {
		names = append(names, v.Name)
	}
	if len(names) > 0 {
		return text + ": waiting for its volume claims to go: " + strings.Join(names, ", ")
	}
	return text
}

// orNothing is an instance, also one of which there is nothing.
func (p *pass) orNothing(name string) *Instance {
	if i := p.s.instance(name); i != nil {
		return i
	}
	return &Instance{Name: name}
}

// reinitCondition tells what became of the last order.
func (p *pass) reinitCondition(o *reinitOrders) {
	const kind = api.ConditionReinitFollowed
	last := meta.FindStatusCondition(p.st.Conditions, kind)
	switch {
	case len(o.refused) > 0:
		// Its time is that of the last refusal.
		p.noCondition(kind)
		p.condition(kind, false, api.ReasonReinitRefused, strings.Join(slices.Concat(o.refused, o.waits), "; "))
	case len(p.st.Reinit) > 0:
		var all []string
		for _, r := range p.st.Reinit {
			all = append(all, r.Instance+" is being re-initialised")
		}
		p.condition(kind, true, api.ReasonReinitialising, strings.Join(append(all, o.waits...), "; "))
	case len(o.done) > 0:
		p.condition(kind, true, api.ReasonReinitialised, fmt.Sprintf("the data of %s are gone; it is made anew", strings.Join(o.done, ", ")))
	case len(o.waits) > 0:
		p.condition(kind, false, api.ReasonReinitWaits, strings.Join(o.waits, "; "))
	case last == nil || last.Reason == api.ReasonReinitialised:
	case last.Reason == api.ReasonReinitRefused && p.s.Now.Sub(last.LastTransitionTime.Time) < refusalKept:
		p.recheck(refusalKept - p.s.Now.Sub(last.LastTransitionTime.Time))
	default:
		p.noCondition(kind)
	}
}
