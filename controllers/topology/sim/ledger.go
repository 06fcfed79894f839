package sim

import (
	"time"

	"cnmsql.co/operator/controllers/topology/core"
)

// ledger is what clients did and were told.
type ledger struct {
	initial []entry
	next    int
	// acked is what clients were told is stored, lastAck when they were told last.
	acked   content
	lastAck time.Duration
	// alone is what they were told of though no replica had acknowledged it, told when. It is in acked, too, once it was to be in
	// the status: the operator could read the primary and write without a break since watched.
	alone   content
	told    [maxTxns]time.Duration
	watched time.Duration
	// forgotten is what node crashes dropped from relay logs.
	forgotten content
	// lineage is what the current primary had when it was promoted and everything that it had since.
	lineage content
	// openedIn is the generation in which each instance last opened for writes.
	openedIn [MaxInstances]int64
	// readable is when the operator could last have read each instance's server, given up who was not to be waited for when
	// the present transition was decided.
	readable [MaxInstances]time.Duration
	givenUp  [MaxInstances]bool
	// strays is when each transaction was written that a replica made by itself; zero for all others. looked is when an operator
	// began to look for the status that it wrote last, decided when for the present transition.
	strays          [maxTxns]time.Duration
	looked, decided time.Duration
	// writtenRisk is the risk of the decision that an operator wrote last, risk that of the present transition.
	writtenRisk, risk core.Risk
}

func (l *ledger) init(*World) {
	for n := range uint8(3) {
		e := entry{id: txn(n), number: n + 1}
		l.initial = append(l.initial, e)
		l.acked.add(e.id)
		l.lineage.add(e.id)
	}
	l.next = len(l.initial)
	l.openedIn[0] = 1
	l.lastAck = -1
}

// start is what everybody has at the start.
func (l *ledger) start() numbers { return numbers{3} }

// fresh is a transaction that never was; false when there is none left.
func (l *ledger) fresh() (txn, bool) {
	if l.next >= maxTxns-1 { // the numbers of a server begin with 1
		return 0, false
	}
	l.next++
	return txn(l.next - 1), true
}

// unseen are transactions that a replica made by itself, after this moment or so shortly before that nobody could know of them.
func (l *ledger) unseen(since time.Duration) content {
	var c content
	for id, at := range l.strays {
		if at > 0 && at > since-seenWithin {
			c.add(txn(id)) // #nosec G115 -- below 256
		}
	}
	return c
}

// seenWithin is how long it may take until the operator knows of a transaction.
const seenWithin = 3 * time.Second

// client tries to write to every instance, and again in a while.
func (w *World) client() {
	for _, i := range w.all {
		if i.srv.accepting() && !i.srv.offline && !w.waking(i.n) {
			w.after(i.srv.p, 0, func() {
				if i.srv.accepting() && i.srv.waiting < 3 {
					i.srv.write()
				}
			})
		}
	}
	w.after(nil, w.between(50*time.Millisecond, 1500*time.Millisecond), w.client)
}

// waking tells that a machine has just gone on after a pause: the watchdog acts before anything else.
func (w *World) waking(n int) bool { return w.t < w.nodes[n].awake+5*time.Millisecond }
