package groupsim

import (
	"maps"
	"slices"
	"strconv"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/plan"
	"cnmsql.co/operator/controllers/topology/snapshot"
	"cnmsql.co/operator/internal/protocol"
)

// operator is one process of the topology reconciler: its caches, its report streams, and one pass at a time.
type operator struct {
	w *world
	p *process
	// cached is the Cluster in the cache, and cluster that or a later one that the operator wrote. Both are nil until the
	// caches are filled.
	cached, cluster *api.Cluster
	sights          [maxOrdinal + 1]sight

	pin snapshot.Pin

	busy, again bool
	// recheckAt is when the next pass is due without a change; zero for never.
	recheckAt time.Duration
}

// sight is what the operator knows of one instance.
type sight struct {
	pod   *snapshot.Pod
	claim *snapshot.Volume
	// source is the manager whose stream is open; nil for none.
	source *manager
	report *protocol.Report
	// shape changes with every report that causes a pass.
	shape int
	asked bool
	// arrived is when the last report came or the Pod was first seen, and read when the server's facts last came.
	arrived, read time.Duration
}

func (w *world) startOperator() {
	w.op = &operator{w: w, p: &process{node: &w.operatorNode}}
	w.op.releasePin(false)
}

func (w *world) killOperator() {
	if w.op != nil {
		w.op.p.dead, w.op = true, nil
	}
}

// watch brings the caches up to date, if the watches deliver.
func (o *operator) watch() {
	w := o.w
	if !w.watches(o.p.node) {
		return
	}
	changed := worthAPass(o.cached, w.api.cluster)
	o.cached, o.cluster = w.api.cluster, w.api.cluster
	for _, i := range w.instances {
		s := &o.sights[i.ordinal]
		if s.pod == i.pod && s.claim == i.claim {
			continue
		}
		if i.pod == nil || s.pod == nil || s.pod.UID != i.pod.UID {
			*s = sight{arrived: w.now, read: w.now}
		}
		s.pod, s.claim, changed = i.pod, i.claim, true
	}
	if changed {
		o.wake()
	}
}

// worthAPass is the reconciler's filter for changes of the Cluster. Most of its own status writes cause no pass.
func worthAPass(old, c *api.Cluster) bool {
	if old == c || old == nil {
		return old == nil
	}
	a, b := &old.Status, &c.Status
	return old.Generation != c.Generation || !maps.Equal(old.Annotations, c.Annotations) || a.TargetPrimary != b.TargetPrimary ||
		a.CurrentPrimaryGeneration != b.CurrentPrimaryGeneration || !slices.Equal(a.FencedInstances, b.FencedInstances)
}

// tick resumes watches, opens streams and times them out.
func (o *operator) tick() {
	w := o.w
	if o.p.node.slow == 0 || w.chance(10) {
		o.watch()
	}
	for _, i := range w.instances {
		s := &o.sights[i.ordinal]
		if s.pod == nil {
			continue
		}
		reachable := w.connected(o.p.node, &i.node)
		switch m := i.manager; {
		case s.source != nil && (reachable && s.source.p.dead || w.now-s.arrived > protocol.SilentAfter):
			w.say("operator", "%s is unreachable", i.name)
			s.source, s.report, s.asked = nil, nil, true
			o.wake()
		case s.source != nil:
		case reachable && m.responds() && m.podUID == s.pod.UID:
			s.source, s.arrived = m, w.now
			m.send()
		case !s.asked && (reachable || w.now-s.arrived > 2*time.Second):
			s.asked = true
			o.wake()
		}
	}
	if o.recheckAt != 0 && w.now >= o.recheckAt {
		o.wake()
	}
}

// hear handles a report from a stream or a query.
func (o *operator) hear(m *manager, r *protocol.Report, shape int) {
	s := &o.sights[m.i.ordinal]
	if s.source != m || s.report != nil && r.Sequence < s.report.Sequence {
		return
	}
	if s.report == nil || shape != s.shape {
		o.wake()
	}
	s.report, s.shape, s.asked, s.arrived = r, shape, true, o.w.now
	if r.MySQL != nil {
		s.read = o.w.now
	}
}

func (o *operator) wake() {
	if o.busy || o.cluster == nil {
		o.again = true
		return
	}
	o.busy, o.again, o.recheckAt = true, false, 0
	o.w.after(o.p, o.w.between(time.Millisecond, 20*time.Millisecond), o.pass)
}

// rest ends a pass. The next is due after this pause; zero for never.
func (o *operator) rest(pause time.Duration) {
	o.busy = false
	switch {
	case o.again:
		o.wake()
	case pause > 0:
		o.recheckAt = o.w.now + pause
	}
}

// pass observes and decides, twice if the rules want fresh reports, and carries the decision out.
func (o *operator) pass() {
	o.again = false
	read := o.cluster
	if d := o.decide(read, nil); !d.Refresh {
		o.carryOut(read, d)
		return
	}
	o.refresh(func(a *answers) {
		if d := o.decide(read, a); !d.Refresh {
			o.carryOut(read, d)
			return
		}
		o.rest(plan.Soon)
	})
}

func (o *operator) decide(read *api.Cluster, a *answers) *plan.Decision {
	s := o.snapshot(read, a)
	d := o.w.rules.Core(s)
	o.w.result.Passes++
	if !d.Refresh {
		o.w.checkDecision(&s, &d)
	}
	return &d
}

// answers are the reports that the instances gave when they were queried.
type answers struct {
	at      time.Duration
	reports [maxOrdinal + 1]*protocol.Report
}

func (o *operator) refresh(then func(*answers)) {
	w := o.w
	a, left := &answers{at: w.now}, 1
	answered := func() {
		if left--; left == 0 {
			then(a)
		}
	}
	for _, i := range w.instances {
		if o.sights[i.ordinal].pod == nil {
			continue
		}
		left++
		var m *manager
		var r *protocol.Report
		var shape int
		w.call(o.p, &i.node, protocol.RefreshTimeout, func() {
			if m = i.manager; m.responds() {
				if r, shape = m.report(), m.shapes; r.MySQL.Writable() {
					r.Preflight = &protocol.Preflight{}
				}
			}
		}, func(ok bool) {
			if ok && r != nil {
				a.reports[i.ordinal] = r
				o.hear(m, r, shape)
			}
			answered()
		})
	}
	answered()
}

func (o *operator) snapshot(read *api.Cluster, a *answers) snapshot.Snapshot {
	w := o.w
	s := snapshot.Snapshot{
		Now: w.date(), NewAttempt: "attempt-" + strconv.Itoa(w.next()), Cluster: read, Fresh: a != nil && w.now-a.at < snapshot.AnswersHold,
		Instances: make([]snapshot.Instance, 0, len(w.instances)), Pin: &o.pin,
	}
	for _, i := range w.instances {
		seen := &o.sights[i.ordinal]
		if seen.pod == nil && seen.claim == nil && !slices.Contains(read.Status.InstanceNames, i.name) {
			continue
		}
		in := snapshot.Instance{Name: i.name, Ordinal: i.ordinal, CertificateReady: true}
		if seen.claim == nil {
			in.MissingVolumes = []string{i.name}
		} else {
			in.Volumes = []snapshot.Volume{*seen.claim}
		}
		if seen.pod != nil {
			seen.describe(&in, w.now, a)
		}
		s.Instances = append(s.Instances, in)
	}
	return s
}

// describe adds the Pod and the report to an instance. It omits the server's facts if the instance did not answer a
// query.
func (s *sight) describe(in *snapshot.Instance, now time.Duration, a *answers) {
	in.Pod, in.Report, in.Asked = s.pod, s.report, s.asked
	if s.report != nil {
		in.Age = now - s.arrived
	}
	if s.report == nil || s.report.MySQL == nil {
		in.Unread = now - s.read
	}
	if a == nil {
		return
	}
	if r := a.reports[in.Ordinal]; r != nil && r.PodUID == s.pod.UID {
		in.Report, in.Age, in.Asked = r, min(in.Age, time.Second), true
	} else if s.report != nil {
		silent := *s.report
		silent.MySQL = nil
		in.Report = &silent
	}
}
