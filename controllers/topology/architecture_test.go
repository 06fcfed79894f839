package topology

import (
	"testing"

	corev1 "k8s.io/api/core/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/objects"
	"cnmsql.co/operator/controllers/topology/plan"
	"cnmsql.co/operator/internal/protocol"
)

func TestNewPodsFollowThePrimarysArchitecture(t *testing.T) {
	hasRun := func(c *api.Cluster) { c.Status.GTIDExecutedByInstance = map[string]string{"c1-2": ""} }
	for name, tc := range map[string]struct {
		change           func(*api.Cluster)
		volume, required string
		preferred        bool
	}{
		"a new replica": {change: func(*api.Cluster) {}, volume: "pv", required: "arm64"},
		"a re-clone":    {change: hasRun, required: "arm64"},
		"a restart":     {change: hasRun, volume: "pv", preferred: true},
		"MariaDB":       {change: func(c *api.Cluster) { c.Spec.Flavor = "mariadb" }},
		"the user's choice": {required: "amd64", change: func(c *api.Cluster) {
			c.Spec.Affinity.NodeSelector = map[string]string{corev1.LabelArchStable: "amd64"}
		}},
	} {
		c := aCluster()
		c.Default()
		c.Status.CurrentPrimary = "c1-1"
		tc.change(c)
		claim := objects.PVCs(c, "c1-2")[0]
		claim.Spec.VolumeName = tc.volume
		b := newBench(t, claim)
		b.instances.reports = map[string]*protocol.Report{"c1-1": {Executable: &protocol.Executable{Architecture: "arm64"}}}
		if err := b.r.do(t.Context(), c, plan.Action{Kind: plan.CreatePod, Instance: "c1-2"}); err != nil {
			t.Fatal(err)
		}
		pod := b.pod("c1-2")
		if s := pod.Spec; s.NodeSelector[corev1.LabelArchStable] != tc.required || (s.Affinity.NodeAffinity != nil) != tc.preferred {
			t.Errorf("%s: selector %v, affinity %v", name, s.NodeSelector, s.Affinity.NodeAffinity)
		}
		if pod.Annotations[api.AnnotationTemplateHash] != objects.TemplateHash(c, "c1-2", b.r.Objects) {
			t.Errorf("%s: the Pod is outdated", name)
		}
	}
}
