package sim

import (
	"fmt"
	"maps"
	"reflect"
	"slices"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/core"
	"cnmsql.co/operator/controllers/topology/snapshot"
)

// carryOut does what need not be committed, commits, then acts.
func (o *operator) carryOut(read *stored, d *core.Decision) {
	o.acting = read
	if len(d.First) == 0 {
		o.commit(read, d)
		return
	}
	o.prove(func(live *stored) bool { return core.SameCourse(read.c, live.c) }, func(ok bool) {
		if !ok {
			o.rest(core.Soon)
			return
		}
		o.act(d.First, func(ok bool) {
			switch {
			case !ok:
				o.rest(core.Soon)
			case d.FirstOnly:
				o.pause = 0
				o.rest(d.Recheck)
			default:
				o.commit(read, d)
			}
		})
	})
}

// prove compares the Cluster that was read with the present one.
func (o *operator) prove(same func(live *stored) bool, then func(bool)) {
	w := o.w
	var live *stored
	w.call(o.p, w.net.operator, w.net.api, nil, operatorCall, func() bool { live = w.api.cluster; return true }, func(ok bool) {
		then(ok && same(live))
	})
}

// commit writes what was decided into the status, if that is anything new, then acts.
func (o *operator) commit(read *stored, d *core.Decision) {
	act := func() {
		if len(d.Actions) == 0 {
			o.pause = 0
			o.rest(d.Recheck)
			return
		}
		o.w.decided(*d)
		o.act(d.Actions, func(ok bool) {
			if !ok {
				o.failed()
				return
			}
			o.pause = 0
			o.rest(d.Recheck)
		})
	}
	if same(&read.c.Status, &d.Status) {
		if len(d.Actions) == 0 {
			act()
			return
		}
		o.prove(func(live *stored) bool { return live.version == read.version }, func(ok bool) {
			if !ok {
				o.rest(core.Soon)
				return
			}
			act()
		})
		return
	}
	w := o.w
	if w.tell != nil {
		o.say("decides: %s (%s) %s %s", d.Rule, d.Status.PhaseReason, moved(&read.c.Status, &d.Status), actions(*d))
	}
	stored, looked := false, max(o.began, w.t-snapshot.AnswersHold)
	w.call(o.p, w.net.operator, w.net.api, nil, operatorCall, func() bool {
		from := read
		if w.rules.CommitBlindly {
			from = w.api.cluster
		}
		w.led.looked, w.led.writtenRisk = looked, d.Risk
		_, stored = w.api.putCluster(from, &d.Status, "operator")
		return true
	}, func(ok bool) {
		switch {
		case !ok:
			o.failed()
		case !stored:
			o.rest(core.Soon)
		default:
			act()
		}
	})
}

// same tells that two statuses are one. The parts that reflection is slowest at are compared without it.
func same(a, b *api.ClusterStatus) bool {
	if !slices.Equal(a.Conditions, b.Conditions) || !maps.Equal(a.GTIDExecutedByInstance, b.GTIDExecutedByInstance) {
		return false
	}
	rest := *b
	rest.Conditions, rest.GTIDExecutedByInstance = a.Conditions, a.GTIDExecutedByInstance
	return reflect.DeepEqual(a, &rest)
}

// act carries out actions in order, up to the first that fails.
func (o *operator) act(list []core.Action, then func(bool)) {
	if len(list) == 0 {
		then(true)
		return
	}
	o.do(list[0], func(ok bool) {
		if !ok {
			then(false)
			return
		}
		o.act(list[1:], then)
	})
}

func (o *operator) do(a core.Action, then func(bool)) {
	w, i := o.w, ordinal(a.Instance)
	call := func(serve func() bool) { o.call(serve, then) }
	switch a.Kind {
	case core.CreateVolumes:
		then(true)
	case core.CreatePod:
		from := o.acting
		call(func() bool { return w.createPod(i, from) })
	case core.DeletePod:
		o.say("deletes the Pod of %s: %s", a.Instance, a.Why)
		why := o.deletions[i]
		call(func() bool { w.deleting(i, a.PodUID, why); w.deletePod(i, a.PodUID); return true })
	case core.LabelPod:
		o.label(a, then)
	case core.FreeLease:
		call(func() bool { return w.freeLease(api.LeaseHolder(a.Instance, a.PodUID), a.Boot) })
	case core.RecordFailover:
		call(func() bool { w.api.annotate(a.Record.Annotations()); return true })
	case core.ClearAcceptLoss:
		call(func() bool { return w.api.clearAnnotation(api.AnnotationAcceptLoss, a.Value) })
	case core.RewriteReinit:
		call(func() bool { return w.api.clearAnnotation(api.AnnotationReinit, a.Value) })
	case core.DeleteVolume, core.DeleteUnbound:
		// Nobody asks for that here, and every claim has its volume, so that decided has ended the run.
		then(false)
	default:
		panic(fmt.Sprintf("the model has no action %q", a.Kind))
	}
}

// call is one request to the API server; then hears whether it was served, and did what it was for.
func (o *operator) call(serve func() bool, then func(bool)) {
	good := false
	o.w.call(o.p, o.w.net.operator, o.w.net.api, nil, operatorCall, func() bool { good = serve(); return true }, func(ok bool) { then(ok && good) })
}

// label shows a role on a Pod. The primary's is given when no other Pod carries it, or could still be given it.
func (o *operator) label(a core.Action, then func(bool)) {
	w, i := o.w, ordinal(a.Instance)
	if pod := o.pods[i]; pod == nil || pod.uid != a.PodUID {
		then(false)
		return
	}
	label := func() {
		o.call(func() bool {
			if p := w.api.pods[i]; p != nil && p.generation != a.Seen && !w.rules.LabelLate {
				return false
			}
			return w.api.patchPod(i, a.PodUID, func(p *podObject) { p.role, p.routable, p.generation = a.Role, a.Routable, a.Generation })
		}, then)
	}
	if a.Role != api.RolePrimary {
		label()
		return
	}
	other := false
	w.call(o.p, w.net.operator, w.net.api, nil, operatorCall, func() bool {
		other = slices.ContainsFunc(w.api.pods[:], func(p *podObject) bool {
			return p != nil && p.instance != i && (p.role == api.RolePrimary || p.generation < a.Generation)
		})
		return true
	}, func(ok bool) {
		if !ok || other {
			then(false)
			return
		}
		label()
	})
}

// freeLease gives the Lease back for a holder that has ended.
func (w *World) freeLease(holder, boot string) bool {
	l := *w.api.lease
	if l.holder != holder || l.boot != boot && !w.rules.FreeNext {
		return false
	}
	l.holder = ""
	_, ok := w.api.putLease(l, l.version)
	return ok
}

// createPod makes a Pod where there is none.
func (w *World) createPod(i int, from *stored) bool {
	if w.api.pods[i] != nil {
		return true
	}
	pod := &podObject{instance: i, uid: w.api.uid(i)}
	if w.cfg.Rollouts {
		pod.revision, pod.built, pod.createdAt = w.revisionOf(from, i), w.revisionOf(from, i), epoch.Add(w.t)
	}
	w.api.putPod(i, pod)
	return true
}

// deletePod asks for the end of the Pod of this UID.
func (w *World) deletePod(i int, uid string) {
	w.api.patchPod(i, uid, func(p *podObject) { p.terminating = true })
}
