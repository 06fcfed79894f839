package rollout

import (
	"fmt"
	"slices"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/health"
	"cnmsql.co/operator/controllers/topology/snapshot"
)

// maxSecondsBehind is the lag at which an updated replica counts as caught up. A switchover waits for less.
const maxSecondsBehind = 10

// view is what a pass knows about the Cluster and its instances. Its methods change nothing, and cannot see the status
// that is being decided.
type view struct {
	Input
	// target is the revision of the present spec.
	target string
	// members are copies of the Cluster's instances, in the order of status.instanceNames.
	members []*Instance
}

func newView(in Input) view {
	v := view{Input: in, target: in.Cluster.Revision()}
	for _, name := range in.Cluster.Status.InstanceNames {
		i := Instance{Instance: snapshot.Instance{Name: name}}
		if at := slices.IndexFunc(in.Instances, func(i Instance) bool { return i.Name == name }); at >= 0 {
			i = in.Instances[at]
		}
		if i.Pod == nil || i.Report != nil && i.Report.PodUID != "" && i.Report.PodUID != i.Pod.UID {
			i.Report = nil
		}
		v.members = append(v.members, &i)
	}
	return v
}

// instance never returns nil.
func (v *view) instance(name string) *Instance {
	if at := slices.IndexFunc(v.members, func(i *Instance) bool { return i.Name == name }); at >= 0 {
		return v.members[at]
	}
	return &Instance{Instance: snapshot.Instance{Name: name}}
}

func (v *view) primary() *Instance { return v.instance(v.Cluster.Status.CurrentPrimary) }

func (v *view) isPrimary(i *Instance) bool { return i.Name == v.Cluster.Status.CurrentPrimary }

func (v *view) manual() bool { return v.Cluster.UpdateStrategy() == api.UpdateManual }

func (v *view) now() metav1.Time { return metav1.NewTime(v.Now).Rfc3339Copy() }

func (v *view) hibernating() bool {
	c := meta.FindStatusCondition(v.Cluster.Status.Conditions, api.ConditionHibernated)
	return c != nil && (c.Status == metav1.ConditionTrue || c.Reason == api.ReasonHibernationWaits)
}

func (v *view) whyPaused() string {
	switch {
	case v.manual():
		return fmt.Sprintf("spec.primaryUpdateStrategy is manual: change it to continue, or run kubectl cnmsql restart %s", v.Cluster.Name)
	case v.Cluster.MaintenanceInProgress():
		return "spec.nodeMaintenanceWindow is in progress"
	}
	return ""
}

func (v *view) unfenced(i *Instance) bool {
	return !slices.Contains(v.Cluster.Status.FencedInstances, i.Name)
}

// outOfService reports whether an instance has a fault that no update fixes.
func (v *view) outOfService(i *Instance) bool {
	s := &v.Cluster.Status
	return !v.unfenced(i) || slices.Contains(s.DivergedInstances, i.Name) ||
		slices.Contains(s.ReplicationBrokenInstances, i.Name) || s.LeavingInstance == i.Name
}

// onLostNode reports whether a replica is down and nothing can update its Pod, which only its kubelet could stop.
func (v *view) onLostNode(i *Instance) bool {
	return v.Cluster.Status.Down(i.Name) && i.KubeletSilent()
}

// mayLag reports whether a rollout does not wait for a replica to catch up. It is no switchover target.
func (v *view) mayLag(i *Instance) bool {
	return !v.isPrimary(i) && (i.Delayed() || v.Cluster.Spec.NeverPromotes(i.Name))
}

// unreadyByLag reports whether a replica's lag explains why its Pod is not Ready.
func (v *view) unreadyByLag(i *Instance) bool {
	lag, known := i.Lag()
	limit := v.Cluster.MaxReadyLag()
	return i.Pod.Trouble == "" && (limit > 0 && (!known || lag > limit) || i.appliesDelayedBacklog())
}

// whyNotServing is empty for a writable primary, and for a replica that replicates from it or is ONLINE in its group.
// Their Pods need not be Ready: the change may be the repair of a sidecar.
func (v *view) whyNotServing(i *Instance) string {
	status := &v.Cluster.Status
	problem, _ := health.Problem(&i.Instance)
	switch {
	case i.failing():
		return problem
	case i.Pod == nil || i.Stopping():
		return "the Pod of " + i.Name + " is being recreated"
	case !i.Running():
		return "the server of " + i.Name + " is not running yet"
	case i.Report.Group() != nil && !i.Report.Group().Serves():
		return i.whyNotOnline()
	case v.isPrimary(i) && !i.Leads(status) && status.ReadOnly():
		return i.Name + " is not serving as the primary yet"
	case v.isPrimary(i) && !i.Leads(status):
		return i.Name + " is not writable yet"
	case v.isPrimary(i) || i.Report.Group() != nil || i.appliesDelayedBacklog():
		return ""
	}
	if r := i.Report.MySQL.Replication; i.Source() != status.CurrentPrimary || !r.IORunning || !r.SQLRunning || !r.Connected {
		return i.Name + " is not replicating from the primary yet"
	}
	return ""
}

// whyNotHealthy is empty for an instance that serves, is Ready, runs its wanted my.cnf and has caught up.
func (v *view) whyNotHealthy(i *Instance) string {
	if why := v.whyNotServing(i); why != "" {
		return why
	}
	if i.Report.Server.Outdated() {
		return fmt.Sprintf("%s runs with an earlier my.cnf; if that lasts, run kubectl cnmsql restart %s %s", i.Name, v.Cluster.Name, i.Name)
	}
	if r := i.Report.MySQL.Replication; r != nil && !v.isPrimary(i) && !v.mayLag(i) {
		if behind := r.SecondsBehind; behind == nil || *behind > maxSecondsBehind {
			return i.Name + " is catching up"
		}
	}
	if !i.Ready() && (!v.mayLag(i) || !v.unreadyByLag(i)) {
		return i.Name + " is not Ready yet"
	}
	return ""
}

// canTakeOver is a first test only. The topology chooses the target, and waits for it to catch up.
func (v *view) canTakeOver(i *Instance) bool {
	return !v.isPrimary(i) && i.Revision == v.target && !v.outOfService(i) && !v.mayLag(i) && v.whyNotServing(i) == ""
}

func (v *view) canTakeOverNow(i *Instance) bool { return v.canTakeOver(i) && !i.Report.WarmingUp() }

// validators are the instances that validate the present spec. A server of another image proves nothing; the trial
// validates for a new image.
func (v *view) validators() []*Instance {
	return slices.DeleteFunc(slices.Clone(v.members), func(i *Instance) bool {
		return i.Report == nil || i.Image != v.Cluster.WantedImage() || i.Report.Server.ConfigGeneration == 0
	})
}
