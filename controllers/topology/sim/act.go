package sim

import (
	"errors"
	"fmt"
	"maps"
	"reflect"
	"slices"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/execute"
	"cnmsql.co/operator/controllers/topology/plan"
	"cnmsql.co/operator/controllers/topology/snapshot"
)

// errTimeout is a request to the API server that got no answer.
var errTimeout = errors.New("the request timed out")

// execution serves the requests of package execute for one decision.
type execution struct {
	o        *operator
	read     *stored
	decision *plan.Decision
	// live is the Cluster that the API server last returned, and committed is true once it has stored the status.
	live      *stored
	committed bool
}

// carryOut runs the shipped commit-before-act step, and schedules the next pass as the reconciler does.
func (o *operator) carryOut(read *stored, d *plan.Decision) {
	o.acting = read
	o.postpone(read, d)
	e := &execution{o: o, read: read, decision: d}
	if o.w.rules.actFirst {
		early := *d
		early.First, early.Actions = slices.Concat(d.First, d.Actions), nil
		d = &early
	}
	execute.Run(execute.Requests{Get: e.get, Commit: e.commit, Do: e.doAll}, read.c, d, func(r execute.Result) {
		if !execute.Stale(r.Err) && (r.Err != nil || len(r.Failures) > 0) {
			o.failed()
			return
		}
		o.pause = 0
		if r.Err != nil {
			o.rest(plan.Soon)
			return
		}
		o.rest(d.Recheck)
	})
}

func (e *execution) get(then func(*api.Cluster, error)) {
	var live *stored
	e.o.call(func() bool { live = e.o.w.api.cluster; return true }, func(err error) {
		if err != nil {
			then(nil, err)
			return
		}
		e.live = live
		then(live.c, nil)
	})
}

// commit writes the decided status, if it has changed.
func (e *execution) commit(then func(bool, error)) {
	o, w, d := e.o, e.o.w, e.decision
	if same(&e.read.c.Status, &d.Status) {
		then(false, nil)
		return
	}
	if w.tell != nil {
		o.say("decides: %s (%s) %s %s", d.Rule, d.Status.PhaseReason, moved(&e.read.c.Status, &d.Status), actions(*d))
	}
	looked := max(o.began, w.t-snapshot.AnswersHold)
	knowsShutdown := o.shutDownIn == e.read.c.Status.CurrentPrimaryGeneration
	o.call(func() bool {
		from := e.read
		if w.rules.CommitBlindly {
			from = w.api.cluster
		}
		w.led.looked, w.led.writtenRisk = looked, d.Risk
		_, stored := w.api.putCluster(from, &d.Status, "operator")
		if stored && knowsShutdown {
			w.protectConfirmed(e.read)
		}
		return stored
	}, func(err error) {
		e.committed = err == nil
		then(e.committed, err)
	})
}

// doAll sends the requests of all actions at once, and waits for every answer.
func (e *execution) doAll(actions []plan.Action, then func([]error)) {
	errs, left := make([]error, len(actions)), len(actions)
	for n, a := range actions {
		e.checkOrder(a)
		e.checkAction(a)
		e.o.do(a, func(err error) {
			errs[n] = err
			if left--; left == 0 {
				then(errs)
			}
		})
	}
}

// same reports whether two statuses are equal. It avoids reflection for the fields where that is slowest.
func same(a, b *api.ClusterStatus) bool {
	if !slices.Equal(a.Conditions, b.Conditions) || !maps.Equal(a.GTIDExecutedByInstance, b.GTIDExecutedByInstance) {
		return false
	}
	rest := *b
	rest.Conditions, rest.GTIDExecutedByInstance = a.Conditions, a.GTIDExecutedByInstance
	return reflect.DeepEqual(a, &rest)
}

func (o *operator) do(a plan.Action, then func(error)) {
	w, i := o.w, ordinal(a.Instance)
	call := func(serve func() bool) { o.call(serve, then) }
	switch a.Kind {
	case plan.CreateVolumes:
		o.createClaim(i, then)
	case plan.CreatePod:
		from := o.acting
		call(func() bool { return w.createPod(i, from) })
	case plan.DeletePod:
		o.say("deletes the Pod of %s: %s", a.Instance, a.Why)
		why := o.deletions[i]
		why.status = &o.acting.c.Status
		why.due = why.due && !o.acting.c.RestartsAll() // R1 is about one instance at a time
		call(func() bool { w.deleting(i, a.PodUID, why); w.deletePod(i, a.PodUID); return true })
	case plan.LabelPod:
		o.label(a, then)
	case plan.PinServices:
		o.pinService(a, then)
	case plan.FreeLease:
		call(func() bool { return w.freeLease(api.LeaseHolder(a.Instance, a.PodUID), a.Boot) })
	case plan.RecordFailover:
		call(func() bool { w.api.annotate(a.Record.Annotations()); return true })
	case plan.ClearAcceptLoss:
		call(func() bool { return w.api.clearAnnotation(api.AnnotationAcceptLoss, a.Value) })
	case plan.ClearForcePromotion:
		call(func() bool { return w.api.clearAnnotation(api.AnnotationForcePromotion, a.Value) })
	case plan.RewriteReinit:
		call(func() bool { return w.api.clearAnnotation(api.AnnotationReinit, a.Value) })
	case plan.DeleteVolume:
		o.say("deletes the PVC of %s: %s", a.Instance, a.Why)
		call(func() bool { w.deleteClaim(i, a.VolumeUID); return true })
	case plan.DeleteUnbound:
		// Every PVC is bound, so checkAction has already ended the run.
		then(execute.ErrCancelled)
	default:
		panic(fmt.Sprintf("the model has no action %q", a.Kind))
	}
}

// call sends one request to the API server. serve returns false if a precondition fails.
func (o *operator) call(serve func() bool, then func(error)) {
	w, accepted := o.w, false
	w.call(o.p, w.net.operator, w.net.api, nil, operatorCall, func() bool { accepted = serve(); return true }, func(answered bool) {
		switch {
		case !answered:
			then(errTimeout)
		case !accepted:
			then(execute.ErrStale)
		default:
			then(nil)
		}
	})
}

// label sets a Pod's role labels. It adds the primary label only if no other Pod has it or could still get it.
func (o *operator) label(a plan.Action, then func(error)) {
	w, i := o.w, ordinal(a.Instance)
	if pod := o.pods[i]; pod == nil || pod.uid != a.PodUID {
		then(execute.ErrStale)
		return
	}
	label := func() {
		o.call(func() bool {
			if p := w.api.pods[i]; p != nil && p.generation != a.Seen && !w.rules.LabelLate {
				return false
			}
			return w.api.patchPod(i, a.PodUID, func(p *podObject) {
				p.role, p.routable, p.neverPromote, p.generation = a.Role, a.Routable, a.NeverPromote, a.Generation
			})
		}, then)
	}
	if a.Role != api.RolePrimary {
		label()
		return
	}
	o.call(func() bool {
		return !slices.ContainsFunc(w.api.pods[:], func(p *podObject) bool {
			return p != nil && p.instance != i && (p.role == api.RolePrimary || p.generation < a.Generation)
		})
	}, func(err error) {
		if err != nil {
			then(err)
			return
		}
		label()
	})
}

// freeLease releases the Lease for a holder that has exited.
func (w *World) freeLease(holder, boot string) bool {
	l := *w.api.lease
	if l.holder != holder || l.boot != boot && !w.rules.FreeNext {
		return false
	}
	l.holder, l.takenOver = "", false
	_, ok := w.api.putLease(l, l.version)
	return ok
}

// createPod creates a Pod unless it exists.
func (w *World) createPod(i int, from *stored) bool {
	if w.api.pods[i] != nil {
		return true
	}
	pod := &podObject{instance: i, uid: w.api.uid(i), unscheduled: !w.schedulesAtOnce()}
	if pod.unscheduled {
		w.awaitNode(i, pod.uid)
	}
	if w.cfg.Rollouts {
		pod.revision, pod.built, pod.createdAt = w.revisionOf(from, i), w.revisionOf(from, i), epoch.Add(w.t)
	}
	w.api.putPod(i, pod)
	return true
}

// deletePod starts the termination of the Pod with this UID.
func (w *World) deletePod(i int, uid string) {
	w.api.patchPod(i, uid, func(p *podObject) {
		if !p.terminating {
			p.terminating, p.graceEnds = true, epoch.Add(w.t+grace)
		}
	})
}
