package sim

import (
	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/runtime/apply"
	"cnmsql.co/operator/controllers/topology/plan"
	"cnmsql.co/operator/controllers/topology/snapshot"
	"cnmsql.co/operator/internal/protocol/pace"
)

// service is the -rw Service.
type service struct {
	// pinned is the instance that it selects by name; empty if it selects by role.
	pinned  string
	version int
}

// selects reports whether -rw selects a Pod, Ready or not.
func (s service) selects(p *podObject) bool {
	return p != nil && p.routable && (s.pinned == name(p.instance) || s.pinned == "" && p.role == api.RolePrimary)
}

// pinService tries once to pin -rw.
//
// I5 holds for the pin as for the label: its instance was made writable in the pin's generation.
func (o *operator) pinService(a plan.Action, then func(error)) {
	w, read := o.w, o.w.api.rw
	o.call(func() bool {
		if w.api.rw != read {
			return false
		}
		if w.led.openedIn[ordinal(a.Instance)] < a.Generation {
			w.violate("I5", "-rw is pinned to %s, which was never writable in generation %d", a.Instance, a.Generation)
		}
		w.say("-rw", "is pinned to %s", a.Instance)
		w.api.rw = service{a.Instance, read.version + 1}
		w.op.releasePin(false)
		return true
	}, func(error) {
		o.pin = snapshot.Pin{Generation: a.Generation, At: w.date(o.p)}
		then(nil)
	})
}

// releasePin is the Services reconciler. spare is true if its last pass found the pin no longer needed.
func (o *operator) releasePin(spare bool) {
	w, read := o.w, o.w.api.rw
	if read.pinned == "" {
		return
	}
	w.after(o.p, apply.PinLinger, func() {
		label := ""
		if pod := o.pods[ordinal(read.pinned)]; pod != nil {
			label = pod.role
		}
		switch needed := o.cluster == nil || apply.PinNeeded(&o.cluster.c.Status, read.pinned, label); {
		case w.api.rw != read:
		case needed || !spare:
			o.releasePin(!needed)
		default:
			o.call(func() bool {
				if w.api.rw == read {
					w.say("-rw", "selects by role")
					w.api.rw = service{version: read.version + 1}
				}
				return true
			}, func(error) { o.releasePin(w.api.rw == read) })
		}
	})
}

// holdsReadiness reports whether the readiness probe ignores a change of primary that has only just begun.
func (m *manager) holdsReadiness() bool {
	if m.cluster == nil {
		return false
	}
	t := m.cluster.c.Status.PrimaryTransition
	return t != nil && m.w.date(m.p).Sub(t.StartedAt.Time).Abs() < pace.RoutesHold
}
