package lifecycle

import (
	"fmt"
	"slices"
	"strings"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/internal/plan"
	"cnmsql.co/operator/controllers/topology/snapshot"
)

// WakeTimeout is how long the primary of a Cluster that is woken is waited for before another may be promoted: the nodes for its
// Pods may have to be made first.
const WakeTimeout = 10 * time.Minute

// Hibernation decides whether the Cluster sleeps. The condition Hibernated is the memory of that: while it is True, and until the
// primary is back, nobody is promoted, whatever becomes of Pods and of the operator meanwhile.
func Hibernation(p *plan.Plan) {
	const kind = api.ConditionHibernated
	text := p.Cluster.Annotations[api.AnnotationHibernation]
	on, known := api.ParseHibernation(text)
	asleep, waking := p.Hibernated(), p.Waking()
	if !known {
		// What nobody understands changes nothing.
		on = asleep
	}
	switch why := sourceProblem(p); {
	case on && (asleep || waking != nil || why == ""):
		if !asleep {
			p.Event(api.EventHibernating, "all instances are stopped, as a person asked; %s stays the primary", p.Status.CurrentPrimary)
		}
		reportHibernation(p)
	case on:
		p.AddWait("to be hibernated; waiting: " + why)
		p.SetCondition(kind, false, api.ReasonHibernationWaits, "waiting: "+why)
	case asleep || waking != nil && !woken(p, waking):
		if asleep {
			p.Event(api.EventWaking, "the instances are made again; %s resumes as the primary", p.Status.CurrentPrimary)
		}
		p.SetCondition(kind, false, api.ReasonWaking, fmt.Sprintf("being woken; %s resumes as the primary once its server is up, and for %d minutes no other is promoted unless a person asks for one (kubectl cnmsql promote %s INSTANCE)",
			p.Status.CurrentPrimary, int(WakeTimeout.Minutes()), p.Cluster.Name))
	case !known:
		problem := fmt.Sprintf("the annotation %s is %q, which is neither on nor off: correct it", api.AnnotationHibernation, text)
		p.AddWait(problem)
		p.SetCondition(kind, false, api.ReasonInvalid, problem)
	default:
		p.RemoveCondition(kind)
	}
}

// reportHibernation says how far it is.
func reportHibernation(p *plan.Plan) {
	reason, text := api.ReasonHibernated, fmt.Sprintf("no instance runs, and all that they have is kept; to wake it: kubectl annotate mysql %s %s-", p.Cluster.Name, api.AnnotationHibernation)
	if left := p.Names(func(i *snapshot.Instance) bool { return i.Pod != nil }); len(left) > 0 {
		reason, text = api.ReasonHibernating, "being stopped, the primary first: "+strings.Join(left, ", ")
	}
	p.SetCondition(api.ConditionHibernated, true, reason, text)
}

// woken tells that the primary is back, or is not waited for any longer: it cannot resume, or a person wants another, and who could
// take over is up.
func woken(p *plan.Plan, waking *metav1.Condition) bool {
	if waking.LastTransitionTime.After(p.Snapshot.Now) {
		waking.LastTransitionTime = metav1.NewTime(p.Snapshot.Now)
	}
	i, left := p.Primary(), WakeTimeout-p.Snapshot.Now.Sub(waking.LastTransitionTime.Time)
	if left <= 0 || p.Pending() != nil || i.Writable(p.Status.CurrentPrimaryGeneration) && !i.Stopping() {
		return true
	}
	p.Recheck(left)
	switch {
	case p.RequestedPrimary() != "":
		return p.Instance(p.RequestedPrimary()).Running()
	case p.Fenced(p.Status.CurrentPrimary) || i.DataGone() || i.Report != nil && i.Report.Role.ResumeRefused != "":
		return othersRun(p)
	}
	return false
}

// othersRun tells that the servers of all others run that can. Who is up first may lack what another holds.
func othersRun(p *plan.Plan) bool {
	return !slices.ContainsFunc(p.Status.InstanceNames, func(name string) bool {
		i := p.Instance(name)
		return name != p.Status.CurrentPrimary && !i.Running() && !i.DataGone() && !needsRepair(p, name)
	})
}

// stopAll deletes the Pods of a Cluster that sleeps, one after the other. The primary's goes first: its manager waits until a
// replica holds all that was committed.
func stopAll(p *plan.Plan) {
	primary := p.Primary()
	for n := range p.Snapshot.Instances {
		i := &p.Snapshot.Instances[n]
		if i.Pod == nil || i.Pod.Terminating || p.Disrupted || i != primary && primary != nil && primary.Pod != nil {
			continue
		}
		p.Act(plan.Action{Kind: plan.DeletePod, Instance: i.Name, PodUID: i.Pod.UID, Why: "the Cluster is hibernated"})
	}
}
