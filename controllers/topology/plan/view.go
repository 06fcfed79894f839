package plan

import (
	"slices"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/snapshot"
	"cnmsql.co/operator/internal/mysql/gtid"
)

// View is the read-only part of a Plan.
type View struct {
	Snapshot *snapshot.Snapshot
	// Cluster is the object as it was read, with the stored status. Status is the status as decided so far.
	Cluster *api.Cluster
	Status  *api.ClusterStatus
	// LastFailover is the last automatic promotion; nil when there was none. HistoryProblem is why it is unknown.
	LastFailover   *FailoverRecord
	HistoryProblem string
	// Suspects may have errant transactions. They are not marked before the primary's next report.
	Suspects []string
	// Ahead hold transactions that the primary of a replica cluster lacks, and that its source may have.
	Ahead []string
}

// Stored is the view of the same snapshot before anything was decided.
func (view *View) Stored() *View {
	return &View{Snapshot: view.Snapshot, Cluster: view.Cluster, Status: &view.Cluster.Status}
}

// Instance finds an instance by name; nil when there is none.
func (view *View) Instance(name string) *snapshot.Instance { return view.Snapshot.Instance(name) }

// FailedCondition is the condition if it is False, or else nil.
func (view *View) FailedCondition(kind string) *metav1.Condition {
	if c := meta.FindStatusCondition(view.Status.Conditions, kind); c != nil && c.Status == metav1.ConditionFalse {
		return c
	}
	return nil
}

// Now is the operator's clock.
func (view *View) Now() metav1.MicroTime { return metav1.NewMicroTime(view.Snapshot.Now) }

// Pending is the transition in progress; nil when there is none.
func (view *View) Pending() *api.PrimaryTransition { return view.Status.PendingTransition() }

// Primary is the current primary; nil when there is none.
func (view *View) Primary() *snapshot.Instance { return view.Instance(view.Status.CurrentPrimary) }

// IsMember reports whether an instance belongs to the Cluster.
func (view *View) IsMember(name string) bool { return slices.Contains(view.Status.InstanceNames, name) }

// MaxSwitchoverDelay is spec.maxSwitchoverDelay.
func (view *View) MaxSwitchoverDelay() time.Duration {
	return time.Duration(view.Cluster.Spec.MaxSwitchoverDelay) * time.Second
}

// HadReason reports whether the stored Ready condition already has this reason, so that an event would be a duplicate.
func (view *View) HadReason(reason string) bool {
	c := meta.FindStatusCondition(view.Cluster.Status.Conditions, api.ConditionReady)
	return c != nil && c.Reason == reason
}

// Hibernated reports whether all instances should be stopped. If the status no longer names the primary, they must run,
// because recovering it needs a report from each.
func (view *View) Hibernated() bool {
	return meta.IsStatusConditionTrue(view.Status.Conditions, api.ConditionHibernated) && view.Status.CurrentPrimary != ""
}

// Waking is the Hibernated condition of a Cluster that is waking up; nil otherwise.
func (view *View) Waking() *metav1.Condition {
	c := meta.FindStatusCondition(view.Status.Conditions, api.ConditionHibernated)
	if c == nil || c.Reason != api.ReasonWaking {
		return nil
	}
	return c
}

// PrimaryWritable reports whether the primary is writable in the current generation.
func (view *View) PrimaryWritable() bool {
	return view.Primary().Writable(view.Status.CurrentPrimaryGeneration)
}

// Discarding reports whether an instance's data is being discarded.
func (view *View) Discarding(name string) bool { return view.Status.Discarding(name) != nil }

// Discarded reports whether the discarded Pod and PVCs are gone.
func (view *View) Discarded(i *snapshot.Instance) bool {
	r := view.Status.Discarding(i.Name)
	return r != nil && len(view.DiscardedVolumes(i)) == 0 && (i.Pod == nil || i.Pod.UID != r.PodUID)
}

// DiscardedVolumes are the PVCs to discard that still exist.
func (view *View) DiscardedVolumes(i *snapshot.Instance) []snapshot.Volume {
	r := view.Status.Discarding(i.Name)
	return slices.DeleteFunc(slices.Clone(i.Volumes), func(v snapshot.Volume) bool { return !r.Names(v.Name, v.UID) })
}

// InstanceOrEmpty is like Instance, but returns an empty instance instead of nil.
func (view *View) InstanceOrEmpty(name string) *snapshot.Instance {
	if i := view.Instance(name); i != nil {
		return i
	}
	return &snapshot.Instance{Name: name}
}

// Errant is the errant set in an instance's divergence mark; empty when there is none or it cannot be parsed.
func (view *View) Errant(name string) gtid.Set {
	if m := view.Divergence(name); m != nil {
		if set, err := view.Snapshot.Timeline.Parse(m.GTIDSet); err == nil {
			return set
		}
	}
	return gtid.Set{}
}

// Divergence is a copy of an instance's divergence mark; nil when it has none.
func (view *View) Divergence(name string) *api.Divergence {
	for _, d := range view.Status.Divergence {
		if d.Instance == name {
			return d.DeepCopy()
		}
	}
	return nil
}

// Fenced reports whether the user took an instance out of service.
func (view *View) Fenced(name string) bool { return slices.Contains(view.Status.FencedInstances, name) }

// Diverged reports whether an instance is marked as diverged.
func (view *View) Diverged(name string) bool {
	return slices.Contains(view.Status.DivergedInstances, name)
}

// Names lists the instances that match a predicate.
func (view *View) Names(is func(*snapshot.Instance) bool) []string {
	var out []string
	for n := range view.Snapshot.Instances {
		if is(&view.Snapshot.Instances[n]) {
			out = append(out, view.Snapshot.Instances[n].Name)
		}
	}
	return out
}

// LastRecorded is an instance's executed GTID set from the status; empty if there is none or it cannot be parsed.
func (view *View) LastRecorded(name string) gtid.Set {
	return view.ParseOrEmpty(view.Status.GTIDExecutedByInstance[name])
}

// PrimaryUnlabeled reports whether the promotion is recorded but the primary's Pod does not have the label yet.
func (view *View) PrimaryUnlabeled() bool {
	i := view.Primary()
	return view.Pending() == nil && i != nil && i.Pod != nil && i.Pod.Role != api.RolePrimary && !view.Fenced(i.Name)
}

// AcceptLossCommand is the command that shows a loss and lets the user accept it.
func (view *View) AcceptLossCommand(instance string) string {
	return "kubectl cnmsql accept-loss " + view.Cluster.Name + " " + instance
}

// RequestedPrimary is the instance that the user wants as the new primary; empty for none, or while a promotion is in
// progress.
func (view *View) RequestedPrimary() string {
	to := view.Status.TargetPrimary
	if t := view.Pending(); t != nil && t.To != "" || to == view.Status.CurrentPrimary || !view.IsMember(to) {
		return ""
	}
	return to
}

// SwitchoverOnDrain reports whether a switchover precedes the termination of the primary's Pod.
func (view *View) SwitchoverOnDrain() bool {
	return view.Cluster.Spec.EnableSwitchoverOnDrain == nil || *view.Cluster.Spec.EnableSwitchoverOnDrain
}

// LastSeen is what the primary was last seen to have executed.
func (view *View) LastSeen() gtid.Set {
	if i := view.Primary(); i.Running() {
		return i.Report.MySQL.Executed
	}
	return view.LastRecorded(view.Status.CurrentPrimary)
}

// FailingOver reports whether the pending transition is a failover.
func (view *View) FailingOver() bool {
	t := view.Pending()
	return t != nil && t.Kind == api.TransitionFailover
}

// HeardByReplica reports whether any replica has received from its source within this time.
func (view *View) HeardByReplica(within time.Duration) bool {
	return len(view.Names(func(i *snapshot.Instance) bool { return i.HeardSource(within) })) > 0
}
