package suite

import (
	"context"
	"fmt"
	"testing"
	"time"

	. "github.com/onsi/gomega"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/e2e/framework"
)

// A Cluster that starts with three instances creates them together. One that grows to three adds each once all earlier
// ones are healthy. Each is created exactly once, although the operator is killed meanwhile.
func TestInstancesAreCreatedInOrder(t *testing.T) {
	extended(featureCluster).require(t)
	e := environment(t)
	ordered, scaled := create(t, e, newCluster("ordered", 3)), create(t, e, newCluster("scaled-up", 1))
	growWhileOperatorIsKilled(t, e, scaled)
	for _, key := range []client.ObjectKey{ordered, scaled} {
		ready(t, e, key)
		checkNewCluster(t, e, key)
	}
	if why := early(scaled.Name); why != "" {
		t.Error(why)
	}
}

// toThree turns a single-instance Cluster without semi-sync into a Cluster of three like newCluster's.
const toThree = `{"spec":{"instances":3,"minSyncReplicas":1,"mysql":{"semiSync":{"enabled":true}}}}`

// growWhileOperatorIsKilled kills the operator when a new Cluster's first Pod exists, and again when the second
// instance has its name but perhaps nothing else yet.
func growWhileOperatorIsKilled(t *testing.T, e *framework.Environment, key client.ObjectKey) {
	t.Helper()
	g := NewWithT(t)
	explainFailure(t, e, key)
	g.Eventually(func() ([]corev1.Pod, error) { return e.Pods(t.Context(), key) }, readyWithin, "10ms").Should(HaveLen(1))
	killOperator(t, e)
	must(t, e.OperatorReady(t.Context()))
	ready(t, e, key)
	// An application writes throughout. Once there is a replica, its commits start waiting for acknowledgements.
	whileWriting(t, e, key, func() {
		patch(toThree)(t, e, key)
		g.Eventually(func() []string { return status(t, e, key).Status.InstanceNames }, readyWithin, "10ms").Should(HaveLen(2))
		killOperator(t, e)
		must(t, e.OperatorReady(t.Context()))
		g.Eventually(func() []string { return status(t, e, key).Status.InstanceNames }, readyWithin, "200ms").Should(HaveLen(3))
	})
}

// checkNewCluster checks a newly created Cluster of three.
func checkNewCluster(t *testing.T, e *framework.Environment, key client.ObjectKey) {
	t.Helper()
	pods, err := e.Pods(t.Context(), key)
	must(t, err)
	if len(pods) != 3 {
		t.Fatalf("%d Pods", len(pods))
	}
	names := []string{key.Name + "-1", key.Name + "-2", key.Name + "-3"}
	if got := made(key.Name); !equal(got, names...) {
		t.Errorf("the Pods %v were created, want each once", got)
	}
	if got := claims(t, e, key); !equal(got, names...) {
		t.Errorf("volume claims %v", got)
	}
	c := status(t, e, key)
	if !equal(c.Status.InstanceNames, names...) || c.Status.LatestGeneratedNode != 3 {
		t.Errorf("instances %v up to %d", c.Status.InstanceNames, c.Status.LatestGeneratedNode)
	}
	if c.Status.CurrentPrimary != key.Name+"-1" || c.Status.CurrentPrimaryGeneration != 1 || c.Status.EstablishedAt == nil {
		t.Errorf("primary %s, generation %d, established %v", c.Status.CurrentPrimary, c.Status.CurrentPrimaryGeneration, c.Status.EstablishedAt)
	}
	for _, kind := range []string{
		api.ConditionReady, api.ConditionSpecValid, api.ConditionCredentialsReady, api.ConditionCertificatesReady,
		api.ConditionServicesReady, api.ConditionLeaseReady, api.ConditionSemiSyncReady, api.ConditionUpToDate,
	} {
		if !meta.IsStatusConditionTrue(c.Status.Conditions, kind) {
			t.Errorf("condition %s: %+v", kind, meta.FindStatusCondition(c.Status.Conditions, kind))
		}
	}
}

// Every instance has its own server_id and server_uuid and the named time zones, and only the primary is writable.
func TestReplicasAreReadOnlyWithUniqueIdentities(t *testing.T) {
	quick(featureCluster).require(t)
	e, key := shared(t)
	db, err := e.Database(t.Context(), key)
	must(t, err)
	c := status(t, e, key)
	uuids := map[string]string{}
	for _, name := range c.Status.InstanceNames {
		server, err := db.Open(name)
		must(t, err)
		var id, uuid string
		var readOnly bool
		NewWithT(t).Eventually(func() error {
			return server.QueryRowContext(t.Context(), "SELECT @@server_id, "+tested.Identity+", "+tested.ReadOnly).Scan(&id, &uuid, &readOnly)
		}, "20s", "100ms").Should(Succeed(), name)
		if other, taken := uuids[uuid]; taken {
			t.Errorf("%s and %s are both %s", name, other, uuid)
		}
		uuids[uuid] = name
		if ordinal, _ := c.InstanceOrdinal(name); id != fmt.Sprint(ordinal) {
			t.Errorf("%s has server_id %s", name, id)
		}
		if readOnly == (name == c.Status.CurrentPrimary) {
			t.Errorf("%s: %s is %t; the primary is %s", name, tested.ReadOnly, readOnly, c.Status.CurrentPrimary)
		}
		var berlin string
		must(t, server.QueryRowContext(t.Context(), "SELECT CONVERT_TZ('2026-07-01 12:00:00', 'UTC', 'Europe/Berlin')").Scan(&berlin))
		if berlin != "2026-07-01 14:00:00" {
			t.Errorf("%s converts noon UTC to %s in Berlin, want 14:00", name, berlin)
		}
		must(t, server.Close())
	}
}

// An application that writes from the start does not block the cloning of a new Cluster's replicas, although a commit
// that waits for an acknowledgement would.
func earlyWritesDoNotBlockBootstrap(t *testing.T, e *framework.Environment, key client.ObjectKey) {
	t.Helper()
	ctx, stop := context.WithCancel(t.Context())
	done := make(chan struct{})
	go func() {
		defer close(done)
		for ctx.Err() == nil {
			tryToWrite(ctx, e, key)
			select {
			case <-ctx.Done():
			case <-time.After(100 * time.Millisecond):
			}
		}
	}()
	ready(t, e, key)
	stop()
	<-done
	db, err := e.Database(t.Context(), key)
	must(t, err)
	rw, err := db.Service("rw")
	must(t, err)
	defer rw.Close()
	NewWithT(t).Eventually(func() error {
		_, err := rw.ExecContext(t.Context(), "CREATE TABLE IF NOT EXISTS early (id INT)")
		return err
	}, "20s", "200ms").Should(Succeed())
}

func tryToWrite(ctx context.Context, e *framework.Environment, key client.ObjectKey) {
	db, err := e.Database(ctx, key)
	if err != nil {
		return
	}
	rw, err := db.Service("rw")
	if err != nil {
		return
	}
	defer rw.Close()
	_, _ = rw.ExecContext(ctx, "CREATE TABLE IF NOT EXISTS early (id INT)")
}
