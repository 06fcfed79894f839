package sim

import (
	"slices"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/core"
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
	}
	if risk.Unacknowledged {
		lost = lost.plus(w.led.alone.minus(held))
	}
	w.letGo += lost.count()
	w.led.acked, w.led.alone = w.led.acked.minus(&lost), w.led.alone.minus(&lost)
}

// reportedRisk is the loss that the election of the transition just completed reported, where the spec allows any.
func (w *World) reportedRisk(st *api.ClusterStatus) core.Risk {
	if t := st.PrimaryTransition; !w.cfg.Preferred || t == nil || t.Kind != api.TransitionFailover {
		return core.Risk{}
	}
	return w.led.risk
}

// expectedFor is how long an election must wait for instances that failed together with the primary. It is slightly
// less than documented, because clock rates differ.
const expectedFor = 40 * time.Second

// away returns the instances that an election need not wait for: those that are excluded, have been unreachable for long
// or will not return by themselves, and all of them once the election has waited long enough. e is the previous election,
// because one with a winner no longer records the wait.
func (w *World) away(st *api.ClusterStatus, e *api.Election) (all [MaxInstances]bool) {
	late := e != nil && e.WaitingSince != nil && w.date(w.op.p).Sub(e.WaitingSince.Time) >= expectedFor
	for n := range w.inst {
		all[n] = !w.member(n) || st.Excluded(name(n)) || late || w.t-w.led.readable[n] >= expectedFor || slices.Contains(st.FencedInstances, name(n)) || slices.Contains(st.DivergedInstances, name(n))
	}
	return all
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

func (c *content) list() []txn {
	var all []txn
	for t := range maxTxns {
		if c.has(txn(t)) { // #nosec G115 -- below 256
			all = append(all, txn(t)) // #nosec G115 -- below 256
		}
	}
	return all
}
