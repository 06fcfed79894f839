package groupsim

import (
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strconv"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/execute"
	"cnmsql.co/operator/controllers/topology/plan"
	"cnmsql.co/operator/controllers/topology/snapshot"
)

// apiTimeout is the timeout of a request to the API server.
const apiTimeout = 10 * time.Second

// errTimeout is a request to the API server that got no answer.
var errTimeout = errors.New("the request timed out")

// request calls the API server. serve returns false if a precondition fails.
func (o *operator) request(serve func() bool, then func(error)) {
	accepted := false
	o.w.call(o.p, &o.w.apiNode, apiTimeout, func() { accepted = serve() }, func(answered bool) {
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

// carryOut runs the shipped commit-before-act step. A pass that fails is retried soon.
func (o *operator) carryOut(read *api.Cluster, d *plan.Decision) {
	execute.Run(execute.Requests{
		Get:    o.get,
		Commit: func(then func(bool, error)) { o.commit(read, d, then) },
		Do:     func(actions []plan.Action, then func([]error)) { o.doAll(read, actions, then) },
	}, read, d, func(r execute.Result) {
		if r.Err != nil || len(r.Failures) > 0 {
			o.rest(plan.Soon)
			return
		}
		o.rest(d.Recheck)
	})
}

func (o *operator) get(then func(*api.Cluster, error)) {
	var live *api.Cluster
	o.request(func() bool { live = o.w.api.cluster; return true }, func(err error) { then(live, err) })
}

// commit writes the decided status, if it has changed.
func (o *operator) commit(read *api.Cluster, d *plan.Decision, then func(bool, error)) {
	if reflect.DeepEqual(&read.Status, &d.Status) {
		then(false, nil)
		return
	}
	w := o.w
	var written *api.Cluster
	o.request(func() bool {
		if !w.api.putStatus(read, &d.Status) {
			return false
		}
		written = w.api.cluster
		w.tellDecision(&read.Status, d)
		return true
	}, func(err error) {
		// The reconciler reads from the API server until its cache shows its own write.
		if err == nil && o.cluster == read {
			o.cluster = written
		}
		then(err == nil, err)
	})
}

// doAll sends the requests of all actions at once, and waits for every answer.
func (o *operator) doAll(read *api.Cluster, actions []plan.Action, then func([]error)) {
	errs, left := make([]error, len(actions)), len(actions)
	for n := range actions {
		o.do(read, &actions[n], func(err error) {
			errs[n] = err
			if left--; left == 0 {
				then(errs)
			}
		})
	}
}

func (o *operator) do(read *api.Cluster, a *plan.Action, then func(error)) {
	w := o.w
	if a.Kind == plan.PinServices {
		o.pinService(a, then)
		return
	}
	send := func() { o.request(func() bool { return w.do(read, a) }, then) }
	if a.Kind != plan.LabelPod || a.Role != api.RolePrimary {
		send()
		return
	}
	// No other Pod may have the label, or still get it from a request of an earlier generation.
	o.request(func() bool {
		return !slices.ContainsFunc(w.instances, func(i *instance) bool {
			return i.name != a.Instance && i.pod != nil && (i.pod.Role == api.RolePrimary || i.pod.RoleGeneration < a.Generation)
		})
	}, func(err error) {
		if err != nil {
			then(err)
			return
		}
		send()
	})
}

// annotationOf is the annotation that each of these actions rewrites.
var annotationOf = map[plan.ActionKind]string{
	plan.ClearAcceptLoss: api.AnnotationAcceptLoss, plan.RewriteReinit: api.AnnotationReinit, plan.ClearGroupRecover: api.AnnotationGroupRecover,
}

// do is an action as the API server serves it. It reports whether that succeeds.
func (w *world) do(read *api.Cluster, a *plan.Action) bool {
	w.say("operator", "%s", a)
	w.ledger.wrote(w, "the operator's action: "+string(a.Kind))
	if key, ok := annotationOf[a.Kind]; ok {
		if w.api.cluster.Annotations[key] != a.Value {
			return false
		}
		w.api.annotate(key, a.Next)
		return true
	}
	if a.Kind == plan.RecordFailover {
		record := a.Record.Annotations()
		for _, key := range []string{api.AnnotationLastFailover, api.AnnotationLastFailoverTarget, api.AnnotationLastFailoverGeneration} {
			value := ""
			if record[key] != nil {
				value = *record[key]
			}
			w.api.annotate(key, value)
		}
		return true
	}
	return w.instance(a.Instance).do(read, a)
}

func (i *instance) do(read *api.Cluster, a *plan.Action) bool {
	w := i.w
	samePod := i.pod != nil && i.pod.UID == a.PodUID
	switch a.Kind {
	case plan.CreateVolumes:
		if i.claim == nil {
			i.newVolume()
			w.api.putClaim(i, &snapshot.Volume{Name: i.name, UID: "claim-" + strconv.Itoa(w.next()), Ours: true})
		}
	case plan.CreatePod:
		if i.pod == nil {
			w.api.putPod(i, &snapshot.Pod{UID: "pod-" + strconv.Itoa(w.next()), RestartOrder: read.Annotations[api.AnnotationRestart]})
		}
	case plan.DeletePod:
		if grace := int64(a.Grace.Seconds()); samePod && grace > 0 {
			w.api.deletePod(i, grace)
		} else if samePod {
			w.api.deletePod(i, podGrace)
		}
	case plan.DeleteVolume:
		if i.claim != nil && i.claim.UID == a.VolumeUID {
			w.checkDiscard(read, i)
			w.api.deleteClaim(i)
		}
	case plan.LabelPod:
		if !samePod || i.pod.RoleGeneration != a.Seen {
			return false
		}
		w.api.patchPod(i, func(p *snapshot.Pod) { p.Role, p.Routable, p.RoleGeneration = a.Role, a.Routable, a.Generation })
	default:
		panic(fmt.Sprintf("the model has no action %q", a.Kind))
	}
	return true
}
