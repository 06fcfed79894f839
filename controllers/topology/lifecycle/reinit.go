package lifecycle

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/plan"
	"cnmsql.co/operator/controllers/topology/snapshot"
	"cnmsql.co/operator/internal/requests"
)

// ReinitGrace is the grace period of a Pod whose data is discarded. It has nothing to save.
const ReinitGrace = 10 * time.Second

// RefusalRetention is how long the condition reports a refused request.
const RefusalRetention = 10 * time.Minute

// reinitOrders tracks the requests in the reinit annotation.
type reinitOrders struct {
	// asked are the names in the annotation, and taken those to remove from it.
	asked, taken []string
	// refused and waits hold a message per instance. done lists the instances whose data is gone.
	refused, waits, done []string
}

func (o *reinitOrders) take(name string) {
	o.taken = append(o.taken, name)
}

// reinitialize re-clones the instances that the user named, and then those that failoverPolicy.autoReinit allows. Their
// Pods and PVCs are deleted, then created like any that are missing.
//
// The status lists the objects by UID before the first is deleted and until all are gone. The entry is dropped only
// once the annotation no longer names the instance. So each request is followed once, even if the operator restarts,
// and only a new request discards the new data.
func reinitialize(p *plan.Plan) {
	asked := api.ParseReinit(p.Cluster.Annotations[api.AnnotationReinit])
	o := &reinitOrders{asked: asked}
	for _, r := range slices.Clone(p.Status.Reinit) {
		continueDiscard(p, r.Instance, o)
	}
	for _, name := range o.asked {
		if p.Discarding(name) {
			if intact(p, p.InstanceOrEmpty(name)) && requests.Reinit(p.Cluster, name).Refusal(p.Cluster) != "" {
				o.take(name) // it must not outlast a re-clone that is cancelled
			}
			continue
		}
		switch why, refused := reinitBlocker(p, name); {
		case refused:
			o.take(name)
			o.refused = append(o.refused, fmt.Sprintf("%s cannot be re-cloned: %s", name, why))
			p.Warn(api.EventReinitRefused, "%s cannot be re-cloned: %s", name, why)
		case why != "":
			o.waits = append(o.waits, fmt.Sprintf("%s is waiting to be re-cloned: %s", name, why))
		default:
			startDiscard(p, name, "", "as requested")
		}
	}
	startRepairs(p)
	if len(o.taken) > 0 {
		p.Act(plan.Action{Kind: plan.RewriteReinit, Instance: p.Cluster.Name, Value: p.Cluster.Annotations[api.AnnotationReinit], Next: requests.WithoutReinit(p.Cluster, o.taken...), Why: "the request was handled"})
	}
	p.AddWait(strings.Join(o.waits, "; "))
	reinitCondition(p, o)
}

// reinitBlocker returns what blocks a re-clone; empty when nothing does.
func reinitBlocker(p *plan.Plan, name string) (why string, refused bool) {
	if why := requests.Reinit(p.Cluster, name).Refusal(p.Cluster); why != "" {
		return why, true
	}
	for _, r := range ReinitRules {
		if why := r.keeps(p, name); why != "" {
			return why, r.Refuses
		}
	}
	return "", false
}

// forget drops an instance's entry from status.reinit.
func forget(p *plan.Plan, name string) {
	p.Status.Reinit = slices.DeleteFunc(p.Status.Reinit, func(r api.ReinitStatus) bool { return r.Instance == name })
	if len(p.Status.Reinit) == 0 {
		p.Status.Reinit = nil
	}
}

// startDiscard records the objects to delete, and starts deleting them. cause is empty for a request. why completes the
// event's first words.
func startDiscard(p *plan.Plan, name string, cause api.ReinitCause, why string) {
	i := p.InstanceOrEmpty(name)
	r := api.ReinitStatus{Instance: name, StartedAt: metav1.NewTime(p.Snapshot.Now), Cause: cause}
	if i.Pod != nil {
		r.PodUID = i.Pod.UID
	}
	for _, v := range i.Volumes {
		r.Claims = append(r.Claims, api.DiscardedClaim{Name: v.Name, UID: v.UID})
	}
	p.Status.Reinit = append(p.Status.Reinit, r)
	lost := ""
	if m := p.Divergence(name); m != nil {
		lost = fmt.Sprintf(", including %d transactions that the primary does not have (%s)", m.Count, m.GTIDSet)
	} else if more := p.LastRecorded(name).Minus(p.LastSeen()); !i.Running() && !more.IsEmpty() {
		lost = fmt.Sprintf(", including transactions last recorded on it that the primary does not have (%s)", more)
	}
	p.Event(api.EventReinitialising, "re-cloning %s %s: its Pod and PVCs are deleted%s; the primary is %s%s",
		name, why, lost, p.Status.CurrentPrimary, p.Standing(name).OutageWarning())
	discard(p, i)
}

// continueDiscard continues the re-clone that the status records for an instance.
func continueDiscard(p *plan.Plan, name string, o *reinitOrders) {
	i := p.InstanceOrEmpty(name)
	if slices.Contains(o.asked, name) && !intact(p, i) {
		// Until now the re-clone could be cancelled, and the request had to stay open.
		requests.Reinit(p.Cluster, name).Record(p.Status)
	}
	switch {
	case !p.IsMember(name) || name == p.Status.LeavingInstance:
		forget(p, name)
	case p.Discarded(i) && slices.Contains(o.asked, name):
		o.take(name)
	case p.Discarded(i):
		forget(p, name)
		o.done = append(o.done, name)
		p.Event(api.EventDataDiscarded, "the data of %s was discarded; a new clone follows", name)
	case intact(p, i) && sourceProblem(p) != "":
		// Do not delete data while there is no clone source.
		CancelUnsafeReinit(p, i)
	default:
		discard(p, i)
	}
}

// CancelUnsafeReinit cancels a re-clone that has deleted no data yet if there is no clone source: this may be the last
// copy. The request then waits in the annotation, or is refused. It runs before and after the primary rules. It waits
// for a primary that is merely unreachable, as is every primary before its first query.
func CancelUnsafeReinit(p *plan.Plan, i *snapshot.Instance) {
	if !intact(p, i) {
		return
	}
	if lost := sourceProblem(p) != "" && !p.Judge.Primary().Unreachable; lost || p.Fenced(i.Name) {
		forget(p, i.Name)
	}
}

// intact reports whether no PVC listed in the status is being deleted yet. The Pod does not count: it can be recreated.
func intact(p *plan.Plan, i *snapshot.Instance) bool {
	r, there := p.Status.Discarding(i.Name), p.DiscardedVolumes(i)
	return r != nil && len(there) > 0 && len(there) == len(r.Claims) && !slices.ContainsFunc(there, func(v snapshot.Volume) bool { return v.Terminating })
}

// discard deletes the remaining Pod and PVCs of an instance together, because Kubernetes keeps a PVC while its Pod
// exists.
func discard(p *plan.Plan, i *snapshot.Instance) {
	if p.Disrupted {
		return
	}
	why := "a re-clone was requested"
	if cause := p.Status.Discarding(i.Name).Cause; cause != "" {
		why = "failoverPolicy.autoReinit lists " + string(cause)
	}
	if p.Standing(i.Name).Replica().Counted {
		// It needs time to leave its group: killing a member can cost the majority.
		if i.Pod != nil && !i.Pod.Terminating {
			p.Act(plan.Action{Kind: plan.DeletePod, Instance: i.Name, PodUID: i.Pod.UID, Why: why})
		}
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

// DiscardProgress describes what is still to be deleted.
func DiscardProgress(p *plan.Plan, i *snapshot.Instance) string {
	text := i.Name + " is being re-cloned"
	if i.Pod != nil {
		return text + ": waiting for its Pod to terminate"
	}
	var names []string
	for _, v := range p.DiscardedVolumes(i) {
		names = append(names, v.Name)
	}
	if len(names) > 0 {
		return text + ": waiting for its PVCs to be deleted: " + strings.Join(names, ", ")
	}
	return text
}

// reinitCondition reports the result of the last request.
func reinitCondition(p *plan.Plan, o *reinitOrders) {
	const kind = api.ConditionReinitFollowed
	last := meta.FindStatusCondition(p.Status.Conditions, kind)
	switch {
	case len(o.refused) > 0:
		// The transition time is that of the last refusal.
		p.RemoveCondition(kind)
		p.SetCondition(kind, false, api.ReasonReinitRefused, strings.Join(slices.Concat(o.refused, o.waits), "; "))
	case len(p.Status.Reinit) > 0:
		var all []string
		for _, r := range p.Status.Reinit {
			all = append(all, r.Instance+" is being re-cloned")
		}
		p.SetCondition(kind, true, api.ReasonReinitialising, strings.Join(append(all, o.waits...), "; "))
	case len(o.done) > 0:
		p.SetCondition(kind, true, api.ReasonReinitialised, fmt.Sprintf("the data of %s was discarded; a new clone follows", strings.Join(o.done, ", ")))
	case len(o.waits) > 0:
		p.SetCondition(kind, false, api.ReasonReinitWaits, strings.Join(o.waits, "; "))
	case last == nil || last.Reason == api.ReasonReinitialised:
	case last.Reason == api.ReasonReinitRefused && p.Snapshot.Now.Sub(last.LastTransitionTime.Time) < RefusalRetention:
		p.Recheck(RefusalRetention - p.Snapshot.Now.Sub(last.LastTransitionTime.Time))
	default:
		p.RemoveCondition(kind)
	}
}
