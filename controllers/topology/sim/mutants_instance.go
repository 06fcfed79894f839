package sim

import (
	"cnmsql.co/operator/instance/role"
	"cnmsql.co/operator/internal/mysql/gtid"
)

// These mutations remove guards from the instances' decisions.

func trustAlone(r *Rules) {
	r.Role = func(f role.Facts, i role.Intent) role.Decision {
		f.Lease.Unwatched = false
		return role.Decide(f, i)
	}
}

func waitOn(r *Rules) {
	r.Role = func(f role.Facts, i role.Intent) role.Decision {
		f.AcksOverdue = false
		return role.Decide(f, i)
	}
}

// withPeers changes the answers that an instance gets from its peers.
func withPeers(f role.Facts, change func(*role.Peer)) role.Facts {
	if f.Peers == nil {
		return f
	}
	peers := &role.Peers{SinceLease: f.Peers.SinceLease, Answers: append([]role.Peer{}, f.Peers.Answers...)}
	for n := range peers.Answers {
		change(&peers.Answers[n])
	}
	f.Peers = peers
	return f
}

func neverCompare(r *Rules) {
	r.Role = func(f role.Facts, i role.Intent) role.Decision {
		if t := i.Transition; t != nil && t.To == f.Instance {
			f.Peers = &role.Peers{SinceLease: true}
		}
		return role.Decide(f, i)
	}
}

func openFirst(r *Rules) {
	r.Role = func(f role.Facts, i role.Intent) role.Decision {
		d := role.Decide(f, i)
		if d.Step.Kind == role.Claim {
			d.Step.Kind = role.OpenWrites
		}
		return d
	}
}

func anyGeneration(r *Rules) {
	r.ClaimBlindly = true
	r.Role = func(f role.Facts, i role.Intent) role.Decision {
		if i.Transition != nil {
			t := *i.Transition
			t.Generation, i.Transition = i.Generation+1, &t
		}
		return role.Decide(f, i)
	}
}

func releaseFirst(r *Rules) {
	r.Role = func(f role.Facts, i role.Intent) role.Decision {
		d := role.Decide(f, i)
		if d.Step.Kind == role.Demote && f.Lease.Mine && i.Transition != nil && f.MySQL != nil {
			d.Step = role.Step{Kind: role.ReleaseLease, Executed: &f.MySQL.Executed, Attempt: i.Transition.Attempt}
		}
		return d
	}
}

func attachBlindly(r *Rules) {
	r.Role = func(f role.Facts, i role.Intent) role.Decision {
		i.Diverged = false
		if f.MySQL != nil && i.CurrentPrimary != f.Instance {
			held := f.MySQL.Held()
			f = withPeers(f, func(p *role.Peer) { p.Executed = p.Executed.Union(held) })
		}
		return role.Decide(f, i)
	}
}

func noSemiSync(r *Rules) {
	r.Role = func(f role.Facts, i role.Intent) role.Decision {
		f.SemiSync = false
		return role.Decide(f, i)
	}
}

func neverConfirm(r *Rules) {
	r.Role = func(f role.Facts, i role.Intent) role.Decision {
		i.Live = true
		return role.Decide(f, i)
	}
}

func forgetOwn(r *Rules) {
	r.Role = func(f role.Facts, i role.Intent) role.Decision {
		if i.CurrentPrimary == f.Instance {
			f = withPeers(f, func(p *role.Peer) { p.Held, p.Received = gtid.Set{}, gtid.Set{} })
		}
		return role.Decide(f, i)
	}
}

func forgetPromotion(r *Rules) {
	r.Role = func(f role.Facts, i role.Intent) role.Decision {
		i.PromotionExecuted = &gtid.Set{}
		return role.Decide(f, i)
	}
}

// ignoreHandoff assumes that the old primary had exactly what this instance holds.
func ignoreHandoff(r *Rules) {
	r.Role = func(f role.Facts, i role.Intent) role.Decision {
		if f.MySQL != nil && f.Lease.Handoff != nil {
			f.Lease.Handoff = new(f.MySQL.Held())
		}
		return role.Decide(f, i)
	}
}
