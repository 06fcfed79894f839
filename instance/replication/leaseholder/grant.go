package leaseholder

import (
	"time"

	"cnmsql.co/operator/instance/role/lease"
)

// Ping takes the token that an instance returns with a ping, or 0 for none, and issues the next. A token is the time of its
// issue.
func (h *Holder) Ping(instance string, returned time.Duration) (token time.Duration) {
	h.mu.Lock()
	defer h.mu.Unlock()
	now := h.o.Clock.Now()
	if returned > h.tokens[instance] && returned <= now {
		h.tokens[instance] = returned
		h.setState(h.state.Granted(h.tokens))
	}
	return now
}

// LongestGrantGap returns the greatest age that a grant or a renewal had reached when the next one came. The server was
// paused if that is more than three quarters of the failure timeout.
func (h *Holder) LongestGrantGap() time.Duration {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.longestGap
}

// noteGap measures the grant that the next state replaces. The caller holds the lock.
func (h *Holder) noteGap(next lease.State) {
	before, needed := h.state.GrantedAt()
	if after, _ := next.GrantedAt(); needed && after > before {
		h.longestGap = max(h.longestGap, h.o.Clock.Now()-before)
	}
}
