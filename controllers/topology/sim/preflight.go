package sim

import (
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/protocol"
)

// This file models the checks that a manager reports before a planned switchover or a move.

const (
	longWrite   FaultKind = "a schema change runs on the primary"
	failedCheck FaultKind = "the primary's check for long writes times out"
)

// longWriteLasts is how long either fault lasts.
const longWriteLasts = 15 * time.Second

// obstacle is one of those faults on a server. It ends at a world time, or with the server's process.
type obstacle struct {
	kind       FaultKind
	began, end time.Duration
	process    time.Time
}

// obstruct starts a long write on the primary, or makes its check fail.
func (w *World) obstruct(f Fault) (repair func()) {
	if s := w.inst[w.primaryNow()].srv; s.accepting() {
		s.obstacle = obstacle{kind: f.Kind, began: w.t, end: w.t + longWriteLasts, process: s.readySince}
	}
	return nil
}

func (s *server) obstructedBy() FaultKind {
	if s.w.t >= s.obstacle.end || !s.readySince.Equal(s.obstacle.process) {
		return ""
	}
	return s.obstacle.kind
}

// answer returns the response to the operator's query. Unlike a streamed report, it has the primary's check for long writes.
func (m *manager) answer() *protocol.Report {
	r, s := m.fresh(), m.srv()
	if !r.MySQL.Writable() || s.obstructedBy() == failedCheck {
		return r
	}
	r.Preflight = &protocol.Preflight{}
	if s.obstructedBy() == longWrite {
		r.Preflight.LongWrite = &protocol.LongWrite{Session: 1, Seconds: int64((m.w.t - s.obstacle.began) / time.Second)}
	}
	return r
}

// checkObstacle checks a switchover that has just been decided.
//
// L2: it does not start during a long write that the primary could have reported, or while that is unknown.
func (w *World) checkObstacle(t *api.PrimaryTransition) {
	if s := w.inst[ordinal(t.From)].srv; s.obstructedBy() != "" && w.t-s.obstacle.began > noticeSlow {
		w.violate("L2", "a switchover to %s starts although %s", t.To, s.obstacle.kind)
	}
}

// storeAccessible is the report of a passed check of the backup store. It is never modified.
var storeAccessible = &protocol.StoreAccess{}

// firstStoreCheck is how long a cloud may take to admit the ServiceAccount of an instance that a move has added.
const firstStoreCheck = 30 * time.Second

// storeAccess is Report.StoreAccess. Only a Cluster with moves has a store.
func (m *manager) storeAccess() *protocol.StoreAccess {
	if !m.w.cfg.Moves || !m.w.admittedByStore(m.n) {
		return nil
	}
	return storeAccessible
}

func (w *World) admittedByStore(n int) bool {
	at := w.storeAdmits[n]
	return n < w.cfg.Instances || at > 0 && w.t >= at
}

// checkStore starts the store's wait at the first start of an added instance, and reports its end.
func (m *manager) checkStore() {
	w := m.w
	if !w.cfg.Moves || w.admittedByStore(m.n) {
		return
	}
	if w.storeAdmits[m.n] == 0 {
		w.storeAdmits[m.n] = w.t + w.between(time.Second, firstStoreCheck)
	}
	w.after(m.p, w.storeAdmits[m.n]-w.t, m.noticed)
}
