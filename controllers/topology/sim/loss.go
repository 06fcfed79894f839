package sim

import (
	"slices"
	"strings"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/plan"
)

// strikeOut removes from the ledger what a promoted instance may lack because the election reported the possible loss.
func (w *World) strikeOut(st *api.ClusterStatus, before int, held *content) {
	// The operator cannot have known of the primary's unacknowledged commits of the last few seconds.
	late := w.led.alone.minus(&w.led.acked)
	late = late.minus(held)
	w.led.alone = w.led.alone.minus(&late)
	lost := content{}
	risk := w.reportedRisk(st)
	if risk.UnreadAckers {
		lost = w.forgiven(before, held)
		w.led.waive(lossReported, lost.list()...)
	}
	if risk.Unacknowledged {
		lost = lost.plus(w.led.alone.minus(held))
	}
	w.letGo += lost.count()
	w.led.acked, w.led.alone = w.led.acked.minus(&lost), w.led.alone.minus(&lost)
}

// reportedRisk is the loss that the election of the transition just completed reported, where the spec allows any.
func (w *World) reportedRisk(st *api.ClusterStatus) plan.Risk {
	if t := st.PrimaryTransition; !w.cfg.Preferred || t == nil || t.Kind != api.TransitionFailover {
		return plan.Risk{}
	}
	return w.led.risk
}

// expectedFor is how long an election must wait for instances that failed together with the primary. It is slightly
// less than documented, because clock rates differ.
const expectedFor = 40 * time.Second

// givenUp returns the instances whose acknowledged commits a new transition may lose, if it reports that risk. An
// excluded replica that the election read is given up only if the loss was counted. Any other must have been unreachable
// for long, be unable to return by itself, or have been waited for. last is the previous election, because one with a
// winner no longer records the wait.
func (w *World) givenUp(st *api.ClusterStatus, last *api.Election) (all [MaxInstances]bool) {
	late := last != nil && last.WaitingSince != nil && w.date(w.op.p).Sub(last.WaitingSince.Time) >= expectedFor
	for n := range w.inst {
		switch _, read := missingOn(st.LastElection, name(n)); {
		case !w.member(n) || slices.Contains(st.DivergedInstances, name(n)):
			all[n] = true
		case read && st.Excluded(name(n)):
			all[n] = w.counted(st.LastElection, n)
		default:
			all[n] = late || w.t-w.led.readable[n] >= expectedFor || slices.Contains(st.FencedInstances, name(n))
		}
	}
	return all
}

// counted reports whether an election counts the acknowledged commits that an instance holds and the winner lacks, and
// names that instance.
func (w *World) counted(e *api.Election, holder int) bool {
	missing, elected := missingOn(e, e.Winner)
	if !elected {
		return false
	}
	theirs, held := w.inst[holder].srv.contents(), w.inst[ordinal(e.Winner)].srv.contents()
	lost := w.led.acked.minus(&held)
	elsewhere := lost.minus(&theirs)
	lost = lost.minus(&elsewhere)
	return lost.empty() || missing >= int64(lost.count()) && strings.Contains(e.Verdict, name(holder))
}

// missingOn returns how many transactions an election, which may be nil, found missing on an instance that it read.
func missingOn(e *api.Election, instance string) (missing int64, read bool) {
	if e != nil {
		for _, c := range e.Candidates {
			if c.Instance == instance && c.Missing != nil {
				return *c.Missing, true
			}
		}
	}
	return 0, false
}

// forgiven returns the acknowledged transactions that the next primary may lack: only the previous primary and
// instances that were rightly given up hold them. If a replica lost one in a node crash, the primary must have been
// given up as well.
func (w *World) forgiven(before int, held *content) content {
	lost := w.led.acked.minus(held)
	for n, i := range w.inst {
		if n != before && !w.led.givenUp[n] {
			theirs := i.srv.contents()
			if !w.led.givenUp[before] {
				theirs = theirs.plus(i.srv.forgot)
			}
			lost = lost.minus(&theirs)
		}
	}
	return lost
}

// accountForLosses checks the transactions of a server that is made writable.
//
// I2: each commit that a client saw succeed and that the server lacks has an excuse.
func (w *World) accountForLosses(n int, held *content) {
	lost := w.led.succeeded.minus(held)
	for _, id := range lost.list() {
		if !w.excuse(w.led.waived[id]) {
			w.violate("I2", "%s was made writable without transaction %d, which a client saw succeed, and nothing excuses that", name(n), id)
		}
	}
}

// unprotected returns why a server has confirmed a commit that too few replicas acknowledged.
func (s *server) unprotected() excuse {
	switch {
	case !s.w.api.cluster.c.SemiSyncEnabled():
		return asynchronous
	case s.bare:
		return pluginMissing
	case s.lapsed:
		return ackTimedOut
	}
	return semiSyncNotInEffect
}
