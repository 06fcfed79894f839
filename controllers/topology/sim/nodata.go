package sim

import (
	"math/rand/v2"
	"slices"
	"time"

	"cnmsql.co/operator/controllers/topology/decide"
	"cnmsql.co/operator/controllers/topology/plan"
	"cnmsql.co/operator/controllers/topology/snapshot"
	"cnmsql.co/operator/instance/role"
	"cnmsql.co/operator/internal/mysql/errno"
	"cnmsql.co/operator/internal/mysql/gtid"
	"cnmsql.co/operator/internal/protocol"
)

// flushStatus is FLUSH STATUS on every replica. Its entries have the identity of the first transaction, which every
// server holds. So the checks see no new data, and accept no stall or re-clone for it.
const flushStatus FaultKind = "each replica logs an errant transaction without data"

var noDataMutants = []Mutant{
	{Name: "a transaction without data is not divergence", scene: flushedWhileHealthy, change: func(r *Rules) {
		r.Core = func(s snapshot.Snapshot) plan.Decision {
			return decide.Run(withMySQL(s, func(m *protocol.MySQL) { m.WithoutData = gtid.Set{} }))
		}
	}},
	{Name: "a transaction without data blocks no promotion", scene: flushedInAFailover, change: func(r *Rules) {
		r.Role = func(f role.Facts, i role.Intent) role.Decision {
			return role.Decide(withPeers(f, func(p *role.Peer) { p.WithoutData = gtid.Set{} }), i)
		}
	}},
}

// The second fault keeps the run from ending before the operator has decided.
var flushedWhileHealthy = []Fault{{Kind: flushStatus, At: time.Second, For: ForGood}, {Kind: KillOperator, At: 40 * time.Second}}

var flushedInAFailover = []Fault{{Kind: LoseMachine, At: time.Second}, {Kind: flushStatus, At: 2 * time.Second, For: ForGood}}

// nearAnotherFault moves the fault to just before the plan's first, so that the primary may change before it has the GTIDs.
func nearAnotherFault(p *Plan, r *rand.Rand) {
	f := &p.Faults[len(p.Faults)-1]
	f.At = max(0, p.Faults[0].At-time.Duration(r.IntN(1500))*time.Millisecond)
}

func (w *World) flushStatus(Fault) (repair func()) {
	for _, i := range w.inst {
		switch s := i.srv; {
		case !s.logsLocally():
		case w.cfg.MariaDB:
			s.stopUntilRemoved()
		default:
			s.append(entry{source: s.id(), number: s.numbers(s.log)[s.id()] + 1, noData: true})
			s.kick()
		}
	}
	if !w.cfg.MariaDB {
		w.reconcileGTIDs()
	}
	return nil
}

// stopUntilRemoved is all that the rules see on MariaDB, where the manager hides the transaction and then removes it.
func (s *server) stopUntilRemoved() {
	if !s.sql || !s.io {
		return
	}
	s.sql, s.sqlErrno = false, int(errno.OutOfOrder)
	s.pod.mgr.noticed()
	s.w.after(s.p, s.w.between(100*time.Millisecond, 2*time.Second), func() {
		if s.sqlErrno == int(errno.OutOfOrder) {
			s.sqlErrno = 0
			s.startReplica(false)
			s.pod.mgr.noticed()
		}
	})
}

// withoutData returns the server's own transactions after its last one with data.
func (s *server) withoutData() gtid.Set {
	var all, data numbers
	for _, e := range slices.Backward(s.log[:len(s.log)-s.waiting]) {
		if e.source != s.id() {
			continue
		}
		if all[e.source] = max(all[e.source], e.number); !e.noData {
			data[e.source] = e.number
			break
		}
	}
	if all == data || !s.readOnly {
		return gtid.Set{}
	}
	return s.w.sets.of(all).Minus(s.w.sets.of(data))
}

// reconcileGTIDs runs every manager's nodata.Reconciler from now on.
//
// L3: no instance is marked as diverged for its own transactions without data.
func (w *World) reconcileGTIDs() {
	for _, i := range w.inst {
		if mark := marked(&w.api.cluster.c.Status, name(i.n)); !mark.IsEmpty() && i.srv.withoutData().Contains(mark) {
			w.violate("L3", "%s is marked as diverged for transactions without data: %s", name(i.n), mark)
		}
		if m := i.mgr; m.p.alive && !m.p.paused && m.cluster != nil && len(m.cluster.c.Status.GTIDsWithoutData) > 0 {
			m.commitWithoutData()
		}
	}
	w.after(nil, time.Second, w.reconcileGTIDs)
}

func (m *manager) commitWithoutData() {
	w, s := m.w, m.srv()
	if !s.accepting() || s.cannotWrite() || !s.facts().SemiSync.CanAcknowledge() {
		return
	}
	var reports []protocol.Report
	for _, i := range w.inst {
		if s.reaches(i.srv) {
			reports = append(reports, protocol.Report{Instance: name(i.n), MySQL: i.srv.facts()})
		}
	}
	want := s.facts().Reconcilable(&m.cluster.c.Status, reports)
	for _, i := range w.inst {
		source := i.srv.id()
		next := s.numbers(s.log)
		if next[source]++; !want.Contains(w.sets.of(next).Minus(w.sets.of(s.numbers(s.log)))) {
			continue
		}
		w.say(name(s.n), "commits an empty transaction for %s", name(i.n))
		s.append(entry{source: source, number: next[source], noData: true})
		if s.sourceOn && !s.lapsed {
			s.await()
		}
		s.kick()
	}
}
