package sim

import "slices"

// uncompare follows a promotion. The new primary may lack a transaction that its predecessor was promoted with, although
// no client saw it succeed: the predecessor wrote it as a replica, or took the role back with it. The operator cannot tell
// that from a lost commit. It must then compare every volume again before it re-clones one automatically. That is
// also so if it last saw the predecessor without semi-sync, as between a restart and the first write.
func (w *World) uncompare(former, next *server, seenWithoutSemiSync bool) {
	held := next.contents()
	lacks, lacksResumed := w.led.lineage.minus(&held), w.led.resumedWith.minus(&held)
	isErrant := func(id txn) bool { return w.led.strays[id] != 0 }
	lacksWithoutData := func(e entry) bool {
		return e.noData && !slices.ContainsFunc(next.log, func(o entry) bool { return o.source == e.source && o.number == e.number })
	}
	if seenWithoutSemiSync || slices.ContainsFunc(lacks.list(), isErrant) || !lacksResumed.empty() || slices.ContainsFunc(former.log, lacksWithoutData) {
		for n := range w.inst {
			w.pvcs[n].compared = false
		}
	}
	if w.led.resumedWith = (content{}); former == next {
		w.led.resumedWith = held
	}
}
