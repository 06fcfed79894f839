package leaseholder

import (
	"context"
	"fmt"
	"slices"
	"time"

	"cnmsql.co/operator/instance/role/lease"
	"cnmsql.co/operator/internal/clock"
	"cnmsql.co/operator/internal/protocol"
)

// Voters request peer lease confirmations.
type Voters interface {
	// Vouch requests a confirmation from one instance. An error means that it is unreachable.
	Vouch(ctx context.Context, instance string, q protocol.VouchQuestion) (protocol.VouchAnswer, error)
}

// Vouch answers a lease holder that cannot renew its lease and requests a confirmation.
func (h *Holder) Vouch(q protocol.VouchQuestion) protocol.VouchAnswer {
	view := h.view()
	h.mu.Lock()
	now, log := h.o.Clock.Now(), h.log
	before, _ := h.state.Promised(now)
	s, a := h.state.Answer(now, h.o.Instance, lease.Question(q), view)
	h.setState(s)
	h.mu.Unlock()
	if a.Vouches && before == q.Holder {
		log = log.V(1) // the request repeats every few seconds
	}
	log.Info("answered a lease confirmation request", "holder", q.Holder, "vouches", a.Vouches, "reason", a.Why)
	return protocol.VouchAnswer(a)
}

// confirmations runs a round of peer confirmations whenever one is due.
func (h *Holder) confirmations(ctx context.Context) {
	for ctx.Err() == nil {
		s, now := h.current()
		switch {
		case !s.Holding():
			select {
			case <-ctx.Done():
			case <-h.asking:
			}
		case s.Due(now).Vouch:
			h.confirmOnce(ctx)
		default:
			h.asking.Wait(ctx, max(clockCheck, s.VouchAt()-now))
		}
	}
}

// confirmOnce runs one round, records its verdict and logs it.
func (h *Holder) confirmOnce(ctx context.Context) {
	s, started := h.current()
	ctx, cancel := context.WithTimeout(ctx, min(leaseTimes.VouchCall, s.Remaining(started)))
	defer cancel()
	v := h.round(ctx)
	if present, now := h.current(); v.Unanimous && !present.Accepts(now, v) {
		v.Unanimous, v.Why = false, "the server is paused, and an instance has not read the Cluster since it started"
	}
	h.mu.Lock()
	// A round that could not list the replicas does not show that the peers are gone.
	if v.Unanimous || len(v.Peers) > 0 {
		h.peers = v.Peers
	}
	was := h.dissent
	h.dissent = v.Why
	switch {
	case v.Unanimous:
		h.setState(h.state.Agreed(started))
	case v.Newer:
		h.setState(h.state.Displaced())
	default:
		h.setState(h.state.Doubted(started))
	}
	h.mu.Unlock()
	log := h.log
	if renewed, _ := s.RenewedAt(); s.Confirmed() > renewed && was == "" {
		log = log.V(1) // the previous round had the same result
	}
	switch {
	case v.Unanimous:
		log.Info("the API server is unreachable; staying writable because all other instances confirm the lease", "instances", v.Peers)
		h.o.Changed()
	case v.Newer:
		h.log.Info("another instance reports a newer primary", "reason", v.Why)
		h.urgent.Set()
	case was != v.Why:
		h.log.Info("not all other instances confirm the lease", "reason", v.Why)
	}
}

// round queries every known instance, including those named in the responses, until all have responded or ctx is done.
func (h *Holder) round(ctx context.Context) lease.Verdict {
	view := h.viewForRound()
	attached, err := h.attached(ctx)
	if err != nil {
		return lease.Verdict{Why: fmt.Sprintf("cannot list the connected replicas: %v", err)}
	}
	q := protocol.VouchQuestion{Instance: h.o.Instance, Holder: h.o.Holder, Generation: view.Generation}
	type result struct {
		answer lease.Answer
		err    error
	}
	results := make(chan result)
	var asked []string
	var answers []lease.Answer
	for waiting := 0; ; waiting-- {
		v := lease.Tally(h.o.Instance, view.Instances, attached, answers, view.Skipped)
		for _, name := range v.Ask {
			if slices.Contains(asked, name) {
				continue
			}
			asked = append(asked, name)
			waiting++
			go func() {
				a, err := h.o.Voters.Vouch(ctx, name, q)
				a.From = name
				select {
				case results <- result{lease.Answer(a), err}:
				case <-ctx.Done():
				}
			}()
		}
		if waiting == 0 || v.Newer {
			return v
		}
		select {
		case <-ctx.Done():
			return v
		case r := <-results:
			if r.err == nil {
				answers = append(answers, r.answer)
			}
		}
	}
}

// viewForRound returns the view. If that skips a peer, it records so before a report can use a newer view.
func (h *Holder) viewForRound() lease.View {
	h.viewing.Lock()
	defer h.viewing.Unlock()
	view := h.view()
	if len(view.Skipped) > 0 {
		h.update(lease.State.Skipping)
	}
	return view
}

func (h *Holder) attached(ctx context.Context) ([]string, error) {
	if h.o.Attached == nil || h.o.Fencer.Gone() {
		return nil, nil
	}
	ctx, cancel := context.WithTimeout(ctx, leaseTimes.VouchRetry)
	defer cancel()
	return h.o.Attached(ctx)
}

// confirmsLease reports whether peer confirmation is enabled.
func (h *Holder) confirmsLease() bool { return h.o.Voters != nil }

// await returns how long to sleep for the given deadline, at most clockCheck.
func (h *Holder) await(next time.Duration) time.Duration {
	return min(clock.UntilTick(clockCheck), max(time.Millisecond, next-h.o.Clock.Now()))
}
