package labtest

import (
	"context"
	"testing"
	"time"

	"github.com/onsi/gomega"
	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/e2e/framework"
)

// MakePrimary switches over to an instance, and waits until every replica acknowledges.
func MakePrimary(t *testing.T, e *framework.Environment, key client.ObjectKey, name string) {
	t.Helper()
	if Status(t, e, key).Status.CurrentPrimary != name {
		Plugin(t, e, key, "promote", key.Name, name, "--wait")
	}
	Must(t, e.AwaitUnharmed(t.Context(), key, ReadyWithin, nil))
	Must(t, e.AwaitAckers(t.Context(), key, ReadyWithin))
	gomega.NewWithT(t).Eventually(func() *api.PrimaryTransition { return Status(t, e, key).Status.PrimaryTransition }, "60s", "200ms").Should(gomega.BeNil())
}

// ExpendablePrimary moves the primary to a node without the operator's leader and DNS, and returns its Pod.
func ExpendablePrimary(t *testing.T, e *framework.Environment, key client.ObjectKey) *corev1.Pod {
	t.Helper()
	p, err := e.Expendable(t.Context(), key)
	Must(t, err)
	if p == nil {
		t.Fatal("each instance shares its node with another, the operator's leader or DNS")
	}
	MakePrimary(t, e, key, p.Name)
	return p
}

// AwaitSuccessor waits for a primary other than old.
func AwaitSuccessor(t *testing.T, e *framework.Environment, key client.ObjectKey, old string) {
	t.Helper()
	_, err := e.AwaitPrimary(t.Context(), key, old, ReadyWithin)
	Must(t, err)
}

// GroupIsWhole waits until the Cluster is Ready and all its instances are ONLINE members.
func GroupIsWhole(t *testing.T, e *framework.Environment, key client.ObjectKey) {
	t.Helper()
	Must(t, e.AwaitWholeGroup(t.Context(), key, ReadyWithin))
}

// GroupStatus is status.groupReplication; empty if there is none.
func GroupStatus(t *testing.T, e *framework.Environment, key client.ObjectKey) api.GroupReplicationStatus {
	t.Helper()
	if g := Status(t, e, key).Status.GroupReplication; g != nil {
		return *g
	}
	return api.GroupReplicationStatus{}
}

// GroupMembers polls for the names in the last agreed view.
func GroupMembers(t *testing.T, e *framework.Environment, key client.ObjectKey) func() []string {
	return func() (names []string) {
		for _, m := range GroupStatus(t, e, key).Members {
			names = append(names, m.Instance)
		}
		return names
	}
}

// GroupContainer is an instance's container on its node.
func GroupContainer(t *testing.T, e *framework.Environment, key client.ObjectKey, name string) framework.Container {
	t.Helper()
	return framework.Container{Node: Pod(t, e, key, name).Spec.NodeName, Namespace: key.Namespace, Name: "mysql", Pod: name}
}

// GroupIsolate partitions instances from everything but their own nodes, until reconnect or the end of the test.
func GroupIsolate(t *testing.T, e *framework.Environment, key client.ObjectKey, names ...string) (reconnect func()) {
	t.Helper()
	var isolated []framework.Container
	for _, name := range names {
		isolated = append(isolated, GroupContainer(t, e, key, name))
	}
	reconnect = func() {
		for _, c := range isolated {
			// The container may be restarting.
			Must(t, framework.Await(context.WithoutCancel(t.Context()), "the end of the partition of "+c.Pod, time.Minute,
				func(ctx context.Context) (bool, string, error) { return true, "", e.Lab.Reconnect(ctx, c) }))
		}
		isolated = nil
	}
	t.Cleanup(reconnect)
	for _, c := range isolated {
		Must(t, e.Lab.Isolate(t.Context(), c))
	}
	return reconnect
}
