package sim

import (
	"strconv"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/facts"
	"cnmsql.co/operator/controllers/topology/plan"
	"cnmsql.co/operator/controllers/topology/snapshot"
	"cnmsql.co/operator/internal/protocol"
)

// pass observes, decides, commits and acts.
func (o *operator) pass() {
	o.w.passes++
	o.began = o.w.t
	if o.cluster == nil || o.lease == nil {
		o.rest(plan.Soon)
		return
	}
	read := o.cluster
	d := o.decide(nil)
	if !d.Refresh {
		o.carryOut(read, &d)
		return
	}
	o.refresh(func(a *answers) {
		if a == nil {
			o.failed()
			return
		}
		read = o.cluster
		d := o.decide(a)
		if d.Refresh {
			o.rest(plan.Soon)
			return
		}
		o.carryOut(read, &d)
	})
}

// answers are the reports from querying all instances, after a live read of the Lease.
type answers struct {
	at      time.Duration
	lease   *leaseObject
	reports []*protocol.Report
}

// refresh reads the Lease without the cache, and then queries every instance.
func (o *operator) refresh(then func(*answers)) {
	w := o.w
	var l *leaseObject
	w.call(o.p, w.net.operator, w.net.api, nil, operatorCall, func() bool { l = w.api.lease; return true }, func(ok bool) {
		if !ok {
			then(nil)
			return
		}
		l := l // A duplicate of the request may overwrite l.
		o.sawLease(l)
		at := o.now()
		o.askAll(protocol.RefreshTimeout, func(reports []*protocol.Report) { then(&answers{at, l, reports}) })
	})
}

// askAll queries every instance, and stores each answer like a streamed report.
func (o *operator) askAll(timeout time.Duration, then func([]*protocol.Report)) {
	w := o.w
	reports := make([]*protocol.Report, MaxInstances)
	left := len(w.inst)
	for i := range w.inst {
		peer := o.pod(i).mgr
		var r *protocol.Report
		timeout := timeout
		if o.sights[i].failed {
			timeout = 0
		}
		w.call(o.p, w.net.operator, i, peer.p, timeout, func() bool { r = peer.answer(); return true }, func(ok bool) {
			if ok {
				reports[i] = r
				o.heard(i, r)
			}
			if left--; left == 0 {
				then(reports)
			}
		})
	}
}

// snapshot returns the input of the rules.
func (o *operator) snapshot(asked *answers) snapshot.Snapshot {
	w := o.w
	o.attempts++
	now := o.now()
	s := snapshot.Snapshot{
		Now: w.date(o.p), NewAttempt: "attempt-" + strconv.Itoa(o.attempts), Cluster: o.cluster.c,
		Lease: snapshot.Lease{
			Known: true, Holder: o.lease.holder, Unchanged: now - o.leaseSince,
			Handoff: o.lease.handoff, HandoffAttempt: o.lease.handoffAttempt, Kept: o.lease.kept, Boot: o.lease.boot, Grant: o.lease.grant,
			Version: strconv.Itoa(o.lease.version),
		},
		Instances: make([]snapshot.Instance, 0, len(w.inst)),
	}
	w.rules.lease(w, o, &s.Lease)
	s.Fresh = asked != nil && now-asked.at < snapshot.AnswersHold && asked.lease.holder == o.lease.holder && asked.lease.boot == o.lease.boot && asked.lease.transitions == o.lease.transitions
	for i := range w.inst {
		in := o.instance(i, asked, now)
		if w.cfg.Rollouts && in.Pod != nil {
			o.markRollout(i, in.Pod)
			in.Pod.Outdated, in.Pod.Stuck = !api.SamePod(o.pods[i].built, w.revisionOf(o.cluster, i)), o.pods[i].unschedulable
			o.deletions[i] = deletionOf(&in)
		}
		s.Instances = append(s.Instances, in)
	}
	if s.Cluster.Status.RoutesWrites() {
		o.pin.Instance = w.api.rw.pinned
		s.Pin = &o.pin
	}
	w.showNodes(&s)
	o.showStorage(&s)
	o.recallShutdown(&s)
	s.Resolve(o.cluster.timeline)
	return s
}

// rolloutMark is the result of facts.MarkRollout for a Cluster and a Pod.
type rolloutMark struct {
	cluster *stored
	pod     *podObject
	behind  bool
	due     string
}

// markRollout calls facts.MarkRollout only if its input has changed, because it hashes the spec.
func (o *operator) markRollout(i int, pod *snapshot.Pod) {
	m := &o.marks[i]
	if m.cluster != o.cluster || m.pod != o.pods[i] {
		facts.MarkRollout(o.cluster.c, name(i), o.pods[i].revision, pod)
		*m = rolloutMark{o.cluster, o.pods[i], pod.Behind, pod.Due}
	}
	pod.Behind, pod.Due = m.behind, m.due
}

func (o *operator) instance(i int, asked *answers, now time.Duration) snapshot.Instance {
	in := snapshot.Instance{
		Name: name(i), Ordinal: int32(i + 1), CertificateReady: true, // #nosec G115 -- at most five
		Volumes: volumes[i][:],
	}
	o.w.showClaim(i, &in)
	pod := o.pods[i]
	if pod == nil {
		return in
	}
	in.Pod = &snapshot.Pod{UID: pod.uid, Terminating: pod.terminating, Ready: pod.ready, Running: pod.running, Role: pod.role, Routable: pod.routable, RoleGeneration: pod.generation, Cordoned: o.cordoned[i]}
	in.Pod.NeverPromote = pod.neverPromote
	if pod.unschedulable {
		in.Pod.Trouble, in.Pod.TroubleReason = "no node fits its Pod", api.ReasonPodUnschedulable
	}
	if pod.terminating && in.Name == o.cluster.c.Status.CurrentPrimary { // the shorter grace period of a re-clone is not modelled
		in.Pod.GraceSeconds, in.Pod.GraceEnds = int64(grace/time.Second), pod.graceEnds
	}
	if pod.ended != "" {
		in.Pod.EndedBoots = []string{pod.ended}
	}
	s := &o.sights[i]
	in.Report, in.Asked = s.report, s.asked
	if s.report == nil || s.report.MySQL == nil {
		in.Unread = now - s.read
	}
	if s.report == nil && s.last != nil {
		in.LastReport, in.Unread = s.last, max(in.Unread, now-s.reached)
	}
	if s.report != nil {
		in.Age = now - s.arrived
		if o.hears(i) {
			// A manager resends its report periodically, even if nothing has changed.
			in.Age = min(in.Age, o.w.between(0, protocol.WatchHeartbeat))
			in.Report = o.w.withTestWrite(resent(s.report, now-s.arrived-in.Age), i, in.Age)
		}
	}
	if asked == nil {
		return in
	}
	if r := asked.reports[i]; r != nil && r.PodUID == pod.uid {
		in.Report, in.Age, in.Asked = r, min(in.Age, time.Second), true
		return in
	}
	if in.Report != nil && in.Report.MySQL != nil {
		silent := *in.Report
		silent.MySQL = nil
		in.Report = &silent
	}
	return in
}

var volumes = [MaxInstances][1]snapshot.Volume{{{Name: "c1-1"}}, {{Name: "c1-2"}}, {{Name: "c1-3"}}, {{Name: "c1-4"}}, {{Name: "c1-5"}}}

// resent returns a report as it is sent again later. The silence of a lease holder's lost source has grown by then, which
// ends a switchover. So has the lag of a replica that applied nothing.
func resent(r *protocol.Report, later time.Duration) *protocol.Report {
	if lag, known := r.Lag(); known {
		r = new(*r)
		r.Heartbeat = &protocol.Heartbeat{LagMillis: new((lag + later).Milliseconds())}
	}
	if !r.Lease.Held || r.MySQL == nil || r.MySQL.Replication == nil || r.MySQL.Replication.Connected || r.MySQL.Replication.HeartbeatAgeMillis < 0 {
		return r
	}
	out := *r
	out.MySQL = new(*r.MySQL)
	out.MySQL.Replication = new(*r.MySQL.Replication)
	out.MySQL.Replication.HeartbeatAgeMillis += later.Milliseconds()
	return &out
}
