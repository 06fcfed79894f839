package sim

import (
	"slices"
	"time"
)

// A Pod can be removed from the API server while its processes keep running: the user force-deletes it, or it is
// garbage-collected from a partitioned node. The instance may then get a new Pod with the same name and volume, and
// therefore on the same node. While the former Pod runs, the new manager starts but its server does not, because the
// volume is locked.

const (
	// tokenLasts is how long the API server may still accept requests from a deleted Pod. nameLasts is how long the
	// instance's name may still resolve to it.
	tokenLasts = 10 * time.Second
	nameLasts  = 5 * time.Second
	// lockPoll is how often a manager checks whether the volume is unlocked.
	lockPoll = 250 * time.Millisecond
)

// forceDelete removes an instance's Pod from the API server. The returned function makes the kubelet stop its
// processes.
func (w *World) forceDelete(n int) (end func()) {
	pod, old := w.api.pods[n], w.inst[n]
	if pod == nil {
		return nil
	}
	if pod.uid == old.uid && !w.nodes[n].down {
		w.inst[n] = newPod(w, n, old.srv.volume, old.kubelet)
		w.all = append(slices.Clone(w.inst), append(w.all[len(w.inst):], old)...)
		old.named = w.t + w.between(0, nameLasts)
		w.after(nil, w.between(0, tokenLasts), func() { old.mgr.p.unauthorized = true })
		end = func() { w.after(old.kubelet, w.hop(), old.abandon) }
	}
	w.say(name(n), "the Pod is gone from the API server")
	w.api.putPod(n, nil)
	return end
}

// collect partitions a node, and removes its Pod from the API server during the first half of the fault.
func (w *World) collect(f Fault) (repair func()) {
	reconnect := w.strikeNetwork(Fault{Kind: Isolate, A: f.A})
	var end func()
	repaired := false // the final repair may come first
	w.after(nil, w.between(0, f.For/2), func() {
		if !repaired {
			end = w.forceDelete(f.A)
		}
	})
	return func() {
		repaired = true
		reconnect()
		if end != nil {
			end()
		}
	}
}

// abandon makes the kubelet stop a deleted Pod's processes once it learns of the deletion.
func (i *instance) abandon() {
	switch {
	case i.stopping:
	case !i.w.net.kubelet(i.n) || i.w.stale(i.n):
		i.w.after(i.kubelet, 2*time.Second, i.abandon)
	default:
		i.stop()
	}
}

// forget drops a former Pod that has exited.
func (w *World) forget(i *instance) {
	if w.inst[i.n] != i {
		w.all = slices.DeleteFunc(slices.Clone(w.all), func(p *instance) bool { return p == i })
	}
}

// on returns all Pods that have processes on a machine.
func (w *World) on(n int) []*instance {
	return slices.DeleteFunc(slices.Clone(w.all), func(p *instance) bool { return p.n != n })
}

// pod returns an instance's Pod with this UID if it exists, or else the current one.
func (w *World) pod(n int, uid string) *instance {
	for _, p := range w.all[len(w.inst):] {
		if p.n == n && p.uid == uid {
			return p
		}
	}
	return w.inst[n]
}

// named returns the Pod that an instance's name resolves to.
func (w *World) named(n int) *instance {
	for _, p := range w.all[len(w.inst):] {
		if p.n == n && w.t < p.named {
			return p
		}
	}
	return w.inst[n]
}

// silenced makes the operator notice that a machine is unreachable.
func (w *World) silenced(n int) {
	for _, p := range w.on(n) {
		w.op.streamLost(p)
	}
}

// lock calls then once no other manager has the volume locked. A manager's exit releases the lock.
func (i *instance) lock(then func()) {
	v := i.srv.volume
	if o := v.owner; o != nil && o != i && o.mgr.p.alive && !i.w.rules.NoVolumeLock {
		if !i.mgr.waiting {
			i.mgr.waiting = true
			i.mgr.say("waits for the volume, which another manager holds")
		}
		i.w.later(i.mgr.p, lockPoll, func() { i.lock(then) })
		return
	}
	v.owner, i.mgr.waiting = i, false
	then()
}
