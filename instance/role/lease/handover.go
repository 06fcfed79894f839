package lease

import "time"

// Handover is what a manager passes to the binary that replaces it in the same process. Both read the same clock, so
// every deadline keeps running. Managers of different versions exchange it as JSON.
type Handover struct {
	Record     Record        `json:"record"`
	Since      time.Duration `json:"since"`
	Holding    bool          `json:"holding"`
	Acquired   time.Duration `json:"acquired"`
	Renewed    time.Duration `json:"renewed"`
	Promised   string        `json:"promised"`
	PromisedAt time.Duration `json:"promisedAt"`
}

// Handover returns the state for Resume. ok is false if the lease is in doubt, or its holder is due to renew it or needs grants.
func (s State) Handover(now time.Duration) (h Handover, ok bool) {
	if !s.known || s.lost != "" || s.fencing || s.fenced {
		return h, false
	}
	if s.holding && (s.failing || s.grants.kept.Apply() || !s.InForce(now) || now >= s.RenewalAt()) {
		return h, false
	}
	return Handover{
		Record: s.record, Since: s.since, Holding: s.holding, Acquired: s.acquired, Renewed: s.renewed,
		Promised: s.promised, PromisedAt: s.promisedAt,
	}, true
}

// Resume returns a new State that continues from a Handover.
func (s State) Resume(h Handover) State {
	s = New(s.me, s.times).Observe(h.Since, h.Record)
	if h.Holding {
		s = s.Acquired(h.Renewed, h.Acquired)
	}
	s.promised, s.promisedAt = h.Promised, h.PromisedAt
	return s
}
