package groupsim

import (
	"slices"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/lifecycle"
	"cnmsql.co/operator/internal/protocol/pace"
)

const (
	// Writes resume within resumeAlone of a single fault, and within resumeAfterMany of the last change otherwise. The
	// former covers the restart of a group of two with a hung server, the latter also a Pod's grace period.
	resumeAlone     = 90 * time.Second
	resumeAfterMany = 4 * time.Minute
	// steadyFor is how long writes must then go on. It exceeds nodeGrace, and the longest pause between two joins.
	steadyFor = time.Minute
)

// awaitWrites runs the world under its lasting faults, without the user, and checks that writes resume.
func (w *world) awaitWrites(alone bool) {
	bound := resumeAfterMany
	if alone {
		bound = resumeAlone
	}
	if w.ledger.madeReadOnly > 1 {
		bound += pace.ReassertPause // the cooldown
	}
	began := w.now
	stalledAt, owedSince := began, began
	for w.runFor(500 * time.Millisecond) {
		if w.takesWrites() {
			if w.now-stalledAt >= steadyFor {
				w.result.Resumed, w.result.Stall = 1, stalledAt-owedSince
				return
			}
			continue
		}
		stalledAt = w.now
		switch s := &w.api.cluster.Status; {
		case !w.enoughToCommit():
			if owedSince = w.now; w.now-began >= resumeAlone {
				return
			}
		case w.now-owedSince < resumeAlone:
		case !alone && w.lostMajority() && s.Phase == api.PhaseBlocked:
			w.result.Blocked = 1
			return
		case w.now-owedSince < bound, !alone && w.lostMajority() && w.now-owedSince < bound+lifecycle.WakeTimeout:
		default:
			w.violate(checkResumes, "writes have not resumed for good after %s; status: %s: %s", bound, s.Phase, s.PhaseReason)
		}
	}
}

// takesWrites reports whether a write through the -rw Service commits.
func (w *world) takesWrites() bool {
	return slices.ContainsFunc(w.instances, func(i *instance) bool {
		return i.server.canCommit() && w.api.rw.routesTo(i)
	})
}

// usable reports whether nothing is wrong with an instance that a restart of mysqld would not fix.
func (i *instance) usable() bool {
	w, g := i.w, i.w.groups[len(i.w.groups)-1]
	return w.connected(&i.node, &w.apiNode) && w.connected(&i.node, &w.operatorNode) && i.stalledDisk == 0 &&
		(i.manager == nil || i.manager.p.paused == 0) && i.volume.complete() && i.volume.within(g.log, g.local)
}

// existing returns the instances that have a Pod or belong to the Cluster.
func (w *world) existing() []*instance {
	return slices.DeleteFunc(slices.Clone(w.instances), func(i *instance) bool {
		return i.pod == nil && !slices.Contains(w.api.cluster.Status.InstanceNames, i.name)
	})
}

// enoughToCommit reports whether a majority of the instances is usable, reaches each other and holds every acknowledged
// write. It uses no rule of the product.
func (w *world) enoughToCommit() bool {
	all := w.existing()
	usable := slices.DeleteFunc(slices.Clone(all), func(i *instance) bool { return !i.usable() })
	holdsAll := func(i *instance) bool {
		return !slices.ContainsFunc(w.ledger.acknowledged, func(x write) bool { return !x.in(i.volume.log) })
	}
	var search func(chosen, rest []*instance) bool
	search = func(chosen, rest []*instance) bool {
		if 2*len(chosen) > len(all) && slices.ContainsFunc(chosen, holdsAll) {
			return true
		}
		for n, i := range rest {
			apart := slices.ContainsFunc(chosen, func(k *instance) bool { return !w.connected(&i.node, &k.node) })
			if !apart && search(append(chosen, i), rest[n+1:]) {
				return true
			}
		}
		return false
	}
	return search(nil, usable)
}

// lostMajority reports whether the others cannot know that they hold every acknowledged write: the usable instances are
// no majority of a running group, and any unusable one may have committed without them.
func (w *world) lostMajority() bool {
	seats, usable := w.groups[len(w.groups)-1].view.seats, 0
	for _, s := range seats {
		if s.quorate() && s.srv.i.usable() {
			usable++
		}
	}
	return 2*usable <= len(seats) && slices.ContainsFunc(w.existing(), func(i *instance) bool { return !i.usable() })
}
