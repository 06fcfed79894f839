package groupsim

import (
	"fmt"
	"reflect"
	"slices"
	"strconv"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/core"
	"cnmsql.co/operator/controllers/topology/snapshot"
)

// apiTimeout is when a request to the API server is given up.
const apiTimeout = 10 * time.Second

// request calls the API server. The pass continues only if the request succeeds, and is retried otherwise.
func (o *operator) request(serve func() bool, then func()) {
	succeeded := false
	o.w.call(o.p, &o.w.apiNode, apiTimeout, func() { succeeded = serve() }, func(answered bool) {
		if answered && succeeded {
			then()
			return
		}
		o.rest(core.Soon)
	})
}

// carryOut runs Decision.First, writes the status, and then acts, as the reconciler does.
func (o *operator) carryOut(read *api.Cluster, d *core.Decision) {
	if len(d.First) == 0 {
		o.commit(read, d)
		return
	}
	o.request(func() bool { return core.SameCourse(read, o.w.api.cluster) }, func() {
		o.act(read, d.First, func() {
			if d.FirstOnly {
				o.rest(d.Recheck)
				return
			}
			o.commit(read, d)
		})
	})
}

func (o *operator) commit(read *api.Cluster, d *core.Decision) {
	w := o.w
	act := func() { o.act(read, d.Actions, func() { o.rest(d.Recheck) }) }
	switch {
	case !reflect.DeepEqual(&read.Status, &d.Status):
		var written *api.Cluster
		o.request(func() bool {
			if !w.api.putStatus(read, &d.Status) {
				return false
			}
			written = w.api.cluster
			w.tellDecision(&read.Status, d)
			return true
		}, func() {
			// The reconciler reads from the API server until its cache shows its own write.
			if o.cluster == read {
				o.cluster = written
			}
			act()
		})
	case len(d.Actions) > 0:
		o.request(func() bool { return read == w.api.cluster }, act)
	default:
		act()
	}
}

// act runs actions in order, up to the first that fails.
func (o *operator) act(read *api.Cluster, actions []core.Action, then func()) {
	if len(actions) == 0 {
		then()
		return
	}
	w, a := o.w, &actions[0]
	do := func() {
		o.request(func() bool { return w.do(read, a) }, func() { o.act(read, actions[1:], then) })
	}
	if a.Kind != core.LabelPod || a.Role != api.RolePrimary {
		do()
		return
	}
	// No other Pod may have the label, or still get it from a request of an earlier generation.
	o.request(func() bool {
		return !slices.ContainsFunc(w.instances, func(i *instance) bool {
			return i.name != a.Instance && i.pod != nil && (i.pod.Role == api.RolePrimary || i.pod.RoleGeneration < a.Generation)
		})
	}, do)
}

// annotationOf is the annotation that each of these actions rewrites.
var annotationOf = map[core.ActionKind]string{
	core.ClearAcceptLoss: api.AnnotationAcceptLoss, core.RewriteReinit: api.AnnotationReinit, core.ClearGroupRecover: api.AnnotationGroupRecover,
}

// do is an action as the API server serves it. It reports whether that succeeds.
func (w *world) do(read *api.Cluster, a *core.Action) bool {
	w.say("operator", "%s", a)
	w.ledger.wrote(w, "the operator's action: "+string(a.Kind))
	if key, ok := annotationOf[a.Kind]; ok {
		if w.api.cluster.Annotations[key] != a.Value {
			return false
		}
		w.api.annotate(key, a.Next)
		return true
	}
	if a.Kind == core.RecordFailover {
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

func (i *instance) do(read *api.Cluster, a *core.Action) bool {
	w := i.w
	samePod := i.pod != nil && i.pod.UID == a.PodUID
	switch a.Kind {
	case core.CreateVolumes:
		if i.claim == nil {
			i.newVolume()
			w.api.putClaim(i, &snapshot.Volume{Name: i.name, UID: "claim-" + strconv.Itoa(w.next()), Ours: true})
		}
	case core.CreatePod:
		if i.pod == nil {
			w.api.putPod(i, &snapshot.Pod{UID: "pod-" + strconv.Itoa(w.next()), RestartOrder: read.Annotations[api.AnnotationRestart]})
		}
	case core.DeletePod:
		if grace := int64(a.Grace.Seconds()); samePod && grace > 0 {
			w.api.deletePod(i, grace)
		} else if samePod {
			w.api.deletePod(i, podGrace)
		}
	case core.DeleteVolume:
		if i.claim != nil && i.claim.UID == a.VolumeUID {
			w.checkDiscard(i)
			w.api.deleteClaim(i)
		}
	case core.LabelPod:
		if !samePod || i.pod.RoleGeneration != a.Seen {
			return false
		}
		w.api.patchPod(i, func(p *snapshot.Pod) { p.Role, p.Routable, p.RoleGeneration = a.Role, a.Routable, a.Generation })
	default:
		panic(fmt.Sprintf("the model has no action %q", a.Kind))
	}
	return true
}
