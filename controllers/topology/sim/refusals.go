package sim

import (
	"slices"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
)

// A healthy instance may refuse promotion: it has no watchdog to kill its server if its manager stalls, or its commits
// could not wait for acknowledgements. Another instance must then be promoted.

// trusted is how long a server may stay writable without a watchdog. After closed, it has become read-only.
const (
	trusted = 4 * time.Second
	closed  = 15 * time.Second
)

// guard starts the watchdog, if the node can run one.
func (i *instance) guard() {
	if i.w.nodes[i.n].unguarded {
		i.watchdog.kill()
		i.alone = i.w.now(i.watchdog)
		return
	}
	i.watchdog.start()
	i.watchdog.resumed = i.w.t
}

// unwatched reports whether the watchdog has been missing for too long.
func (i *instance) unwatched() bool {
	return !i.watchdog.alive && i.w.now(i.watchdog)-i.alone >= trusted
}

// exposed reports whether only the manager prevents a second writer. The product does not tolerate a stall of the
// manager at such a time.
func (i *instance) exposed() bool {
	return i.watchdog.paused || !i.watchdog.alive && (i.w.now(i.watchdog)-i.alone < closed || i.srv.cannotWrite() || i.srv.p.paused)
}

// loseWatchdog kills an instance's watchdog, and prevents the start of a new one.
func (w *World) loseWatchdog(n int) func() {
	node := &w.nodes[n]
	if node.unguarded || node.paused || slices.ContainsFunc(w.on(n), func(i *instance) bool { return i.mgr.p.paused }) {
		return nil
	}
	turn := func(off bool) {
		node.unguarded = off
		for _, i := range w.on(n) {
			if i.mgr.p.alive {
				i.guard()
				i.arm(i.killAt, i.armed)
			}
		}
	}
	turn(true)
	return func() { turn(false) }
}

// losePlugins restarts an instance's server without the semi-sync plugins. The repair restarts it with them.
func (w *World) losePlugins(n int) func() {
	node := &w.nodes[n]
	if node.unplugged {
		return nil
	}
	turn := func(off bool) {
		node.unplugged = off
		w.inst[n].serverDied()
	}
	turn(true)
	return func() { turn(false) }
}

// refuses reports whether an instance refuses every promotion.
func (w *World) refuses(n int) bool {
	return w.nodes[n].unguarded || w.nodes[n].unplugged && w.api.cluster.c.SemiSyncEnabled()
}

// unknownToHolder reports whether the lease holder will never release its lease, and its last report predates an
// instance. That instance is not promoted until the user deletes the holder's Node.
func (w *World) unknownToHolder(n int) bool {
	holder, known := ordinal(api.HolderInstance(w.api.lease.holder)), w.api.cluster.c.Status.PrimaryKnows
	return holder >= 0 && (w.dead(holder) || w.cutFromAPI(holder)) && !slices.Contains(w.deletedNodes, name(holder)) &&
		len(known) > 0 && !slices.Contains(known, name(n))
}
