package suite

import (
	"context"
	"slices"
	"testing"
	"time"

	. "github.com/onsi/gomega"
	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/e2e/framework"
)

// Queries are routed to the lost DNS server until its node is NotReady. This test fails a node, so it does not run in
// parallel with others.
func TestFailoverWithALostDNSServer(t *testing.T) {
	extended(featureFailover).require(t)
	e := environment(t)
	needNodes(t, e, 3)
	g, ctx := NewWithT(t), t.Context()
	// Other tests need a node without DNS.
	t.Cleanup(func() { must(t, e.ScaleDNS(context.WithoutCancel(ctx), 1)) })
	must(t, e.ScaleDNS(ctx, 2))
	c := fencedByAcknowledgements(newCluster("lost-dns", 3))
	c.Spec.MySQL.SemiSync.DataDurability = api.DurabilityRequired
	key := createReady(t, e, c)

	p, err := e.Placement(ctx)
	must(t, err)
	var old *corev1.Pod
	for _, name := range status(t, e, key).Status.InstanceNames {
		// Prefer a node without the operator's leader, whose loss adds to the downtime.
		next := pod(t, e, key, name)
		if slices.Contains(p.DNS, next.Spec.NodeName) && (old == nil || old.Spec.NodeName == p.Leader.Spec.NodeName) {
			old = next
		}
	}
	if old == nil {
		t.Fatalf("no instance runs on a node with DNS: %q", p.DNS)
	}
	makePrimary(t, e, key, old.Name)
	node := old.Spec.NodeName
	t.Logf("losing %s; DNS runs on %q, and the operator's leader on %s", node, p.DNS, p.Leader.Spec.NodeName)

	recovered, err := e.RememberHealth(ctx)
	must(t, err)
	transitions := watchTransitions(t, e, key)
	whileWritingWithoutDivergence(t, e, key, func() {
		must(t, e.Lab.PowerOff(ctx, node))
		start := restoreOnce(t, e, "start", node)
		awaitSuccessor(t, e, key, old.Name)
		// The node stays down until a replica follows, or DNS would recover first.
		primary := status(t, e, key).Status.CurrentPrimary
		written := func() string { return asked(t, e, key, primary, "SELECT COUNT(*) FROM "+tableName(t)) }
		g.Eventually(written, "60s", "100ms").ShouldNot(Equal(written()), "%s commits", primary)
		g.Expect(e.Kubectl(ctx, "-n", key.Namespace, "exec", primary, "-c", "mysql", "--", "cat", "/etc/hosts")).
			To(ContainSubstring("instance manager"), "the instance manager's hosts file is mounted")
		start()
	})
	must(t, recovered(ctx))
	g.Expect(transitions()).To(ContainElement(Satisfy(revokes)))
}

// With required durability, no commit ends until a restarted replica has found the primary.
func TestReplicasThatStartWithoutDNSFollowThePrimary(t *testing.T) {
	extended(featureFailover).require(t)
	e, g, ctx := environment(t), NewWithT(t), t.Context()
	c := newCluster("no-dns", 2)
	c.Spec.SmartShutdownTimeout, c.Spec.MySQL.SemiSync.DataDurability = new(int32(1)), api.DurabilityRequired
	key := createReady(t, e, c)
	explainFailure(t, e, key)
	db, err := e.Database(ctx, key)
	must(t, err)
	pool, err := db.Open("no-dns-1")
	must(t, err)
	defer pool.Close()
	session, err := pool.Conn(ctx)
	must(t, err)
	defer session.Close()
	t.Cleanup(func() { must(t, e.ScaleDNS(context.WithoutCancel(ctx), 1)) })
	must(t, e.ScaleDNS(ctx, 0))
	old := pod(t, e, key, "no-dns-2")
	must(t, e.Client.Delete(ctx, old))
	g.Eventually(func() (bool, error) {
		now := &corev1.Pod{}
		err := e.Client.Get(ctx, client.ObjectKeyFromObject(old), now)
		return now.UID != old.UID && framework.PodReady(now), err
	}, "90s", "1s").Should(BeTrue())
	// The session is from before the outage, because the test's client needs DNS too.
	soon, cancel := context.WithTimeout(ctx, 10*time.Second)
	defer cancel()
	_, err = session.ExecContext(soon, "CREATE TABLE without_dns (id INT PRIMARY KEY)")
	must(t, err)
}
