package lifecycle

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/plan"
	"cnmsql.co/operator/controllers/topology/snapshot"
	"cnmsql.co/operator/controllers/volumes/claims"
)

// WakeTimeout is how long to wait for the primary after hibernation before a replica may be promoted. The nodes may
// have to be created first.
const WakeTimeout = 10 * time.Minute

// Hibernation decides whether the Cluster hibernates. The condition Hibernated persists the decision: while it is True,
// and until the primary is back, no replica is promoted, whatever happens to the Pods or the operator.
func Hibernation(p *plan.Plan) {
	const kind = api.ConditionHibernated
	text := p.Cluster.Annotations[api.AnnotationHibernation]
	on, known := api.ParseHibernation(text)
	// The waits for the Pods to go and for the primary to return count from this time, which another clock may have set.
	if c := meta.FindStatusCondition(p.Status.Conditions, kind); c != nil && c.LastTransitionTime.After(p.Snapshot.Now) {
		c.LastTransitionTime = metav1.NewTime(p.Snapshot.Now)
	}
	asleep, waking := p.Hibernated(), p.Waking()
	if !known {
		// An invalid value changes nothing.
		on = asleep && meta.FindStatusCondition(p.Status.Conditions, kind).Reason != api.ReasonRollingOut
	}
	switch why := cmp.Or(claims.Deleted(p.AllKeptClaims()), sourceProblem(p)); {
	case on && (asleep || waking != nil || why == ""):
		if !asleep {
			p.Event(api.EventHibernating, "stopping all instances as requested; %s", p.Judge.Traits().Asleep)
		}
		reportHibernation(p)
	case stopsForRollout(p):
		text := "stopping all instances for a rollout; " + p.Judge.Traits().Asleep
		if !asleep {
			p.Event(api.EventRestarting, "%s", text)
		}
		p.SetCondition(kind, true, api.ReasonRollingOut, text)
	case on:
		p.AddWait("hibernation is pending: " + why)
		p.SetCondition(kind, false, api.ReasonHibernationWaits, "waiting: "+why)
	case asleep || waking != nil && !woken(p, waking):
		if asleep {
			p.Event(api.EventWaking, "recreating the instances; %s", p.Judge.Traits().Awake)
		}
		p.SetCondition(kind, false, api.ReasonWaking, "waking up; "+p.Judge.Traits().Waking)
	case !known:
		problem := fmt.Sprintf("the annotation %s is %q, but must be on or off", api.AnnotationHibernation, text)
		p.AddWait(problem)
		p.SetCondition(kind, false, api.ReasonInvalid, problem)
	default:
		p.RemoveCondition(kind)
	}
}

// reportHibernation reports the progress of stopping the instances.
func reportHibernation(p *plan.Plan) {
	reason, text := api.ReasonHibernated, fmt.Sprintf("all instances are stopped and their volumes are kept; to wake the Cluster: "+
		"kubectl cnmsql hibernate off %[1]s, or kubectl annotate mysql %[1]s %[2]s-", p.Cluster.Name, api.AnnotationHibernation)
	if left := p.Names(func(i *snapshot.Instance) bool { return i.Pod != nil }); len(left) > 0 {
		reason, text = api.ReasonHibernating, "stopping, primary first: "+strings.Join(left, ", ")
	}
	p.SetCondition(api.ConditionHibernated, true, reason, text)
}

// woken reports whether the wait for the primary is over: it is back, or a successor is up and the primary cannot
// resume or the user requested another.
func woken(p *plan.Plan, waking *metav1.Condition) bool {
	i, left := p.Primary(), WakeTimeout-p.Snapshot.Now.Sub(waking.LastTransitionTime.Time)
	if left <= 0 || p.Pending() != nil || (i.Leads(p.Status) || admitsClients(p, i)) && !i.Stopping() {
		return true
	}
	p.Recheck(left)
	switch {
	case p.RequestedPrimary() != "":
		return p.Instance(p.RequestedPrimary()).Running()
	case p.Fenced(p.Status.CurrentPrimary) || cannotResume(i) || primaryCrowdedOut(p):
		return othersRun(p)
	}
	return false
}

// admitsClients reports whether a primary has resumed, even if a user has made it read-only since. In a group, a
// secondary admits clients too.
func admitsClients(p *plan.Plan, i *snapshot.Instance) bool {
	return !p.Judge.Traits().Quorum && i.Running() && !i.Report.MySQL.Offline
}

// cannotResume reports whether waiting for the primary is futile: its data are gone or damaged, or it refuses.
func cannotResume(i *snapshot.Instance) bool {
	if i.DataGone() {
		return true
	}
	return i.Report != nil && (i.Report.Role.ResumeRefused != "" || (!i.Running() && i.Report.Server.DamagedExits >= damagedAfter))
}

// primaryCrowdedOut reports whether the extra instance of a move leaves no node for the primary.
func primaryCrowdedOut(p *plan.Plan) bool {
	s := p.Snapshot.Storage
	return s != nil && slices.Contains(s.Crowded, p.Status.CurrentPrimary)
}

// othersRun reports whether all other servers that can run are running. The first one up may lack transactions that
// another has.
func othersRun(p *plan.Plan) bool {
	return !slices.ContainsFunc(p.Status.InstanceNames, func(name string) bool {
		i := p.Instance(name)
		return name != p.Status.CurrentPrimary && !i.Running() && !i.DataGone() && !needsRepair(p, name)
	})
}

// startsLast reports whether the Pod of an instance beyond spec.instances must wait for the others while the Cluster wakes.
// There may be no spare node for it, and it must not take the primary's.
func startsLast(p *plan.Plan, name string) bool {
	names := p.Status.InstanceNames
	if p.Waking() == nil || len(names) <= int(p.Cluster.Spec.Instances) || name != names[len(names)-1] ||
		name == p.Status.CurrentPrimary || name == p.RequestedPrimary() {
		return false
	}
	return slices.ContainsFunc(names[:len(names)-1], func(other string) bool {
		i := p.InstanceOrEmpty(other)
		if i.Pod == nil {
			return len(i.MissingVolumes) == 0
		}
		return !i.Pod.Running && i.Pod.Trouble == ""
	})
}

// stopAll deletes the Pods of a hibernating Cluster, one at a time. The primary goes first, because its manager waits
// until a replica has every commit.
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
