package sim

import "slices"

// uncompare follows a promotion. If the new primary lacks a transaction that an earlier one wrote as a replica, just before
// its own promotion, the operator cannot tell that from a lost commit. It must then compare every volume again before it
// re-clones one automatically.
func (w *World) uncompare(former, next *server) {
	held := next.contents()
	lacks := w.led.lineage.minus(&held)
	lacksWithoutData := func(e entry) bool {
		return e.noData && !slices.ContainsFunc(next.log, func(o entry) bool { return o.source == e.source && o.number == e.number })
	}
	if slices.ContainsFunc(lacks.list(), func(id txn) bool { return w.led.strays[id] != 0 }) || slices.ContainsFunc(former.log, lacksWithoutData) {
		for n := range w.inst {
			w.pvcs[n].compared = false
		}
	}
}
