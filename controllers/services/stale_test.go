package services_test

import (
	"slices"
	"testing"
	"testing/synctest"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
)

func routedPod(name, role string) *corev1.Pod {
	return &corev1.Pod{ObjectMeta: metav1.ObjectMeta{Namespace: "shop", Name: name, Labels: map[string]string{
		api.LabelCluster: "c1", api.LabelInstance: name, api.LabelRole: role, api.LabelRoutable: "true",
	}}}
}

// setStale stores the stale replicas of a Cluster of three instances, and reconciles.
func (b *bench) setStale(t *testing.T, names ...string) time.Duration {
	t.Helper()
	c := &api.Cluster{}
	if err := b.Server.Live.Get(t.Context(), key, c); err != nil {
		t.Fatal(err)
	}
	c.Status.InstanceNames, c.Status.StaleReplicas = []string{"c1-1", "c1-2", "c1-3"}, names
	if err := b.Status().Update(t.Context(), c); err != nil {
		t.Fatal(err)
	}
	return b.reconcile(t).RequeueAfter
}

func (b *bench) wantRoutes(t *testing.T, service string, want ...string) {
	t.Helper()
	pods := &corev1.PodList{}
	if err := b.Server.Live.List(t.Context(), pods, client.MatchingLabels(b.service(t, service).Spec.Selector)); err != nil {
		t.Fatal(err)
	}
	var got []string
	for _, p := range pods.Items {
		got = append(got, p.Name)
	}
	if slices.Sort(got); !slices.Equal(got, want) {
		t.Errorf("%s routes to %v, want %v", service, got, want)
	}
}

func TestReadServicesAvoidStaleReplicasWhileTheyHaveACurrentInstance(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newBench(t, routedPod("c1-1", api.RolePrimary), routedPod("c1-2", api.RoleReplica), routedPod("c1-3", api.RoleReplica))
		b.setStale(t)
		pod := &corev1.Pod{}
		if err := b.Server.Live.Get(t.Context(), client.ObjectKey{Namespace: "shop", Name: "c1-2"}, pod); err != nil || pod.Labels[api.LabelCurrent] != "" {
			t.Fatalf("without a stale replica, the Pod has the labels %v (%v)", pod.Labels, err)
		}

		wait := b.setStale(t, "c1-3")
		b.wantRoutes(t, "c1-ro", "c1-2", "c1-3") // the labels get a head start
		time.Sleep(wait)
		b.reconcile(t)
		b.wantRoutes(t, "c1-ro", "c1-2")
		b.wantRoutes(t, "c1-r", "c1-1", "c1-2")
		b.wantRoutes(t, "c1-rw", "c1-1")

		b.setStale(t, "c1-2", "c1-3")
		b.wantRoutes(t, "c1-ro", "c1-2", "c1-3")
		b.wantRoutes(t, "c1-r", "c1-1")

		b.setStale(t)
		b.wantRoutes(t, "c1-ro", "c1-2", "c1-3")
		b.wantRoutes(t, "c1-r", "c1-1", "c1-2", "c1-3")

		b.setStale(t, "c1-3")
		b.wantRoutes(t, "c1-ro", "c1-2")
		if err := b.Delete(t.Context(), pod); err != nil {
			t.Fatal(err)
		}
		b.reconcile(t)
		b.wantRoutes(t, "c1-ro", "c1-3")
	})
}
