package suite

import (
	"testing"

	. "github.com/onsi/gomega"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/e2e/framework"
)

// The main path: a new Cluster is seeded from a running one under writes, waits for its demotion, and takes over.
func aReplicaClusterTakesOver(t *testing.T, e *framework.Environment, source client.ObjectKey) {
	secret := &corev1.Secret{ObjectMeta: metav1.ObjectMeta{Namespace: namespace, Name: "regions"}, StringData: map[string]string{"password": "secret"}}
	must(t, e.Client.Create(t.Context(), secret))
	c := newCluster("standby", 1)
	before := status(t, e, source)
	after := before.DeepCopy()
	pair(after, c.Name, false)
	must(t, e.Client.Patch(t.Context(), after, client.MergeFrom(before)))
	pair(c, source.Name, true)
	standby := create(t, e, c)
	explainReplica(t, e, source)
	explainReplica(t, e, standby)
	app := startApplicationOf(t, e, source, source.Name+"-rw", "standby-rw")
	ready(t, e, standby)
	awaitReplicaReason(t, e, standby, api.ReasonFollowing)
	NewWithT(t).Expect(endpoints(t, e, named(standby, "standby-rw"))).To(BeEmpty())

	setReplica(t, e, standby, false)
	awaitReplicaReason(t, e, standby, api.ReasonSourceWritable)
	setReplica(t, e, source, true)
	app.expectTurns(t, source.Name+"-rw", "standby-rw")
	app.expectNothingLost(t, status(t, e, source).Status.CurrentPrimary, "standby-1")
}
