package sim

import (
	"fmt"
	"maps"
	"strconv"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/role"
	"cnmsql.co/operator/internal/mysql/gtid"
	"cnmsql.co/operator/internal/protocol"
)

// stored is one immutable version of the Cluster.
type stored struct {
	version int
	c       *api.Cluster
	// promoted is status.promotionGTIDExecuted.
	promoted *gtid.Set
	timeline gtid.Timeline
	replica  *role.ReplicaIntent
	// terms are the primary's, once they were needed.
	terms *protocol.GrantTerms
	// revisions caches World.revisionOf.
	revisions [MaxInstances]string
}

// waits reports whether semi-sync is enabled and commits have begun to wait for acknowledgements.
func (s *stored) waits() bool { return s.c.SemiSyncEnabled() && s.c.Status.AcksBegan() }

// leaseObject is one immutable version of the Lease.
type leaseObject struct {
	version  int
	holder   string
	renewals int
	kept     bool
	grant    protocol.GrantTerms
	// boot identifies the manager process that acquired the lease.
	boot           string
	transitions    int
	handoff        *gtid.Set
	handoffAttempt string
	// takenOver is true if its holder acquired it after a revocation, before it had expired.
	takenOver bool
	// renewTime is the holder's wall clock at the renewal.
	renewTime time.Time
	// reasserted is when a manager last made its server writable again after something else had made it read-only, by
	// that manager's wall clock.
	reasserted time.Time
}

// podObject is one immutable version of a Pod.
type podObject struct {
	version     int
	instance    int
	uid         string
	terminating bool
	graceEnds   time.Time
	ready       bool
	running     bool
	// ended identifies the manager process whose container exited last.
	ended    string
	role     string
	routable bool
	// unscheduled is true while no node fits the Pod. unschedulable is set once the operator's timeout for that is over.
	unscheduled, unschedulable bool
	// neverPromote is the label of that name.
	neverPromote bool
	// generation is the primary's generation in which role and routable were last written.
	generation int64
	// revision is the annotation, and built the revision that the Pod was created from. Like createdAt and restarts, they
	// are set only with Config.Rollouts.
	revision, built string
	createdAt       time.Time
	restarts        int32
}

// apiServer holds the objects.
type apiServer struct {
	w       *World
	version int
	cluster *stored
	lease   *leaseObject
	pods    [MaxInstances]*podObject
	rw      service
	uids    int
	// beforeRevocation is the last version of the Cluster before the last revocation.
	beforeRevocation *stored
}

func (a *apiServer) init(w *World) {
	a.w = w
	a.version = 1 // an empty cache is at 0, and must accept the first list
	c := specOf(w.cfg)
	st := &c.Status
	if w.cfg.Instances == 1 {
		st.PrimaryKnows = []string{name(0)} // as after its bootstrap; only a report with peers adds to it
	}
	for i := range w.cfg.Instances {
		st.InstanceNames = append(st.InstanceNames, name(i))
		pod := &podObject{instance: i, uid: a.uid(i), ready: true, running: true, role: api.RoleReplica, routable: true}
		if i == 0 {
			pod.role = api.RolePrimary
		}
		a.pods[i] = pod
	}
	st.LatestGeneratedNode = int32(w.cfg.Instances) // #nosec G115 -- at most five
	st.CurrentPrimary, st.TargetPrimary, st.CurrentPrimaryGeneration = name(0), name(0), 1
	st.CurrentPrimaryServerUUID = w.serverID(0)
	start := w.sets.of(w.led.start()).String()
	if w.cfg.MariaDB {
		start = w.sets.at(positionOf(w.led.initial)).String()
	}
	st.PromotionGTIDExecuted = start
	st.GTIDExecutedByInstance = map[string]string{}
	for i := range w.cfg.Instances {
		st.GTIDExecutedByInstance[name(i)] = start
	}
	at := metav1.NewTime(epoch)
	st.EstablishedAt, st.GTIDExecutedUpdatedAt, st.ManagerProtocol = &at, &at, protocol.Version
	if n := int32(w.cfg.SemiSync); n > 0 && !w.cfg.Unwaited { // #nosec G115 -- at most five
		st.SemiSync = &api.SemiSyncStatus{Configured: n, Effective: n, Active: true, Ackers: names[1:w.cfg.Instances]}
	}
	withNeverPromote(c, w.cfg.NeverPromote)
	w.withSource(c)
	if w.cfg.Rollouts {
		a.initRollouts(c)
	}
	a.cluster = w.newStored(0, c, nil)
	a.lease = &leaseObject{}
}

func (a *apiServer) uid(i int) string {
	a.uids++
	return fmt.Sprintf("pod-%d-%d", i+1, a.uids)
}

func (a *apiServer) next() int {
	a.version++
	return a.version
}

// putCluster stores a status if the version that was read is still current.
func (a *apiServer) putCluster(read *stored, status *api.ClusterStatus, who string) (*stored, bool) {
	if read.version != a.cluster.version {
		return nil, false
	}
	c := *read.c
	c.Status = *status
	a.w.clusterWritten(a.cluster.c, &c, who)
	a.store(&c)
	return a.cluster, true
}

// clearAnnotation removes an annotation if it still has this value.
func (a *apiServer) clearAnnotation(key, value string) bool {
	if there, ok := a.cluster.c.Annotations[key]; !ok || there != value {
		return false
	}
	a.annotate(map[string]*string{key: nil})
	return true
}

// annotate changes the Cluster's annotations without a version precondition; nil removes one.
func (a *apiServer) annotate(change map[string]*string) {
	c := *a.cluster.c
	c.Annotations = maps.Clone(c.Annotations)
	if c.Annotations == nil {
		c.Annotations = map[string]string{}
	}
	for key, value := range change {
		if value == nil {
			delete(c.Annotations, key)
		} else {
			c.Annotations[key] = *value
		}
	}
	a.store(&c)
}

// store makes c the current Cluster and notifies the watchers.
func (a *apiServer) store(c *api.Cluster) {
	c.ResourceVersion = strconv.Itoa(a.version)
	now := a.w.newStored(a.next(), c, a.cluster)
	if c.Status.PendingRevocation() != nil && a.cluster.c.Status.PendingRevocation() == nil {
		a.beforeRevocation = a.cluster
	}
	a.cluster = now
	for _, i := range a.w.all {
		m := i.mgr
		a.w.watchEvent(m.p, i.n, func() { m.sawCluster(now) })
	}
	op := a.w.op
	a.w.watchEvent(op.p, a.w.net.operator, func() { op.sawCluster(now) })
}

// putLease stores a Lease if the version that was read is still current.
func (a *apiServer) putLease(next leaseObject, read int) (*leaseObject, bool) {
	if read != a.lease.version {
		return nil, false
	}
	next.version = a.next()
	a.w.leaseWritten(a.lease, &next)
	a.lease = &next
	for _, i := range a.w.all {
		m := i.mgr
		a.w.watchEvent(m.p, i.n, func() { m.sawLease(&next) })
	}
	op := a.w.op
	a.w.watchEvent(op.p, a.w.net.operator, func() { op.sawLease(&next) })
	return &next, true
}

// putPod stores a Pod; nil removes it.
func (a *apiServer) putPod(i int, pod *podObject) {
	if pod != nil {
		next := *pod
		next.version = a.next()
		pod = &next
	}
	before := a.pods[i]
	a.pods[i] = pod
	a.w.podWritten(i, before, pod)
	version := a.next()
	op := a.w.op
	a.w.watchEvent(op.p, a.w.net.operator, func() { op.sawPod(i, version, pod) })
	k := a.w.inst[i]
	a.w.after(k.kubelet, a.w.hop(), func() {
		if a.w.net.kubelet(i) && !a.w.stale(i) {
			k.sawPod(pod)
		}
	})
}

// patchPod changes the Pod with this UID; false if there is none.
func (a *apiServer) patchPod(i int, uid string, change func(*podObject)) bool {
	pod := a.pods[i]
	if pod == nil || pod.uid != uid {
		return false
	}
	next := *pod
	change(&next)
	if next == *pod {
		return true
	}
	a.putPod(i, &next)
	return true
}

// watchEvent notifies a process of a change. A process that misses it catches up when its watch resumes.
func (w *World) watchEvent(p *proc, end int, tell func()) {
	w.after(p, w.hop(), func() {
		if w.net.passes(w.net.api, end) && !w.stale(end) {
			tell()
		}
	})
}

// stale reports whether an endpoint's watches are stalled while its requests still work.
func (w *World) stale(end int) bool {
	if end == w.net.operator {
		return w.op.stale
	}
	return w.inst[end].mgr.stale
}

// rewatch resumes an endpoint's broken watches, which list all current objects.
func (w *World) rewatch(end int) {
	late := w.between(50*time.Millisecond, 3*time.Second)
	if end == w.net.operator {
		w.after(w.op.p, late, w.op.list)
		return
	}
	i := w.inst[end]
	w.after(i.mgr.p, late, i.mgr.list)
	w.after(i.kubelet, late, func() { w.inst[end].list() })
}
