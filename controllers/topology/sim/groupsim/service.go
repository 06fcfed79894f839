package groupsim

import (
	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/runtime/apply"
	"cnmsql.co/operator/controllers/topology/plan"
	"cnmsql.co/operator/controllers/topology/snapshot"
)

// service is the -rw Service.
type service struct {
	// pinned is the instance that it selects by name; nil if it selects by role.
	pinned  *instance
	version int
}

// routesTo reports whether an instance is the endpoint of -rw.
func (s service) routesTo(i *instance) bool {
	return i.pod != nil && i.pod.Ready && i.pod.Routable && (s.pinned == i || s.pinned == nil && i.pod.Role == api.RolePrimary)
}

// selectInstance writes the selector, unless the Service has changed since it was read.
func (w *world) selectInstance(read service, i *instance) bool {
	if w.api.rw != read {
		return false
	}
	w.api.rw = service{i, read.version + 1}
	if w.op != nil {
		w.op.releasePin(false)
	}
	return true
}

// pinService tries once to pin -rw.
func (o *operator) pinService(a *plan.Action, then func(error)) {
	w, read := o.w, o.w.api.rw
	w.say("operator", "%s", a)
	o.request(func() bool { return w.selectInstance(read, w.instance(a.Instance)) }, func(error) {
		o.pin = snapshot.Pin{Generation: a.Generation, At: w.date()}
		then(nil)
	})
}

// releasePin is the Services reconciler. spare is true if its last pass found the pin no longer needed.
func (o *operator) releasePin(spare bool) {
	w, read := o.w, o.w.api.rw
	if read.pinned == nil {
		return
	}
	w.after(o.p, apply.PinLinger, func() {
		label := ""
		if pod := o.sights[read.pinned.ordinal].pod; pod != nil {
			label = pod.Role
		}
		switch needed := o.cached == nil || apply.PinNeeded(&o.cached.Status, read.pinned.name, label); {
		case w.api.rw != read:
		case needed || !spare:
			o.releasePin(!needed)
		default:
			o.request(func() bool { return w.selectInstance(read, nil) }, func(error) { o.releasePin(w.api.rw == read) })
		}
	})
}
