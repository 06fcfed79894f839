package observer

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/onsi/gomega"

	"cnmsql.co/operator/internal/protocol"
)

func TestCountdown(t *testing.T) {
	const ms, never = time.Millisecond, time.Duration(0)
	for _, tc := range []struct {
		name string
		// All times are relative to the replica's report of silence.
		reached, pauseAt, pause time.Duration
		responds                bool
		want                    time.Duration
	}{
		{name: "expires at the end of the timeout", reached: -1000 * ms, want: 1000 * ms},
		{name: "an old report does not shorten the queries", reached: -time.Minute, want: 1000 * ms},
		{name: "a recent report postpones it", reached: -200 * ms, want: 1800 * ms},
		{name: "a short pause is not counted", reached: -1000 * ms, pauseAt: 100 * ms, pause: 400 * ms, want: 1300 * ms},
		{name: "a long pause restarts the queries", reached: -1000 * ms, pauseAt: 975 * ms, pause: 10000 * ms, want: 11975 * ms},
		{name: "a primary that responds never fails", reached: -time.Minute, responds: true, want: never},
	} {
		t.Run(tc.name, func(t *testing.T) {
			start := time.Unix(1_700_000_000, 0)
			c, reached, got := newCountdown(2*time.Second, start), start.Add(tc.reached), never
			for at := time.Duration(0); at < time.Minute && got == never; {
				query, expired := c.step(start.Add(at), reached)
				if query && tc.responds {
					reached = start.Add(at)
				}
				if expired {
					got = at
				}
				if at == tc.pauseAt && tc.pause > 0 {
					at += tc.pause
				} else {
					at += tick
				}
			}
			if got != tc.want {
				t.Errorf("expired after %s, want %s", got, tc.want)
			}
		})
	}
}

// newSuspicion returns a primary and a replica whose streams never time out.
func newSuspicion(t *testing.T) (b *bench, primary, replica *manager) {
	t.Helper()
	b = newBench(t, 2)
	b.observer.o.Silence = time.Hour
	primary, replica = b.managers[0], b.managers[1]
	primary.target.Primary = Primary{Generation: 3, FailureTimeout: 400 * time.Millisecond}
	b.follow(primary, replica)
	b.reachable(primary)
	b.reachable(replica)
	return b, primary, replica
}

func (b *bench) reportContact(replica *manager, c protocol.PrimaryContact) {
	b.t.Helper()
	replica.push(func(r *protocol.Report) { r.PrimaryContact = &c })
	b.Eventually(func() *protocol.PrimaryContact { return b.look(replica).Report.PrimaryContact }).WithTimeout(timeout).Should(gomega.Equal(&c))
}

func (b *bench) suspected(m *manager) bool {
	w := b.observer.watcher(shop, m.target.Instance)
	b.observer.mu.Lock()
	defer b.observer.mu.Unlock()
	return w.suspected
}

func (m *manager) hang(on bool) { m.mu.Lock(); defer m.mu.Unlock(); m.mute, m.hung = on, on }

func TestSilentPrimaryFailsUntilItIsReached(t *testing.T) {
	b, primary, replica := newSuspicion(t)
	primary.hang(true)
	open, cancel := b.observer.watcher(shop, "c1-1").unlessFailed(t.Context())
	defer cancel()
	b.woken()
	b.reportContact(replica, protocol.PrimaryContact{Instance: "c1-1", Generation: 3, SilentMillis: 200})
	b.unreachable(primary)
	b.Expect(b.look(primary).Unread).To(gomega.BeNumerically(">=", primary.target.Primary.FailureTimeout))
	b.Expect(b.look(primary).Last).To(gomega.HaveField("Instance", "c1-1"), "a revocation relies on the last report")
	b.Eventually(b.woken).WithTimeout(timeout).Should(gomega.Equal(1))
	b.Eventually(func() error { return context.Cause(open) }).WithTimeout(timeout).Should(gomega.MatchError(errFailed))
	if err := b.observer.SetSemiSync(t.Context(), shop, "c1-1", protocol.SemiSyncSettings{Generation: 3}); !errors.Is(err, errFailed) {
		t.Errorf("a request to the failed primary returned %v", err)
	}
	b.Eventually(func() bool {
		got := b.observer.Refresh(t.Context(), shop)
		return len(got) == 1 && got["c1-2"] != nil
	}).WithTimeout(timeout).Should(gomega.BeTrue(), "a refresh returns only the replica's report")

	primary.hang(false)
	b.reachable(primary)
	b.Eventually(func() int { return len(b.observer.Refresh(t.Context(), shop)) }).WithTimeout(timeout).Should(gomega.Equal(2))
}

func TestPrimaryIsQueriedOnlyWhileItsSilenceIsReported(t *testing.T) {
	b, primary, replica := newSuspicion(t)
	for _, c := range []protocol.PrimaryContact{
		{Instance: "c1-1", Generation: 3},
		{Instance: "c1-1", Generation: 2, SilentMillis: 200},
		{Instance: "c1-3", Generation: 3, SilentMillis: 200},
	} {
		if b.reportContact(replica, c); b.suspected(primary) {
			t.Errorf("suspected after %+v", c)
		}
	}
	queries := func() int { primary.mu.Lock(); defer primary.mu.Unlock(); return primary.queries }
	b.Expect(queries()).To(gomega.BeZero())
	b.reportContact(replica, protocol.PrimaryContact{Instance: "c1-1", Generation: 3, SilentMillis: 200})
	b.Eventually(queries).WithTimeout(timeout).Should(gomega.BeNumerically(">=", 2))
	b.reportContact(replica, protocol.PrimaryContact{Instance: "c1-1", Generation: 3})
	b.Eventually(func() bool { return b.suspected(primary) }).WithTimeout(timeout).Should(gomega.BeFalse())

	// A new generation keeps the stream, and a report that arrived before it counts.
	b.reportContact(replica, protocol.PrimaryContact{Instance: "c1-1", Generation: 4, SilentMillis: 200})
	w := b.observer.watcher(shop, "c1-1")
	primary.target.Primary.Generation = 4
	b.follow(primary, replica)
	b.Expect(b.suspected(primary)).To(gomega.BeTrue())
	b.Expect(b.observer.watcher(shop, "c1-1") == w).To(gomega.BeTrue())
}
