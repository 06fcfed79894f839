package sim

import (
	"slices"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/runtime/scope"
	"cnmsql.co/operator/controllers/topology/snapshot"
	"cnmsql.co/operator/internal/protocol"
)

// operatorCall is the timeout of the operator's requests to the API server.
const operatorCall = 10 * time.Second

// operator is the topology reconciler: caches, streams, one pass at a time.
type operator struct {
	// began is the world time at which the current pass started.
	began time.Duration
	w     *World
	p     *proc
	// stale is true while its watches are stalled.
	stale bool

	pin        snapshot.Pin
	cluster    *stored
	lease      *leaseObject
	leaseSince time.Duration
	pods       [MaxInstances]*podObject
	podAt      [MaxInstances]int
	cordoned   [MaxInstances]bool
	sights     [MaxInstances]sight
	marks      [MaxInstances]rolloutMark

	loop
	acks    acks
	rollout loop
	// acting is the Cluster from which the current actions were decided. deletions is the state of each Pod at that
	// time.
	acting    *stored
	deletions [MaxInstances]deletion
	attempts  int
	surges    surges
	// shutDownIn is the generation in which this process saw the primary report a SHUTDOWN.
	shutDownIn int64
}

// loop is one reconciler. It runs when it is woken or after the delay that it requested, and never concurrently with
// itself.
type loop struct {
	o           *operator
	look        func()
	busy, again bool
	timer       int
	// pause is the current backoff after consecutive errors.
	pause time.Duration
}

// sight is what the operator knows of one instance.
type sight struct {
	report  *protocol.Report
	arrived time.Duration
	asked   bool
	// read is when the server's facts last arrived, or when the operator began to wait for them.
	read time.Duration
	// last is the last report, also after the stream was lost. With fencing by acknowledgements, reached is when the
	// stream last worked, and failed is true if the replicas do not reach this primary either.
	last    *protocol.Report
	reached time.Duration
	failed  bool
	// stream numbers the connections, and open is true while one exists.
	stream int
	open   bool
}

func newOperator(w *World) *operator {
	return &operator{w: w, p: &proc{name: "operator", node: w.net.operator}}
}

// boot starts a new operator process with no state.
func (o *operator) boot() {
	attempts := o.attempts
	*o = operator{w: o.w, p: o.p, stale: o.stale, attempts: attempts}
	o.loop, o.acks.loop = loop{o: o, look: o.pass}, loop{o: o, look: o.keepAcks}
	o.rollout = loop{o: o, look: o.keepRollout}
	o.p.start()
	o.releasePin(false)
	for i := range o.sights {
		o.sights[i].read = o.now()
	}
	o.w.after(o.p, o.w.between(10*time.Millisecond, 200*time.Millisecond), o.list)
}

func (o *operator) say(format string, args ...any) { o.w.say("operator", format, args...) }

func (o *operator) now() time.Duration { return o.w.now(o.p) }

// list reloads all objects.
func (o *operator) list() {
	w := o.w
	if !w.net.both(w.net.operator, w.net.api) || o.stale {
		w.after(o.p, time.Second, o.list)
		return
	}
	o.sawCluster(w.api.cluster)
	o.sawLease(w.api.lease)
	for i := range w.inst {
		o.sawPod(i, w.api.version, w.api.pods[i])
		o.cordoned[i] = w.nodes[i].cordoned
	}
	o.wake()
	o.wakeRollout()
}

func (o *operator) sawCluster(c *stored) {
	if o.cluster != nil && c.version <= o.cluster.version {
		return
	}
	before := o.cluster
	o.cluster = c
	if before == nil {
		o.wake()
		o.wakeAcks()
		return
	}
	o.sawRollout(before.c, c.c)
	if concernsAcks(before.c, c.c) {
		o.wakeAcks()
	}
	if userEdited(before.c, c.c) || replicaMoved(before.c.Status.Replica, c.c.Status.Replica) {
		o.wake()
		o.wakeAcks()
	}
	a, b := &before.c.Status, &c.c.Status
	if lapsed(a) != lapsed(b) || a.Acknowledgements() != b.Acknowledgements() || before.c.Spec.Instances != c.c.Spec.Instances || a.CurrentPrimary != b.CurrentPrimary || a.CurrentPrimaryGeneration != b.CurrentPrimaryGeneration || a.TargetPrimary != b.TargetPrimary || !slices.Equal(a.FencedInstances, b.FencedInstances) {
		o.wake()
	}
}

// userEdited reports whether the user has changed failoverPolicy.neverPromote or spec.replica, or forced a promotion.
func userEdited(a, b *api.Cluster) bool {
	return !slices.Equal(a.Spec.FailoverPolicy.NeverPromote, b.Spec.FailoverPolicy.NeverPromote) || a.Spec.WantsReplica() != b.Spec.WantsReplica() ||
		a.Annotations[api.AnnotationForcePromotion] != b.Annotations[api.AnnotationForcePromotion]
}

// replicaMoved reports whether status.replica has changed in a way that wakes the reconcilers.
func replicaMoved(a, b *api.ReplicaStatus) bool {
	if a == nil || b == nil {
		return a != b
	}
	return a.State != b.State || a.Attempt != b.Attempt || a.Forced != b.Forced
}

func (o *operator) sawLease(l *leaseObject) {
	if o.lease != nil && l.version <= o.lease.version {
		return
	}
	wake := o.lease == nil || o.lease.holder != l.holder || o.lease.handoffAttempt != l.handoffAttempt
	o.lease, o.leaseSince = l, o.now()
	if wake {
		o.wake()
	}
}

func (o *operator) sawPod(i, version int, pod *podObject) {
	if version <= o.podAt[i] {
		return
	}
	before := o.pods[i]
	o.pods[i], o.podAt[i] = pod, version
	switch {
	case pod == nil:
		o.sights[i] = sight{stream: o.sights[i].stream + 1, read: o.now()}
	case before == nil || before.uid != pod.uid || !o.sights[i].open:
		if before != nil && before.uid != pod.uid {
			o.sights[i] = sight{stream: o.sights[i].stream + 1, read: o.now()}
		}
		o.dial(i)
	}
	o.wake()
	o.wakeRollout()
}

func (o *operator) sawNode(i int, cordoned bool) {
	o.cordoned[i] = cordoned
	o.wake()
}

// dial opens a report stream to an instance, and retries every second.
func (o *operator) dial(i int) {
	s := &o.sights[i]
	if s.open {
		return
	}
	w := o.w
	s.stream++
	stream := s.stream
	peer := o.pod(i).mgr
	var r *protocol.Report
	w.call(o.p, w.net.operator, i, peer.p, 2*time.Second, func() bool {
		r = peer.report()
		peer.streamed(o, r)
		return true
	}, func(ok bool) {
		if s.stream != stream {
			return
		}
		wakeAll := ok || !s.asked
		s.asked = true
		if ok && o.pods[i] != nil && r.PodUID == o.pods[i].uid {
			s.open = true
			s.took(r, o.now())
			o.suspect(r.PrimaryContact)
			// The stream then delivers what has changed since this report.
			w.after(peer.p, w.hop(), func() {
				peer.streamed(o, r)
				peer.publish(peer.decision)
			})
			if !o.hears(i) {
				// The manager exited after it sent the response.
				o.streamLost(w.pod(i, r.PodUID))
			}
		} else if o.pods[i] != nil {
			w.later(o.p, time.Second, func() {
				if s.stream == stream {
					o.dial(i)
				}
			})
		}
		if wakeAll {
			o.wakeAll()
		}
	})
}

// wakeAll wakes the reconcilers after a change in what is known of an instance.
func (o *operator) wakeAll() {
	o.wake()
	o.wakeAcks()
	o.wakeRollout()
}

// heard handles a report from a manager whose stream is open.
func (o *operator) heard(i int, r *protocol.Report) {
	s := &o.sights[i]
	if !s.open || r.PodUID != s.report.PodUID || r.Boot != s.report.Boot || r.Sequence <= s.report.Sequence {
		return
	}
	wake := worthAPass(s.report, r)
	s.took(r, o.now())
	if wake {
		o.suspect(r.PrimaryContact)
		o.wakeAll()
	}
}

// took stores a report.
func (s *sight) took(r *protocol.Report, now time.Duration) {
	if r.MySQL != nil || s.report != nil && s.report.MySQL != nil {
		s.read = now
	}
	s.report, s.arrived = r, now
	s.last, s.reached, s.failed = r, now, false
}

// streamLost closes the stream of a Pod whose manager has exited, or has sent nothing for too long.
func (o *operator) streamLost(pod *instance) {
	i := pod.n
	s := &o.sights[i]
	if !s.open || s.report.PodUID != pod.uid {
		return
	}
	stream := s.stream
	late := o.w.hop()
	if !o.w.net.both(i, o.w.net.operator) || o.w.nodes[i].down || o.w.nodes[i].paused || pod.mgr.p.paused {
		late = protocol.SilentAfter
	}
	o.w.after(o.p, late, func() {
		if s.stream != stream || !s.open {
			return
		}
		if late == protocol.SilentAfter && o.hears(i) {
			return
		}
		if s.report.MySQL != nil {
			s.read = o.now()
		}
		s.open, s.report = false, nil
		o.say("%s is unreachable", name(i))
		o.wakeAll()
		o.dial(i)
	})
}

// hears reports whether the stream to an instance delivers. A new manager never inherits the stream of the previous
// one, not even after an exec.
func (o *operator) hears(i int) bool {
	s := &o.sights[i]
	if !s.open {
		return false
	}
	pod := o.w.pod(i, s.report.PodUID)
	return pod.uid == s.report.PodUID && s.report.Boot == pod.mgr.bootID() && s.report.Sequence > pod.mgr.execs.sequence && pod.streams()
}

// pod returns the instance that the cached Pod's address reaches.
func (o *operator) pod(i int) *instance {
	if p := o.pods[i]; p != nil {
		return o.w.pod(i, p.uid)
	}
	return o.w.inst[i]
}

// streams reports whether a Pod's manager can send reports to the operator.
func (i *instance) streams() bool {
	return i.w.net.both(i.n, i.w.net.operator) && i.mgr.p.alive && !i.mgr.p.paused && !i.w.nodes[i.n].down
}

// reachable makes the operator reconnect to an instance that is reachable again.
func (o *operator) reachable(i int) {
	o.w.after(o.p, o.w.between(10*time.Millisecond, time.Second), func() { o.dial(i) })
}

func (l *loop) wake() {
	if !l.o.p.alive {
		return
	}
	if l.busy {
		l.again = true
		return
	}
	l.busy, l.again = true, false
	l.timer++
	l.o.w.after(l.o.p, l.o.w.between(time.Millisecond, 5*time.Millisecond), l.look)
}

// rest ends a pass and schedules the next after a pause; zero means never.
func (l *loop) rest(pause time.Duration) {
	l.busy = false
	l.timer++
	if l.again {
		l.wake()
		return
	}
	if pause <= 0 {
		return
	}
	timer := l.timer
	l.o.w.later(l.o.p, pause, func() {
		if l.timer == timer {
			l.wake()
		}
	})
}

// failed ends a pass in which a request failed, and backs off.
func (l *loop) failed() {
	l.pause = min(max(2*l.pause, scope.FirstRetry), scope.LongestRetry)
	l.rest(l.pause)
}
