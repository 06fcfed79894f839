package suite

import (
	"testing"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/e2e/framework"
)

// newCluster is a small Cluster in the namespace of the suite.
func newCluster(name string, instances int32) *api.Cluster {
	return tested.SmallCluster(client.ObjectKey{Namespace: namespace, Name: name}, instances)
}

// The Clusters of three that tests share. The second exists only during TestOnClustersOfTheirOwn.
const (
	first  = "c1"
	second = "c2"
)

// shared is the Cluster of three that most tests use.
func shared(t *testing.T) (*framework.Environment, client.ObjectKey) {
	t.Helper()
	return ofThree(t, first)
}

// ofThree returns a Ready Cluster of three whose replicas acknowledge, without the events of earlier tests. The first
// test that uses it creates it.
func ofThree(t *testing.T, name string) (*framework.Environment, client.ObjectKey) {
	t.Helper()
	e := environment(t)
	c := newCluster(name, 3)
	if name == first && len(labNodes(t, e)) >= 3 {
		// Otherwise a re-clone could move an instance to another's node, and a later test would drain or lose both.
		c.Spec.Affinity.PodAntiAffinityType = "required"
	}
	key := client.ObjectKeyFromObject(c)
	err := e.Client.Get(t.Context(), key, &api.Cluster{})
	if apierrors.IsNotFound(err) {
		err = e.Client.Create(t.Context(), c)
	}
	must(t, err)
	removeAfterFailure(t, e, key)
	// A test that disrupted a node may have affected it.
	if err := e.AwaitHealed(t.Context(), key, readyWithin, nil); err != nil {
		logStatus(t, e, key)
		t.Fatal(err)
	}
	must(t, e.AwaitAckers(t.Context(), key, readyWithin))
	forgetEvents(t, e, key)
	return e, key
}

// removeAfterFailure deletes a Cluster if the test fails. Its intermediate state would otherwise fail the next test
// too.
func removeAfterFailure(t *testing.T, e *framework.Environment, key client.ObjectKey) {
	t.Helper()
	t.Cleanup(func() {
		if t.Failed() {
			logStatus(t, e, key)
			remove(t, e, key)
		}
	})
}
