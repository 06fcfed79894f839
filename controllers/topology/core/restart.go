package core

import (
	"fmt"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/api/meta"

	api "cnmsql.co/operator/api/v1alpha1"
)

// restartOrder is what a person asks for now.
func (p *pass) restartOrder() api.RestartOrder {
	return api.ParseRestart(p.c.Annotations[api.AnnotationRestart])
}

// toRestart tells that an instance has not been restarted yet as was asked for. Each Pod carries the order that there was
// when it was made: so each order is followed once, however often the operator starts anew in between.
func (p *pass) toRestart(i *Instance) bool {
	o := p.restartOrder()
	return i != nil && i.Pod != nil && p.isMember(i.Name) && o.Means(i.Name) && i.Pod.RestartOrder != o.Value
}

// restartsLeft are the instances that are still to be restarted: the replicas, and then the primary. One that is in trouble
// already comes first: nothing more is lost by it, and it may be back before the next one is taken.
func (p *pass) restartsLeft() []string {
	left := slices.DeleteFunc(slices.Clone(p.st.InstanceNames), func(name string) bool { return !p.toRestart(p.s.instance(name)) })
	turn := func(name string) int {
		i := p.s.instance(name)
		message, _ := trouble(i)
		switch {
		case name == p.st.CurrentPrimary:
			return 2
		case message == "" && !p.unreached(i) && !p.cannotAcknowledge(i) && !p.heldBack(i):
			return 1
		}
		return 0
	}
	slices.SortStableFunc(left, func(a, b string) int { return turn(a) - turn(b) })
	return left
}

// restart deletes the Pod of the next instance that is to be restarted, when all others are well. The primary comes last,
// and where another can take the role it is a replica by then.
func (p *pass) restart() {
	left, why := p.restartsLeft(), ""
	if len(left) > 0 {
		why = p.restartNext(p.s.instance(left[0]))
	}
	p.restartCondition(left, why)
}

// restartNext says what is waited for; empty when the Pod is being deleted.
func (p *pass) restartNext(i *Instance) string {
	if i.going() {
		return ""
	}
	if why := p.keptFromRestart(i.Name); why != "" {
		return why
	}
	if p.handsOver(i) {
		_, why := p.successor(ready)
		if why != "" && p.bestReplica(ready) == "" {
			// Its replicas may be beyond repair until it is restarted, as after a change of the MySQL series.
			why += " (repair a replica, or set spec.enableSwitchoverOnDrain to false to restart the primary in place, with downtime)"
		}
		return why
	}
	p.act(Action{Kind: DeletePod, Instance: i.Name, PodUID: i.Pod.UID, Why: "a person asked for a restart",
		Done: done(api.EventRestarting, "the Pod %s is deleted and made again: a restart was asked for%s", i.Name, p.ackNote(i.Name))})
	return ""
}

// handsOver tells that an instance gives its role to another before it is restarted.
func (p *pass) handsOver(i *Instance) bool {
	return i.Name == p.st.CurrentPrimary && len(p.st.InstanceNames) > 1 && p.drains()
}

// ready tells that an instance's Pod is.
func ready(i *Instance) bool { return i.Pod.Ready }

// keptFromRestart says what keeps an instance from being restarted now; empty when nothing does.
func (p *pass) keptFromRestart(name string) string {
	for _, keeps := range []func(*pass, string) string{primaryChanges, sourceNotWell, notMakeable, asksItsServer, oneAtATime, anotherIsNotReady} {
		if why := keeps(p, name); why != "" {
			return why
		}
	}
	return ""
}

// anotherIsNotReady keeps two from being away at once, and the primary from being without acknowledgements. One that no restart
// mends is not waited for; one that does not start, or does not reach the primary, is: it may have been restarted into that.
func anotherIsNotReady(p *pass, name string) string {
	this := p.s.instance(name)
	problem, _ := trouble(this)
	if p.unreached(this) || problem != "" && !this.running() {
		// It serves nobody, and the others may be waiting for their own restart.
		return ""
	}
	var away []string
	for _, other := range p.st.InstanceNames {
		i := p.s.instance(other)
		if other == name || other == p.st.CurrentPrimary || p.covers(i, this) || p.awaitsNewSeries(i) {
			continue
		}
		if p.discards(other) || !p.unmended(other) || p.unreached(i) {
			away = append(away, other)
		}
	}
	if len(away) == 0 {
		return ""
	}
	return strings.Join(away, ", ") + " is not back yet"
}

// covers reports whether a replica serves reads and acknowledges commits, as far as the restarted instance does.
func (p *pass) covers(i, restarted *Instance) bool {
	if !p.serves(i) {
		return false
	}
	reads := i.Pod.Ready || p.heldBack(i) && p.heldBack(restarted)
	acks := !p.c.SemiSyncEnabled() || i.Report.MySQL.SemiSync.ReplicaActive || p.cannotAcknowledge(i) && p.cannotAcknowledge(restarted)
	return reads && acks
}

// awaitsNewSeries reports whether an instance cannot be cloned until the primary runs the MySQL series of the spec.
func (p *pass) awaitsNewSeries(i *Instance) bool {
	return i.dataGone() && otherSeries(p, "") != ""
}

// primaryRestarts moves the role away from a primary that is the last to be restarted.
func (p *pass) primaryRestarts() bool {
	left := p.restartsLeft()
	if len(left) == 0 || left[0] != p.st.CurrentPrimary || !p.handsOver(p.primary()) || p.keptFromRestart(left[0]) != "" {
		return false
	}
	to, why := p.successor(ready)
	if why != "" {
		return false
	}
	p.start(api.TransitionSwitchover, api.CauseRestart, to, "the primary is to be restarted")
	p.event(api.EventSwitchoverStarted, "the primary moves from %s to %s, because it is to be restarted", left[0], to)
	p.moves(p.st.PrimaryTransition)
	return true
}

// restartCondition tells how far the order is.
func (p *pass) restartCondition(left []string, why string) {
	const kind = api.ConditionRestartFollowed
	before := meta.FindStatusCondition(p.st.Conditions, kind)
	unknown := slices.DeleteFunc(slices.Clone(p.restartOrder().Instances), p.isMember)
	if p.restartOrder().Value == "" {
		p.noCondition(kind)
		return
	}
	switch names := strings.Join(left, ", "); {
	case len(left) > 0 && why != "":
		text := fmt.Sprintf("to be restarted, one after the other: %s; waiting: %s", names, why)
		p.waits(text)
		p.condition(kind, false, api.ReasonRestartWaits, text)
	case len(left) > 0:
		p.condition(kind, true, api.ReasonRestarting, "to be restarted, one after the other: "+names)
	case len(unknown) > 0:
		p.condition(kind, false, api.ReasonUnknownInstance, fmt.Sprintf("the annotation %s names %s, which is no instance: correct it", api.AnnotationRestart, strings.Join(unknown, ", ")))
	case before != nil && (before.Reason == api.ReasonRestarting || before.Reason == api.ReasonRestartWaits):
		p.condition(kind, true, api.ReasonRestarted, "all that were to be restarted have a new Pod")
		p.event(api.EventRestarted, "all that were to be restarted have a new Pod")
	default:
		p.condition(kind, true, api.ReasonRestarted, "all that were to be restarted have a new Pod")
	}
}
