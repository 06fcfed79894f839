package member

import (
	"slices"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/mysql/gtid"
	"cnmsql.co/operator/internal/protocol"
)

// history is the volume's, with the recoveries that the Cluster lists.
func (p *pass) history() protocol.GroupHistory {
	if p.f.History == nil {
		return p.i.History
	}
	return p.f.History.Merge(p.i.History)
}

// maintainHistory completes the volume's history where no join or bootstrap will.
func (p *pass) maintainHistory() {
	switch {
	case p.i.Excluded && p.f.NoHistory:
		// The volume is from an older manager. It has missed the recoveries that its exclusion fits into.
		shared, _ := gtid.Parse(p.i.ExcludedFrom) // An unreadable set is empty, and fits into all.
		passed := slices.DeleteFunc(slices.Clone(p.i.History.Recoveries), func(r api.GroupRecovery) bool {
			base, err := gtid.Parse(r.GTIDSet)
			return err != nil || base.Contains(shared)
		})
		if s, due := p.recordStep(protocol.GroupHistory{Recoveries: passed}); due {
			p.start(s)
		}
	case !p.i.Excluded && p.i.Bootstrap == nil && p.g.Serves() && p.g.View.Incarnation() == p.i.View.Incarnation():
		if s, due := p.recordStep(p.history()); due {
			p.start(s)
		}
	}
}

func (p *pass) recordStep(want protocol.GroupHistory) (s Step, due bool) {
	s = Step{Kind: RecordHistory, History: want, Why: "recording the group's recoveries on the volume"}
	return s, p.f.NoHistory || p.f.History != nil && !p.f.History.Equal(want) || p.m.runs(RecordHistory)
}

// recorded reports whether the volume has this history, and otherwise writes it. It precedes every join and bootstrap,
// so a volume never has a transaction of a recovered group without the record of that recovery.
func (p *pass) recorded(want protocol.GroupHistory) bool {
	s, due := p.recordStep(want)
	if due {
		p.do(s)
	}
	return !due
}

// historyOf returns the history of the group that these members are in.
func (p *pass) historyOf(members []protocol.Report) protocol.GroupHistory {
	group, known := p.i.History, false
	for _, r := range members {
		if h := r.GroupHistory(); h != nil {
			group, known = group.Merge(*h), true
		}
	}
	if !known {
		return p.history() // No member has recorded one yet.
	}
	return group
}

// sharesHistory reports whether all of this server's GTIDs name the same transactions as in the group. It needs no
// exclusion in the status, which may have been lost.
func (p *pass) sharesHistory(group protocol.GroupHistory) bool {
	held := p.f.MySQL.Held().Minus(p.f.MySQL.WithoutData)
	if p.f.History == nil || p.f.History.Shared(group, held).Equal(held) {
		return true
	}
	p.d.Errant = held.Minus(p.f.History.Shared(group, held))
	p.d.Why = "this server has transactions that a recovery of the group gave up; re-clone it with kubectl cnmsql reinit"
	p.problem(protocol.JoinErrant, p.d.Why)
	return false
}
