package observer

import (
	"testing"

	"github.com/onsi/gomega"

	"cnmsql.co/operator/internal/protocol"
)

func (m *manager) streaming() int { m.mu.Lock(); defer m.mu.Unlock(); return len(m.watchers) }

func TestAForceDeletedPrimaryCanStillSurrenderItsLease(t *testing.T) {
	b := newBench(t, 2)
	primary, replica := b.managers[0], b.managers[1]
	primary.next(func(r *protocol.Report) { r.Lease.Held = true })
	b.observer.o.Silence = timeout
	identity := issued(t, b.ca, "cnmsql-control") // a new one would close the streams
	b.followWith(identity, primary, replica)
	b.reachable(primary)
	b.reachable(replica)

	b.followWith(identity)
	b.Eventually(replica.streaming).WithTimeout(timeout).Should(gomega.BeZero())
	b.Expect(b.look(primary)).To(gomega.BeZero())
	b.woken()

	primary.push(func(r *protocol.Report) { r.Lease = protocol.Lease{Surrendered: true} })
	b.Eventually(func() Sight { return b.look(primary) }).WithTimeout(timeout).
		Should(gomega.Equal(Sight{Surrendered: Holder{Identity: "c1-1/pod-c1-1", Boot: "boot-1"}}))
	b.Eventually(b.woken).WithTimeout(timeout).Should(gomega.Equal(1))

	// The watcher ends with the stream instead of reconnecting.
	primary.endStreams()
	b.observer.wait.Wait()
	b.Expect(primary.opened()).To(gomega.Equal(1))
}
