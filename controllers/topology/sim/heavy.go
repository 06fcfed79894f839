package sim

import "time"

// Heavy work commits quickly on the primary, and takes each replica longer to apply than Fault.For. The repair makes the
// rest quick.
const (
	batchJob        FaultKind = "a batch job leaves the replicas with a long backlog"
	longTransaction FaultKind = "one transaction keeps the replicas busy"
)

var heavyKinds = []FaultKind{batchJob, longTransaction}

const (
	// batchSize is the number of transactions in a batch job.
	batchSize = 8
	// heavyWorkLasts is how long heavy work may delay the final repair.
	heavyWorkLasts = 40 * time.Second
)

// heavyApply is an applier's work on one heavy transaction. A crash or a stop discards it.
type heavyApply struct {
	// began is when the applier began the transaction; 0 if it has none. stopsAt is when its rollback ends; 0 if there
	// is none.
	began, stopsAt time.Duration
	// run counts the transactions that were begun or given up.
	run int
}

// workHeavily commits the transactions of a heavy fault.
func (w *World) workHeavily(f Fault) (repair func()) {
	s := w.inst[w.primaryNow()].srv
	if !s.accepting() || s.offline || w.waking(s.n) {
		return nil
	}
	count := 1
	if f.Kind == batchJob {
		count = batchSize
	}
	if w.applyTimes == nil {
		w.applyTimes = map[txn]time.Duration{}
	}
	first := w.txns
	for range count {
		w.applyTimes[txn(w.txns)] = 2 * f.For / time.Duration(count) // #nosec G115 -- at most maxTxns
		s.write()
	}
	return func() {
		for id := first; id < first+count; id++ {
			delete(w.applyTimes, txn(id)) // #nosec G115 -- as above
		}
		for _, i := range w.all {
			if i.srv.heavy.stopsAt == 0 {
				i.srv.dropHeavy()
				i.srv.apply()
			}
		}
	}
}

// quickPrefix returns how many transactions of the relay log precede the first heavy one.
func (s *server) quickPrefix() int {
	for n, e := range s.relay {
		if s.w.applyTimes[e.id] > 0 {
			return n
		}
	}
	return len(s.relay)
}

// applyHeavy applies the first transaction of the relay log, which is a heavy one.
func (s *server) applyHeavy() {
	id := s.relay[0].id
	s.applying, s.heavy = true, heavyApply{began: s.w.t, run: s.heavy.run + 1}
	run := s.heavy.run
	s.w.after(s.p, s.w.applyTimes[id], func() {
		if s.heavy.run != run {
			return
		}
		s.dropHeavy()
		if len(s.relay) > 0 && s.relay[0].id == id {
			s.applyFirst(1)
		} else {
			s.apply()
		}
	})
}

// dropHeavy discards the applier's work on a heavy transaction.
func (s *server) dropHeavy() {
	if s.heavy.began > 0 {
		s.applying, s.heavy = false, heavyApply{run: s.heavy.run + 1}
	}
}

// stopApplier stops the applier, and reports whether it has stopped. A heavy transaction is first rolled back, which
// takes half as long as it has run.
func (s *server) stopApplier() bool {
	h := &s.heavy
	if h.began == 0 {
		s.sql = false
		return true
	}
	if h.stopsAt == 0 {
		rollback := (s.w.t - h.began) / 2
		h.stopsAt, h.run = s.w.t+rollback, h.run+1
		s.w.after(s.p, rollback, func() {
			s.dropHeavy()
			s.sql = false
			s.pod.mgr.noticed()
		})
	}
	return false
}
