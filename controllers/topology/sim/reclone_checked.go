package sim

import "slices"

// uncompare follows the promotion of an instance with these transactions. If it lacks one that an earlier primary wrote
// as a replica, just before its own promotion, the operator cannot tell that from a lost commit. It must then compare
// every volume again before it re-clones one automatically.
func (w *World) uncompare(held *content) {
	lacks := w.led.lineage.minus(held)
	if slices.ContainsFunc(lacks.list(), func(id txn) bool { return w.led.strays[id] != 0 }) {
		for n := range w.inst {
			w.pvcs[n].compared = false
		}
	}
}
