package sim

import (
	"slices"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
)

// An instance may be well and refuse to be the primary: nobody would kill its server if its manager stood still, or its commits
// would wait for no acknowledgement. Then somebody else has to take the role.

// trusted is for how long a server may be writable without a watchdog, closed after how long it is not any more.
const (
	trusted = 4 * time.Second
	closed  = 15 * time.Second
)

// guard starts the watchdog, where it can run.
func (i *instance) guard() {
	if i.w.nodes[i.n].unguarded {
		i.watchdog.kill()
		i.alone = i.w.now(i.watchdog)
		return
	}
	i.watchdog.start()
}

// unwatched tells that the watchdog has been missing for too long.
func (i *instance) unwatched() bool {
	return !i.watchdog.alive && i.w.now(i.watchdog)-i.alone >= trusted
}

// exposed tells that the manager alone stands between the server and a second writer: that it stands still, too, is more than the
// product stands.
func (i *instance) exposed() bool {
	return i.watchdog.paused || !i.watchdog.alive && (i.w.now(i.watchdog)-i.alone < closed || i.srv.full || i.srv.p.paused)
}

// loseWatchdog ends an instance's watchdog, and no other can be started.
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

// losePlugins has an instance's server started anew without the plugins of semi-synchronous replication; and later with them.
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

// refuses tells that an instance takes the role from nobody, or only when a person has freed the lease: its holder, which is lost for
// good, was last heard before the instance was made.
func (w *World) refuses(n int) bool {
	holder, known := ordinal(api.HolderInstance(w.api.lease.holder)), w.api.cluster.c.Status.PrimaryKnows
	if holder >= 0 && w.nodes[holder].lost && len(known) > 0 && !slices.Contains(known, name(n)) {
		return true
	}
	return w.nodes[n].unguarded || w.nodes[n].unplugged && w.api.cluster.c.SemiSyncEnabled()
}
