package agenttest

import (
	"context"
	"sync"
	"sync/atomic"
	"time"

	"cnmsql.co/operator/instance/role/lease"
	"cnmsql.co/operator/internal/clock"
	"cnmsql.co/operator/internal/protocol"
)

// Voters responds for the other instances. An instance without an entry in Answers is unreachable.
type Voters struct {
	Mu       sync.Mutex
	Clock    clock.Clock
	Answers  map[string]protocol.VouchAnswer
	Known    []string // beyond a, b and c
	Attached []string
	Latency  time.Duration
	Asked    []time.Duration
	// Live, if set, responds instead of Answers. Reached is for its use.
	Reached atomic.Bool
	Live    func(instance string, q protocol.VouchQuestion) (protocol.VouchAnswer, bool)
}

// Vouch implements leaseholder.Voters.
func (v *Voters) Vouch(ctx context.Context, instance string, q protocol.VouchQuestion) (protocol.VouchAnswer, error) {
	v.Mu.Lock()
	v.Asked = append(v.Asked, v.Clock.Now())
	a, ok := v.Answers[instance]
	latency, live := v.Latency, v.Live
	v.Mu.Unlock()
	clock.Sleep(ctx, latency)
	if live != nil {
		a, ok = live(instance, q)
	}
	if !ok {
		<-ctx.Done()
	}
	return a, ctx.Err()
}

// Confirm makes only the given instances confirm the lease from now on.
func (v *Voters) Confirm(instances ...string) {
	v.Mu.Lock()
	defer v.Mu.Unlock()
	v.Answers = map[string]protocol.VouchAnswer{}
	for _, i := range instances {
		v.Answers[i] = protocol.VouchAnswer{From: i, Vouches: true}
	}
}

// Say sets the response of one instance.
func (v *Voters) Say(a protocol.VouchAnswer) {
	v.Mu.Lock()
	defer v.Mu.Unlock()
	v.Answers[a.From] = a
}

// View returns a Cluster whose primary is b.
func (v *Voters) View() lease.View {
	v.Mu.Lock()
	defer v.Mu.Unlock()
	return lease.View{Known: true, Generation: 4, Primary: "b", Instances: append([]string{"b", "a", "c"}, v.Known...)}
}

// Replicas returns Attached.
func (v *Voters) Replicas(context.Context) ([]string, error) {
	v.Mu.Lock()
	defer v.Mu.Unlock()
	return v.Attached, nil
}

// Switch is a watchdog that only records its deadline.
type Switch struct {
	Mu      sync.Mutex
	at      time.Duration // 0 when disarmed
	pauseAt time.Duration
	Broken  bool
}

// Arm implements leaseholder.Switch.
func (s *Switch) Arm(at time.Duration) {
	s.Mu.Lock()
	defer s.Mu.Unlock()
	s.at = at
}

// Disarm implements leaseholder.Switch.
func (s *Switch) Disarm() { s.Arm(0) }

// PauseAt implements leaseholder.Switch.
func (s *Switch) PauseAt(at time.Duration) {
	s.Mu.Lock()
	defer s.Mu.Unlock()
	s.pauseAt = at
}

// Paused reports whether the server is paused at a time.
func (s *Switch) Paused(now time.Duration) bool {
	s.Mu.Lock()
	defer s.Mu.Unlock()
	return s.pauseAt > 0 && now >= s.pauseAt
}

// Trusted implements leaseholder.Switch.
func (s *Switch) Trusted() bool {
	s.Mu.Lock()
	defer s.Mu.Unlock()
	return !s.Broken
}

// Deadline returns the armed deadline, or 0.
func (s *Switch) Deadline() time.Duration {
	s.Mu.Lock()
	defer s.Mu.Unlock()
	return s.at
}
