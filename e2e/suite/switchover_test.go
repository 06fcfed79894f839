package suite

import (
	"database/sql"
	"sync"
	"testing"
	"time"

	. "github.com/onsi/gomega"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/e2e/framework"
)

// The API server refuses a target that does not exist, and the plugin does not even send the request.
func TestSwitchoverToUnknownInstanceIsRefused(t *testing.T) {
	quick(featureFailover).require(t)
	e, key := shared(t)
	before := status(t, e, key)
	_, err := e.Plugin(t.Context(), key.Namespace, "promote", key.Name, "9")
	NewWithT(t).Expect(err).To(MatchError(ContainSubstring("has: " + before.Status.InstanceNames[0])))
	_, err = e.Kubectl(t.Context(), "-n", key.Namespace, "patch", "mysql", key.Name, "--subresource=status", "--type=merge", "-p", `{"status":{"targetPrimary":"c1-9"}}`)
	NewWithT(t).Expect(err).To(MatchError(ContainSubstring("name one of status.instanceNames")))
	if after := status(t, e, key); after.Status.TargetPrimary != before.Status.CurrentPrimary || after.Status.CurrentPrimaryGeneration != before.Status.CurrentPrimaryGeneration {
		t.Errorf("target %s, generation %d, before %d", after.Status.TargetPrimary, after.Status.CurrentPrimaryGeneration, before.Status.CurrentPrimaryGeneration)
	}
}

// A node with stale routes sends a client to the former primary once that admits readers again. Here the client
// connects to it by name.
func writerOnFormerPrimaryIsDisconnected(t *testing.T, e *framework.Environment, key client.ObjectKey) {
	g, ctx := NewWithT(t), t.Context()
	former := status(t, e, key).Status.CurrentPrimary
	whileWritingWithoutDivergence(t, e, key, func() { plugin(t, e, key, "promote", key.Name, replica(t, e, key), "--wait") })
	db, err := e.Database(ctx, key)
	must(t, err)
	db.Patience = time.Minute // so that a slow response does not end the session
	server, err := db.Open(former)
	must(t, err)
	defer server.Close()
	connect := func() (c *sql.Conn) {
		g.Eventually(func() (err error) { c, err = server.Conn(ctx); return err }, readyWithin, "200ms").Should(Succeed())
		return c
	}
	reader, writer := connect(), connect()
	defer reader.Close()
	defer writer.Close()
	write := func() error {
		_, err := writer.ExecContext(ctx, "INSERT INTO "+tableName(t)+" (id) VALUES (0)")
		return err
	}
	g.Expect(write()).To(MatchError(ContainSubstring("read-only")))
	g.Eventually(write, "60s", "200ms").Should(MatchError(sql.ErrConnDone))
	g.Expect(reader.PingContext(ctx)).To(Succeed())
}

// A switchover to a lagging replica reports its progress, and stops writes only once the replica has caught up.
func aSwitchoverWaitsForALaggingReplica(t *testing.T, e *framework.Environment, key client.ObjectKey) {
	g, before, late := NewWithT(t), status(t, e, key).Status, replica(t, e, key)
	current := func() api.ClusterStatus { return status(t, e, key).Status }
	whileWritingWithoutDivergence(t, e, key, func() {
		resume := sync.OnceValue(blockApplier(t, e, key, late))
		defer resume()
		g.Eventually(current, readyWithin, "1s").Should(HaveField("ReplicationLagByInstance", HaveKeyWithValue(late, BeNumerically(">=", 5000))))
		plugin(t, e, key, "promote", key.Name, late)
		// The replica's manager ends the lock after 10 s, and the rates are known after 3 s.
		g.Eventually(current, "60s", "200ms").Should(And(
			HaveField("CatchUp", Not(BeNil())),
			HaveField("CatchUp.Instance", late),
			HaveField("CatchUp.Transactions", BeNumerically(">", 0)),
			HaveField("CatchUp.CommitRate", HaveValue(BeNumerically(">", 0))),
			HaveField("PrimaryTransition", BeNil()),
			HaveField("CurrentPrimary", before.CurrentPrimary)))
		g.Expect(endpoints(t, e, named(key, status(t, e, key).ServiceName("rw")))).To(ConsistOf(before.CurrentPrimary))
		_ = resume() // the manager may have closed the connection already
		g.Eventually(current, readyWithin, "200ms").Should(And(
			HaveField("CurrentPrimary", late),
			HaveField("CurrentPrimaryGeneration", before.CurrentPrimaryGeneration+1),
			HaveField("CatchUp", BeNil())))
	})
}
