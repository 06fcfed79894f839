package sim

import (
	"reflect"
	"slices"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/rollout"
	"cnmsql.co/operator/controllers/runtime/scope"
	"cnmsql.co/operator/controllers/runtime/status"
)

// openRecheck is how often an open rollout is decided although nothing has changed.
const openRecheck = 10 * time.Second

// wakeRollout wakes the model of controllers/rollout/reconciler.
func (o *operator) wakeRollout() {
	if o.w.cfg.Rollouts {
		o.rollout.wake()
	}
}

// sawRollout wakes the reconcilers that a change of the Cluster concerns.
func (o *operator) sawRollout(a, b *api.Cluster) {
	if !o.w.cfg.Rollouts {
		return
	}
	s, t := &a.Status, &b.Status
	switch {
	case a.Generation != b.Generation || !reflect.DeepEqual(s.Rollout, t.Rollout):
		o.wake()
		o.wakeRollout()
	case concernsAcks(a, b) || s.LeavingInstance != t.LeavingInstance || a.Annotations[api.AnnotationRolloutRetry] != b.Annotations[api.AnnotationRolloutRetry]:
		o.wakeRollout()
	}
}

func (o *operator) rolloutInput(c *api.Cluster) rollout.Input {
	in := rollout.Input{Now: o.w.date(o.p), Cluster: c}
	for n := range o.w.inst {
		i := rollout.Instance{Instance: o.instance(n, nil, o.now())}
		if pod := o.pods[n]; pod != nil {
			i.Revision, i.Image, i.Restarts, i.CreatedAt = pod.revision, c.WantedImage(), pod.restarts, pod.createdAt
		}
		in.Instances = append(in.Instances, i)
	}
	return in
}

// keepRollout is one pass: it decides, commits, then annotates.
func (o *operator) keepRollout() {
	w, read := o.w, o.cluster
	if read == nil {
		o.rollout.rest(0)
		return
	}
	if wait := status.Moving(read.c, w.date(o.p), time.Time{}); wait > 0 && !rollout.AwaitsFirstStatus(read.c) {
		o.rollout.rest(wait)
		return
	}
	d := w.rules.Rollout(o.rolloutInput(read.c))
	if d.Status.Open() && (d.Recheck == 0 || d.Recheck > openRecheck) {
		d.Recheck = openRecheck
	}
	if reflect.DeepEqual(d.Status, read.c.Status.Rollout) {
		o.annotatePods(d.Annotate, d.Recheck)
		return
	}
	o.requestForRollout(func() bool {
		next := read.c.Status
		next.Rollout = d.Status
		_, stored := w.api.putCluster(read, &next, "operator")
		return stored
	}, func() { o.annotatePods(d.Annotate, d.Recheck) })
}

func (o *operator) annotatePods(list []rollout.Annotation, recheck time.Duration) {
	if len(list) == 0 {
		o.rollout.pause = 0
		o.rollout.rest(recheck)
		return
	}
	a, n := list[0], ordinal(list[0].Instance)
	o.requestForRollout(func() bool {
		pod := o.w.api.pods[n]
		return pod != nil && pod.revision == a.From && o.w.api.patchPod(n, a.PodUID, func(p *podObject) { p.revision = a.To })
	}, func() { o.annotatePods(list[1:], recheck) })
}

// requestForRollout is one conditional write. The pass ends unless it succeeds.
func (o *operator) requestForRollout(serve func() bool, then func()) {
	w, written := o.w, false
	w.call(o.p, w.net.operator, w.net.api, nil, operatorCall, func() bool { written = serve(); return true }, func(ok bool) {
		switch {
		case !ok:
			o.rollout.failed()
		case !written:
			o.rollout.rest(scope.StaleAgain)
		default:
			then()
		}
	})
}

// outOfService reports whether the status exempts an instance from being waited for.
func outOfService(st *api.ClusterStatus, n int) bool {
	return st.Leaves(name(n)) || !slices.Contains(st.InstanceNames, name(n)) ||
		slices.Contains(slices.Concat(st.FencedInstances, st.DivergedInstances, st.ReplicationBrokenInstances), name(n))
}
