package topology

import (
	"fmt"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	storagev1 "k8s.io/api/storage/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"cnmsql.co/operator/controllers/topology/plan"
)

func TestASuccessorKeepsItsPredecessorsZone(t *testing.T) {
	for _, tc := range []struct {
		// zones has a letter for each instance. The first is replaced.
		zones string
		mode  storagev1.VolumeBindingMode
		want  string
	}{
		{"abc", storagev1.VolumeBindingWaitForFirstConsumer, "In [a], NotIn [b c]"},
		{"aabbc", storagev1.VolumeBindingWaitForFirstConsumer, "In [a], NotIn [b]"},
		{"aab", storagev1.VolumeBindingWaitForFirstConsumer, ""},
		{"abc", storagev1.VolumeBindingImmediate, "In [a]"},
	} {
		c := aCluster()
		c.Default()
		c.Spec.Storage.StorageClass, c.Status.InstanceNames = new("new"), nil
		all := []client.Object{&storagev1.StorageClass{ObjectMeta: metav1.ObjectMeta{Name: "new"}, VolumeBindingMode: &tc.mode}}
		for n, zone := range tc.zones {
			pod := aPod(fmt.Sprint("c1-", n+1))
			pod.Spec.NodeName, c.Status.InstanceNames = pod.Name, append(c.Status.InstanceNames, pod.Name)
			all = append(all, pod, &corev1.Node{ObjectMeta: metav1.ObjectMeta{Name: pod.Name, Labels: map[string]string{corev1.LabelTopologyZone: string(zone)}}})
		}
		b := newBench(t, all...)
		b.r.Nodes = b.Live
		if err := b.r.do(t.Context(), c, plan.Action{Kind: plan.CreatePod, Instance: "c1-9", Replaces: "c1-1"}); err != nil {
			t.Fatal(err)
		}
		var rules []string
		if a := b.pod("c1-9").Spec.Affinity.NodeAffinity; a != nil {
			terms := []corev1.NodeSelectorTerm{a.PreferredDuringSchedulingIgnoredDuringExecution[0].Preference}
			if required := a.RequiredDuringSchedulingIgnoredDuringExecution; required != nil {
				terms = append(terms, required.NodeSelectorTerms...)
			}
			for _, term := range terms {
				rules = append(rules, fmt.Sprintf("%s %v", term.MatchExpressions[0].Operator, term.MatchExpressions[0].Values))
			}
		}
		if got := strings.Join(rules, ", "); got != tc.want {
			t.Errorf("%+v: the successor's zone is %q", tc, got)
		}
	}
}
