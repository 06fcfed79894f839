package cmd

import (
	"context"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
)

func aClaim(c *api.Cluster, name, instance string) *corev1.PersistentVolumeClaim {
	return &corev1.PersistentVolumeClaim{ObjectMeta: metav1.ObjectMeta{
		Namespace: "a", Name: name, UID: "claim", Labels: map[string]string{api.LabelCluster: c.Name, api.LabelInstance: instance},
		OwnerReferences: []metav1.OwnerReference{*metav1.NewControllerRef(c, api.GroupVersion.WithKind("Cluster"))},
	}}
}

func TestDestroyDeletesOnlyARemovedInstancesPVCs(t *testing.T) {
	c := cluster("a", "c1")
	c.Status.LatestGeneratedNode = 6
	foreign := aClaim(c, "c1-5", "c1-5")
	foreign.OwnerReferences = nil
	busy := aPod("c1-6", "x")
	w := newWorld(t, c, aClaim(c, "c1-3", "c1-3"), aClaim(c, "c1-4", "c1-4"), aClaim(c, "c1-4-binlog", "c1-4"), foreign, aClaim(c, "c1-6", "c1-6"), busy)
	claims := func() string {
		list := &corev1.PersistentVolumeClaimList{}
		if err := w.client.List(context.Background(), list, client.InNamespace("a")); err != nil {
			t.Fatal(err)
		}
		names := ""
		for _, item := range list.Items {
			names += item.Name + " "
		}
		return names
	}
	all := claims()
	for asked, want := range map[string]string{
		"c1-3": "kubectl cnmsql reinit c1 c1-3",
		"3":    "kubectl scale mysql c1 --replicas=2",
		"c1-5": "removed instances with PVCs: c1-4, c1-6",
		"9":    "removed instances with PVCs: c1-4, c1-6",
		"6":    "the Pod c1-6 still uses the PVCs",
	} {
		if out, err := w.call("destroy", "c1", asked, "--yes"); err == nil || !strings.Contains(err.Error(), want) || claims() != all {
			t.Errorf("%s: %v %s; left %s", asked, err, out, claims())
		}
	}
	if _, err := w.call("destroy", "c1", "4"); err == nil || !strings.Contains(err.Error(), "--yes") || claims() != all {
		t.Errorf("not confirmed: %v; left %s", err, claims())
	}
	if out, err := w.answer("n\n", "destroy", "4"); err == nil || !strings.Contains(out, "c1-4-binlog") || claims() != all {
		t.Errorf("declined: %v %s; left %s", err, out, claims())
	}
	if out, err := w.call("destroy", "4", "--yes"); err != nil || claims() != "c1-3 c1-5 c1-6 " {
		t.Errorf("%v %s; left %s", err, out, claims())
	}
}

// Without its status a Cluster looks as if all of its instances had been removed.
func TestDestroyLeavesEverythingWhereTheStatusWasLost(t *testing.T) {
	c := cluster("a", "c1")
	c.Status = api.ClusterStatus{}
	w := newWorld(t, c, aClaim(c, "c1-1", "c1-1"))
	if out, err := w.call("destroy", "c1", "1", "--yes"); err == nil || !strings.Contains(err.Error(), "any PVC may be in use") {
		t.Errorf("%v %s", err, out)
	}
	if err := w.client.Get(context.Background(), client.ObjectKey{Namespace: "a", Name: "c1-1"}, &corev1.PersistentVolumeClaim{}); err != nil {
		t.Error(err)
	}
}
