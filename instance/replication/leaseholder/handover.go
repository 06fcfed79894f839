package leaseholder

import (
	"context"
	"time"

	coordinationv1 "k8s.io/api/coordination/v1"

	"cnmsql.co/operator/instance/role/lease"
)

// Handover is a Holder's state, as it is passed across an exec.
type Handover struct {
	State   lease.Handover        `json:"state"`
	Seen    *coordinationv1.Lease `json:"seen"`
	Started time.Duration         `json:"started"`
	Peers   []string              `json:"peers"`
}

// RenewNow renews the lease before an exec, if this instance holds it. That version needs no grants.
func (h *Holder) RenewNow(ctx context.Context) error {
	if s, _ := h.current(); !s.Holding() {
		return nil
	}
	h.update(lease.State.Waive)
	return h.renew(ctx)
}

// Handover returns the state for Resume, or false if the lease is in doubt. From then on the caller must not call Vouch,
// Acquire or Release. Renewals and self-fencing may continue: the successor has deadlines that are no later.
func (h *Holder) Handover() (Handover, bool) {
	h.mu.Lock()
	defer h.mu.Unlock()
	state, ok := h.state.Handover(h.o.Clock.Now())
	return Handover{State: state, Seen: h.seen, Started: h.started, Peers: h.peers}, ok
}

// Resume continues from a Handover. It precedes Run.
func (h *Holder) Resume(from Handover) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.seen, h.seenAt, h.started, h.peers = from.Seen, h.o.Clock.Now(), from.Started, from.Peers
	h.setState(h.state.Resume(from.State))
}
