package groupsim

import (
	"cmp"
	"maps"
	"slices"
	"strconv"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/snapshot"
)

// apiServer stores the Cluster. Pods and PVCs are stored with their instances. A stored object is never modified.
type apiServer struct {
	w       *world
	cluster *api.Cluster
	// version is the Cluster's resourceVersion.
	version int
	rw      service
}

func (a *apiServer) init(w *world) {
	c := &api.Cluster{}
	c.Name, c.Namespace, c.UID, c.Generation = clusterName, "ns", groupName, 1
	c.Spec.Instances = w.cfg.Instances
	c.Spec.MaxSwitchoverDelay = 60
	c.Spec.Replication.Mode = api.ReplicationGroup
	c.Spec.Replication.GroupReplication = &api.GroupReplicationConfiguration{
		AutoRejoinTries: new(w.cfg.AutoRejoinTries), ExitStateAction: w.cfg.ExitStateAction,
	}
	if w.cfg.Preferred > 0 {
		c.Spec.FailoverPolicy = &api.FailoverPolicy{PreferredPrimary: []string{c.InstanceName(w.cfg.Preferred)}}
	}
	if w.cfg.AutoReinit {
		withAutoReinit(c)
	}
	c.Default()
	a.w, a.cluster = w, c
}

// update changes a copy of the Cluster, stores it and notifies the watchers. change must not modify shared maps or
// slices.
func (a *apiServer) update(change func(*api.Cluster)) {
	w, c := a.w, *a.cluster
	change(&c)
	a.version++
	c.ResourceVersion = strconv.Itoa(a.version)
	a.cluster = &c
	for _, name := range c.Status.InstanceNames {
		w.instance(name)
	}
	for _, i := range w.instances {
		if m := i.manager; m != nil {
			w.after(m.p, w.latency(&i.node), m.watch)
		}
	}
	a.notifyOperator()
}

func (a *apiServer) notifyOperator() {
	if o := a.w.op; o != nil {
		a.w.after(o.p, a.w.latency(o.p.node), o.watch)
	}
}

// putStatus stores the operator's status, unless the Cluster has changed since it was read.
func (a *apiServer) putStatus(read *api.Cluster, status *api.ClusterStatus) bool {
	if read != a.cluster {
		return false
	}
	if rule := brokenRule(&read.Status, status); rule != "" {
		a.w.violate(checkStatus, "the CRD refuses a status: %s", rule)
		return false
	}
	a.w.statusWritten(read, status)
	a.update(func(c *api.Cluster) { c.Status = *status })
	return true
}

// brokenRule returns the CRD rule that refuses a change of the status; empty for none. It restates the rules in Go,
// because converting the Cluster and evaluating CEL on every write would slow the simulator down.
// TestStatusRulesMatchCRD fails if the two disagree.
func brokenRule(old, s *api.ClusterStatus) string {
	was, is := groupStatus(old), groupStatus(s)
	step := s.CurrentPrimaryGeneration - old.CurrentPrimaryGeneration
	switch {
	case step != 0 && (step != 1 || s.CurrentPrimary == ""):
		return "currentPrimaryGeneration must increase by 1, and only with a promotion"
	case step == 0 && s.CurrentPrimary != old.CurrentPrimary:
		return "currentPrimary changes only with the generation"
	case step == 1 && (!is.HasQuorum || is.PrimaryMember != s.CurrentPrimary):
		return "currentPrimary must be the primaryMember of a group that has quorum"
	case was.Bootstrapped && !is.Bootstrapped, was.GroupName != "" && is.GroupName != was.GroupName:
		return "groupName and bootstrapped never change"
	case !slices.Contains([]string{"", old.TargetPrimary, s.CurrentPrimary, transitionOf(s).To}, s.TargetPrimary) &&
		!slices.Contains(s.InstanceNames, s.TargetPrimary):
		return "targetPrimary must be an instance"
	}
	return ""
}

var (
	noGroupStatus = &api.GroupReplicationStatus{}
	noTransition  = &api.PrimaryTransition{}
)

func groupStatus(s *api.ClusterStatus) *api.GroupReplicationStatus {
	return cmp.Or(s.GroupReplication, noGroupStatus)
}

func transitionOf(s *api.ClusterStatus) *api.PrimaryTransition {
	return cmp.Or(s.PrimaryTransition, noTransition)
}

// annotate sets an annotation of the Cluster, or removes it if the value is empty.
func (a *apiServer) annotate(key, value string) {
	a.update(func(c *api.Cluster) {
		all := map[string]string{}
		maps.Copy(all, c.Annotations)
		if all[key] = value; value == "" {
			delete(all, key)
		}
		c.Annotations = all
	})
}

// putPod stores an instance's Pod; nil removes it.
func (a *apiServer) putPod(i *instance, pod *snapshot.Pod) {
	i.pod = pod
	a.w.checkLabels()
	a.notifyOperator()
}

// patchPod changes a copy of an instance's Pod and stores it.
func (a *apiServer) patchPod(i *instance, change func(*snapshot.Pod)) {
	if i.pod != nil {
		pod := *i.pod
		change(&pod)
		a.putPod(i, &pod)
	}
}

// deletePod starts the termination of an instance's Pod, or shortens its grace period.
func (a *apiServer) deletePod(i *instance, graceSeconds int64) {
	if i.pod != nil && (!i.pod.Terminating || graceSeconds < i.pod.GraceSeconds) {
		a.patchPod(i, func(p *snapshot.Pod) {
			p.Terminating, p.GraceSeconds, p.GraceEnds = true, graceSeconds, i.w.date().Add(time.Duration(graceSeconds)*time.Second)
		})
	}
}

// putClaim stores an instance's PVC; nil removes it.
func (a *apiServer) putClaim(i *instance, claim *snapshot.Volume) {
	i.claim = claim
	a.notifyOperator()
}

// deleteClaim starts the deletion of an instance's PVC, which stays as long as its Pod does.
func (a *apiServer) deleteClaim(i *instance) {
	if i.claim != nil && !i.claim.Terminating {
		claim := *i.claim
		claim.Terminating = true
		a.putClaim(i, &claim)
	}
}
