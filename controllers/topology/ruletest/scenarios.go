package ruletest

import (
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/snapshot"
	"cnmsql.co/operator/internal/protocol"
)

// Healthy is a complete Cluster of three. c1-1 is the primary in generation 3, and the others replicate from it.
func Healthy() *World {
	c := &api.Cluster{ObjectMeta: metav1.ObjectMeta{Namespace: "shop", Name: "c1", UID: "uid-of-c1", Generation: 2}}
	c.Spec.Instances = 3
	c.Spec.MySQL.SemiSync = &api.SemiSyncConfiguration{Enabled: new(false)}
	c.Default()
	at := metav1.NewTime(Now.Add(-time.Hour))
	c.Status = api.ClusterStatus{
		CurrentPrimary: "c1-1", TargetPrimary: "c1-1", CurrentPrimaryGeneration: 3, CurrentPrimaryServerUUID: UUIDs[0],
		PromotionGTIDExecuted: GTIDs("1:1-50").String(), EstablishedAt: &at,
		InstanceNames: []string{"c1-1", "c1-2", "c1-3"}, LatestGeneratedNode: 3,
		GTIDExecutedByInstance: map[string]string{},
	}
	for _, name := range c.Status.InstanceNames {
		c.Status.GTIDExecutedByInstance[name] = GTIDs("1:1-100").String()
	}
	recorded := metav1.NewTime(Now.Add(-time.Second))
	c.Status.GTIDExecutedUpdatedAt = &recorded
	w := &World{Snapshot: snapshot.Snapshot{Now: Now, NewAttempt: "attempt-new", Cluster: c, Fresh: false,
		Lease: snapshot.Lease{Known: true, Holder: "c1-1/pod-1", Unchanged: 2 * time.Second}}}
	for n := range 3 {
		w.Add(n + 1)
	}
	w.Settle()
	return w
}

// NewCluster is a Cluster without a status or instances.
func NewCluster() *World {
	w := Healthy()
	w.Cluster.Status = api.ClusterStatus{}
	w.Instances, w.Lease = nil, snapshot.Lease{Known: true}
	return w
}

// Bootstrapping is a new Cluster whose bootstrap transition is stored.
func Bootstrapping() *World {
	w := NewCluster()
	w.Cluster.Status = w.Decide().Status
	return w
}

// Initializing is a Cluster whose only instance is being initialized. Its Pod runs, and its manager is reachable.
func Initializing() *World {
	w := Bootstrapping()
	w.Cluster.Spec.Instances = 1
	i := snapshot.Instance{Name: "c1-1", Ordinal: 1, CertificateReady: true, Volumes: []snapshot.Volume{{Name: "c1-1"}}, Pod: &snapshot.Pod{UID: "pod-1", Running: true}}
	i.Report = &protocol.Report{Instance: "c1-1", PodUID: "pod-1", Provision: &protocol.Provision{Step: "initialising"}}
	w.Instances = []snapshot.Instance{i}
	w.Settle()
	return w
}

// FailedPrimary is a Cluster whose primary's server is down and about to be replaced.
func FailedPrimary() *World { return Healthy().Crash(1).ExpireLease() }

// FailingOver is a Cluster in a failover from c1-1 to c1-2.
func FailingOver() *World {
	w := FailedPrimary()
	w.StartTransition(api.TransitionFailover, "c1-2")
	return w
}

// SwitchingOver is a Cluster in a switchover from c1-1 to c1-2 that no instance has acted on yet.
func SwitchingOver() *World {
	w := Healthy()
	w.StartTransition(api.TransitionSwitchover, "c1-2")
	return w
}

// FailedOnlyInstance is a Cluster of one whose server is down.
func FailedOnlyInstance() *World {
	w := Healthy().Crash(1)
	w.Cluster.Spec.Instances = 1
	w.Cluster.Status.InstanceNames = []string{"c1-1"}
	w.Instances = w.Instances[:1]
	return w
}

// Pair is a primary with one semi-sync replica.
func Pair() *World {
	w := Healthy().SemiSync(1, api.DurabilityPreferred).Ackers("c1-2")
	w.Instances, w.Cluster.Status.InstanceNames, w.Cluster.Spec.Instances = w.Instances[:2], []string{"c1-1", "c1-2"}, 2
	w.Inst(2).Report.MySQL.SemiSync.ReplicaActive = true
	return w
}

// Torn is a Cluster whose primary is down, and whose replicas each hold a transaction that the other lacks.
func Torn() *World { return FailedPrimary().Holds(2, "1:1-100, 2:1", "").Holds(3, "1:1-100, 3:1", "") }

// Forked is a Cluster in which c1-2 has a dead branch of a former primary, in its relay log only.
func Forked() *World {
	w := Healthy().Holds(2, "1:1-100", "4:1-3").Archive("1:1-100", "4:1-3")
	w.Inst(2).Report.MySQL.Replication.SourceUUID = UUIDs[3]
	return w
}

// Wiped is a running Cluster whose status was just wiped.
func Wiped() *World {
	w := Healthy()
	w.Cluster.Status = api.ClusterStatus{}
	return w
}

// StatusLost is a Cluster whose status was wiped. Its instances are all read-only, and it owns their volumes.
func StatusLost() *World {
	w := Healthy()
	for n := range w.Instances {
		w.Instances[n].Volumes[0].Ours = true
	}
	w.Cluster.Status = api.ClusterStatus{}
	w.Inst(1).Report.MySQL.ReadOnly, w.Inst(1).Report.MySQL.SuperReadOnly = true, true
	w.Lease = snapshot.Lease{Known: true}
	w.Fresh = true
	return w
}

// Unrouted is a Cluster whose primary runs, but whose Pod has not been Ready for d.
func Unrouted(d time.Duration) *World {
	w := Healthy()
	w.Inst(1).Pod.Ready = false
	w.Cluster.Status.PrimaryUnroutedSince = new(metav1.NewMicroTime(Now.Add(-d)))
	return w
}

// Partitioned is Unrouted with a primary that cannot reach the API server. It stays writable because its peers confirm
// its lease.
func Partitioned(d time.Duration) *World {
	w := Unrouted(d).ConfirmLease(true, true)
	w.Lease.Unchanged = api.PrimaryLeaseTTL
	return w
}

// Scaling is a Cluster of three with one semi-sync acknowledgement per commit, whose spec has this many instances.
func Scaling(instances int32) *World {
	w := Healthy().SemiSync(1, api.DurabilityPreferred)
	w.Cluster.Spec.Instances = instances
	for n := range w.Instances {
		r := w.Instances[n].Report
		r.MySQL.SemiSync.ReplicaActive = n > 0
	}
	w.Inst(1).Report.MySQL.SemiSync.Clients = 2
	return w
}

// Updating is a Cluster whose rollout recreates the Pod of one instance.
func Updating(n int, method api.PrimaryUpdateMethod) *World {
	w := Healthy()
	i := w.Inst(n)
	i.Pod.Due, i.Pod.Behind = "the spec has changed", true
	w.Cluster.Status.Rollout = &api.RolloutStatus{
		State: api.RolloutProgressing, ObservedGeneration: w.Cluster.Generation, Message: "updating " + i.Name, Instances: []string{i.Name},
		Step: &api.RolloutStep{Instance: i.Name, PodUID: i.Pod.UID, Recreate: true, Method: method, StartedAt: metav1.NewTime(Now)},
	}
	return w
}

// PrimaryBeingUpdated is a Cluster whose rollout has deleted the primary's Pod.
func PrimaryBeingUpdated() *World { return Updating(1, api.UpdateByRestart).LosePod(1).ExpireLease() }

// SwitchedOver is a healthy Cluster whose primary is c1-2, in generation 4.
func SwitchedOver() *World {
	w := SwitchingOver().StepDown("1:1-100").RecordPromotion().MakeWritable()
	w.Apply(w.Decide())
	w.Follows(1, 2)
	w.Follows(3, 2)
	return w.Apply(w.Decide())
}

// Hibernated is SwitchedOver, hibernated and without Pods.
func Hibernated() *World {
	w := SwitchedOver().Annotate(api.AnnotationHibernation, "on")
	w.Settle()
	for n := range 3 {
		w.LosePod(n + 1)
	}
	w.Lease.Holder = ""
	w.Settle()
	return w
}

// Waking is Hibernated just after waking. Its Pods are being created.
func Waking() *World {
	w := Hibernated().RemoveAnnotation(api.AnnotationHibernation)
	w.Now = Now.Add(24 * time.Hour)
	w.Fresh = true
	return w.Apply(w.Decide())
}
