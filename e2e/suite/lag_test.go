package suite

import (
	"context"
	"fmt"
	"sync"
	"testing"

	. "github.com/onsi/gomega"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/e2e/framework"
)

// delayApplier makes a replica apply what it receives an hour late.
func delayApplier(t *testing.T, e *framework.Environment, key client.ObjectKey, name string) (resume func() error) {
	t.Helper()
	delay := func(seconds int) error {
		return e.SQL(context.WithoutCancel(t.Context()), named(key, name), key.Name, fmt.Sprintf(
			"STOP REPLICA SQL_THREAD; CHANGE REPLICATION SOURCE TO SOURCE_DELAY = %d; START REPLICA SQL_THREAD", seconds))
	}
	must(t, delay(3600))
	return func() error { return delay(0) }
}

// blockApplier locks the test's table on a replica. MariaDB changes its delay only with both threads stopped, which
// discards the relay log.
func blockApplier(t *testing.T, e *framework.Environment, key client.ObjectKey, name string) (resume func() error) {
	t.Helper()
	db, err := e.Database(t.Context(), key)
	must(t, err)
	server, err := db.Open(name)
	must(t, err)
	server.SetMaxOpenConns(1) // the lock lasts as long as this connection
	NewWithT(t).Eventually(func() error {
		_, err := server.ExecContext(t.Context(), "LOCK TABLES "+tableName(t)+" READ")
		return err
	}, "60s", "200ms").Should(Succeed())
	return server.Close
}

// A replica whose lag exceeds the limit leaves the read Services, keeps receiving and acknowledging, and returns once
// it has caught up. The limit does not affect the other replicas or the primary.
func laggingReplicaIsNotRouted(t *testing.T, e *framework.Environment, key client.ObjectKey) {
	c := status(t, e, key)
	late := replica(t, e, key)
	g := NewWithT(t)
	patch(`{"spec":{"replication":{"maxReadyLag":"5s"}}}`)(t, e, key)
	t.Cleanup(func() { patch(`{"spec":{"replication":null}}`)(t, e, key) })
	ready(t, e, key)
	whileWriting(t, e, key, func() {
		resume := sync.OnceValue(expected().holdApplier(t, e, key, late))
		defer resume()
		for _, service := range []string{"ro", "r"} {
			g.Eventually(func() []string { return endpoints(t, e, named(key, c.ServiceName(service))) }, readyWithin, "200ms").ShouldNot(ContainElement(late), "Service %s", service)
		}
		g.Eventually(func() string { return status(t, e, key).Status.PhaseReason }, "60s", "200ms").Should(ContainSubstring("behind maxReadyLag: " + late))
		g.Eventually(func() string { return probe(t, e, key, late) }, "60s", "200ms").Should(MatchRegexp(`^replication lag \d+s exceeds maxReadyLag 5s`))
		g.Eventually(func() map[string]int64 { return status(t, e, key).Status.ReplicationLagByInstance }, readyWithin, "1s").Should(HaveKeyWithValue(late, BeNumerically(">=", 5000)))
		g.Eventually(func() []string { return notAcknowledging(t, e, key) }, "60s", "200ms").ShouldNot(ContainElement(late), "%s acknowledges", late)
		g.Eventually(func() []string { return endpoints(t, e, named(key, c.ServiceName("ro"))) }, "60s", "200ms").Should(HaveLen(1), "-ro routes to the other replica")
		must(t, resume())
		ready(t, e, key)
		for _, service := range []string{"ro", "r"} {
			g.Eventually(func() []string { return endpoints(t, e, named(key, c.ServiceName(service))) }, "60s", "200ms").Should(ContainElement(late), "Service %s", service)
		}
	})
}

// probe returns the response of an instance's readiness probe.
func probe(t *testing.T, e *framework.Environment, key client.ObjectKey, name string) string {
	t.Helper()
	return ask(t, e, key, name, api.PortProbes, "/readyz")
}
