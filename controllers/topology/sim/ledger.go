package sim

import (
	"cmp"
	"time"

	"cnmsql.co/operator/controllers/topology/plan"
)

// ledger records the clients' writes and their results.
type ledger struct {
	initial []entry
	// acked are the acknowledged commits, and lastAck is the time of the latest.
	acked   content
	lastAck time.Duration
	// longestPause is the longest time between two commits that succeeded.
	longestPause time.Duration
	// alone are the commits that returned success without a replica's acknowledgement, and told has their times. Such a
	// commit joins acked once the status should record it. watched is the time since which the operator has been able
	// to read the primary and write the status without interruption.
	alone   content
	told    [maxTxns]time.Duration
	watched time.Duration
	// succeeded is every commit that returned success, whatever was promised for it.
	succeeded content
	// waived has, for each of those that may be lost, the reason.
	waived [maxTxns]excuse
	// newest is the server that was last made writable. verified is what P1 has found on it since.
	newest   *server
	verified content
	// forgotten is what node crashes dropped from relay logs.
	forgotten content
	// lineage is what the current primary held at its promotion, and everything that it has logged since.
	lineage content
	// openedIn is the generation in which each instance was last made writable.
	openedIn [MaxInstances]int64
	// readable is the last time at which the operator could have read each instance's server. givenUp marks the
	// instances that the operator did not have to wait for when it decided the current transition.
	readable [MaxInstances]time.Duration
	givenUp  [MaxInstances]bool
	// resumedWith is what the primary held when it took the role back; empty if it replaced another.
	resumedWith content
	// strays has the time of each errant transaction that a replica created, and zero for all other transactions.
	// looked is when the operator began the observation for its last status write, and decided is that time for the
	// current transition.
	strays          [maxTxns]time.Duration
	looked, decided time.Duration
	// missedEdits is true once the spec was two generations ahead of the status.
	missedEdits bool
	// writtenRisk is the risk of the operator's last committed decision, and risk that of the current transition.
	writtenRisk, risk plan.Risk
}

func (l *ledger) init(w *World) {
	var author uint8
	if w.cfg.Source != NoSource {
		author = sourceBase
	}
	for n := range uint16(3) {
		e := entry{id: txn(n), source: author, number: n + 1}
		l.initial = append(l.initial, e)
		l.acked.add(e.id)
		l.lineage.add(e.id)
	}
	w.txns = len(l.initial)
	l.openedIn[0] = 1
	l.lastAck = -1
}

// waive records why commits may be lost. A commit keeps its first reason.
func (l *ledger) waive(why excuse, commits ...txn) {
	for _, id := range commits {
		l.waived[id] = cmp.Or(l.waived[id], why)
	}
}

// withdraw ends the protection of all commits so far.
func (l *ledger) withdraw(why excuse) {
	l.waive(why, l.succeeded.list()...)
	l.acked, l.alone = content{}, content{}
}

// start returns the transactions that every instance has at the start.
func (l *ledger) start() numbers {
	var n numbers
	last := l.initial[len(l.initial)-1]
	n[last.source] = last.number
	return n
}

// fresh returns a new transaction. If none is left, it ends the run and returns false.
//
// T1: no run continues without its clients.
func (w *World) fresh() (txn, bool) {
	if w.txns == maxTxns {
		w.violate("T1", "the model has no transaction left: raise maxTxns")
		return 0, false
	}
	w.writtenAt[w.txns] = w.t
	w.txns++
	return txn(w.txns - 1), true // #nosec G115 -- below maxTxns
}

// unseen returns the errant transactions that were created after this time, or too shortly before it for the operator
// to know.
func (l *ledger) unseen(since time.Duration) content {
	var c content
	for id, at := range l.strays {
		if at > 0 && at > since-seenWithin {
			c.add(txn(id)) // #nosec G115 -- below maxTxns
		}
	}
	return c
}

// seenWithin is how long it may take until the operator knows of a transaction.
const seenWithin = 3 * time.Second

// client tries to write to every instance, and repeats that after a random delay.
func (w *World) client() {
	for _, i := range w.all {
		if i.srv.accepting() && !i.srv.offline && !w.onlyReads(i) && (w.cfg.leftToProduct() || !w.waking(i.n)) {
			w.after(i.srv.p, 0, func() {
				if i.srv.accepting() && i.srv.waiting < 3 {
					i.srv.write()
				}
			})
		}
	}
	w.after(nil, w.between(50*time.Millisecond, 1500*time.Millisecond), w.client)
}

// waking reports whether a machine has just resumed from a pause. Its watchdog then acts before anything else.
func (w *World) waking(n int) bool { return w.t < w.nodes[n].awake+5*time.Millisecond }
