package observer

import (
	"testing"

	"github.com/onsi/gomega"
	"k8s.io/client-go/util/workqueue"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"

	"cnmsql.co/operator/internal/protocol"
	"cnmsql.co/operator/internal/protocol/pki"
)

func TestClusterIsObservedOnceEachInstanceWasQueried(t *testing.T) {
	b := newBench(t, 3)
	source, hung := changes{observer: b.observer}, b.managers[1]
	hung.mute, b.managers[2].mute = true, true
	b.Expect(source.Observed(shop)).To(gomega.BeFalse(), "before it is followed")

	b.follow(b.managers[0], hung)
	b.reachable(b.managers[0])
	b.Expect(source.Observed(shop) && !b.look(hung).Asked).To(gomega.BeFalse(), "during the first attempt")
	b.unreachable(hung)
	b.Expect(source.Observed(shop)).To(gomega.BeTrue())

	b.follow(b.managers...)
	b.Expect(source.Observed(shop)).To(gomega.BeTrue(), "with a later Pod")
}

func TestClusterWithoutCredentialsIsObservedAtOnce(t *testing.T) {
	b := newBench(t, 1)
	b.followWith(pki.Identity{})
	b.Expect(changes{observer: b.observer}.Observed(shop)).To(gomega.BeTrue())
}

func TestCertificateChangesIgnoreTheRestOfAReport(t *testing.T) {
	old := &protocol.Report{Certificates: &protocol.Certificates{Server: "old"}}
	for name, tc := range map[string]struct {
		before, after *protocol.Report
		enqueued      int
	}{
		"another role":        {old, &protocol.Report{Certificates: &protocol.Certificates{Server: "old"}, Role: protocol.Role{Name: "primary"}}, 0},
		"another certificate": {old, &protocol.Report{Certificates: &protocol.Certificates{Server: "new"}}, 1},
		"no certificates":     {old, &protocol.Report{}, 1},
		"reachable":           {nil, old, 1},
		"unreachable":         {old, nil, 1},
	} {
		b := newBench(t, 0)
		queue := workqueue.NewTypedRateLimitingQueue(workqueue.DefaultTypedControllerRateLimiter[reconcile.Request]())
		check(t, b.observer.CertificateChanges().Start(t.Context(), queue))
		b.observer.wake(shop, tc.before, tc.after)
		b.Expect(queue.Len()).To(gomega.Equal(tc.enqueued), name)
		b.Expect(b.woken()).To(gomega.Equal(1), "other controllers, after %s", name)
	}
}
