package durability

import (
	"cnmsql.co/operator/controllers/topology/plan"
	"cnmsql.co/operator/controllers/topology/snapshot"
)

// Proof is a way to know, without any acker, that a winner has every commit. The primary had each one first.
type Proof int

const (
	// NoProof leaves the question to the ackers.
	NoProof Proof = iota
	// IsPrimary means that the winner is the primary, which has lost none of its known transactions.
	IsPrimary
	// HoldsPrimary means that such a primary was read after it gave up its lease. The winner must hold all that it holds.
	HoldsPrimary
)

// PossibleLoss says which commits a promotion may lose, although clients saw them succeed.
type PossibleLoss struct {
	Proof Proof
	// Acknowledged is set if a commit may exist only on the primary and on Assessment.Unread.
	Acknowledged bool
	// Doubt is why a commit may have waited for no acker, and so may exist only on the primary.
	Doubt Doubt
	// Each of these is a Doubt with evidence. InShutdown: the winner may lack commits that a SHUTDOWN confirmed. External:
	// external replicas acknowledged, so no record of the primary is recent enough. InLapse: semi-sync has lapsed, and the
	// winner lacks known transactions.
	InShutdown, External, InLapse bool
	// Alone is set if any of the primary's last commits may have waited for no acker, so that no record of them is complete.
	Alone bool
	// Unreplicated is set if the primary is known to have committed without ackers: semi-sync is off, or has lapsed.
	Unreplicated bool
	// Risk is the summary that a decision carries.
	Risk plan.Risk
}

// LossWith returns what promoting an instance may lose. The caller ensures that it has the transactions of every
// instance for which MustHold is true.
func (a *Assessment) LossWith(winner string) PossibleLoss {
	view := a.view
	l := PossibleLoss{Proof: a.proof(winner), Unreplicated: a.Needed == 0 || inLapse(view)}
	if l.Proof != NoProof {
		return l
	}
	l.Acknowledged, l.Doubt = a.TooManyUnread(), a.Doubt
	l.InShutdown = a.lacksShutdown(winner)
	l.Alone = Alone(view)
	l.External = externalAckers(view)
	l.InLapse = inLapse(view) && a.Missing(winner) > 0
	l.Risk = plan.Risk{UnreadAckers: l.Acknowledged, Unacknowledged: l.InShutdown || l.Alone || inLapse(view)}
	return l
}

// PrimaryIntact reports whether the primary was read, and nothing shows that it lost transactions in a crash: neither the
// status, nor any reachable instance. One that lost some may have lost more.
func (a *Assessment) PrimaryIntact() bool {
	view, primary := a.view, a.view.Status.CurrentPrimary
	if !a.Available(primary) {
		return false
	}
	reachable := view.Names(func(i *snapshot.Instance) bool { return view.IsMember(i.Name) && i.Running() && i.Joined() })
	received := view.Snapshot.Timeline.BySource(a.HeldBy(reachable...), view.Status.CurrentPrimaryServerUUID)
	lost := a.Lacks(primary, a.Known.Union(received))
	if r := view.Instance(primary).Report.Rewind; r != nil {
		lost = lost.Minus(r.Removed) // no client saw these succeed
	}
	return lost.IsEmpty()
}

func (a *Assessment) proof(winner string) Proof {
	view, primary := a.view, a.view.Status.CurrentPrimary
	switch {
	case !a.PrimaryIntact():
		return NoProof
	case winner == primary:
		return IsPrimary
	case !view.Snapshot.Lease.Free():
		return NoProof // it may have committed since it was read
	}
	return HoldsPrimary
}

// lacksShutdown is also true while the commits of the shutdown are not recorded yet.
func (a *Assessment) lacksShutdown(winner string) bool {
	s := shutdown(a.view)
	if s == nil {
		return false
	}
	executed := a.view.ParseOrEmpty(s.Executed)
	return executed.IsEmpty() || !a.Lacks(winner, executed).IsEmpty()
}
