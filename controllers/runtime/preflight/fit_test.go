package preflight

import (
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/component-helpers/scheduling/corev1/nodeaffinity"
)

func inZone(zone string) *corev1.NodeSelector {
	return &corev1.NodeSelector{NodeSelectorTerms: []corev1.NodeSelectorTerm{{
		MatchExpressions: []corev1.NodeSelectorRequirement{{Key: "zone", Operator: corev1.NodeSelectorOpIn, Values: []string{zone}}},
	}}}
}

func aNode(zone string) *corev1.Node {
	return &corev1.Node{
		ObjectMeta: metav1.ObjectMeta{Name: "n1", Labels: map[string]string{"zone": zone}},
		Status:     corev1.NodeStatus{Allocatable: list("cpu=4,memory=8Gi")},
	}
}

func TestANodeFitsOnlyIfTheSchedulerCouldUseIt(t *testing.T) {
	taint := func(effect corev1.TaintEffect) func(*placement, *corev1.Node) {
		return func(_ *placement, n *corev1.Node) { n.Spec.Taints = []corev1.Taint{{Key: "db", Effect: effect}} }
	}
	for _, tc := range []struct {
		name   string
		change func(*placement, *corev1.Node)
		fits   bool
	}{
		{"nothing changes", func(*placement, *corev1.Node) {}, true},
		{"500 CPUs", func(p *placement, _ *corev1.Node) { p.next = limited("cpu=500") }, false},
		{"more than the other Pod leaves", func(p *placement, _ *corev1.Node) { p.next = limited("cpu=3500m") }, false},
		{"what the present Pod frees", func(p *placement, _ *corev1.Node) { p.next = limited("cpu=3") }, true},
		{"what preemption frees", func(p *placement, _ *corev1.Node) { p.next = limited("cpu=4"); p.next.Spec.Priority = new(int32(1)) }, true},
		{"a device that the node lacks", func(p *placement, _ *corev1.Node) { p.next = limited("example.com/gpu=1") }, false},
		{"another node selector", func(p *placement, _ *corev1.Node) { p.next.Spec.NodeSelector = map[string]string{"zone": "b"} }, false},
		{"a volume in this zone", func(p *placement, _ *corev1.Node) { p.volumes = append(p.volumes, inZone("a")) }, true},
		{"a volume in another zone", func(p *placement, _ *corev1.Node) { p.volumes = append(p.volumes, inZone("b")) }, false},
		{"a taint", taint(corev1.TaintEffectNoSchedule), false},
		{"a taint that is a preference", taint(corev1.TaintEffectPreferNoSchedule), true},
		{"a tolerated taint", func(p *placement, n *corev1.Node) {
			taint(corev1.TaintEffectNoSchedule)(p, n)
			p.next.Spec.Tolerations = []corev1.Toleration{{Key: "db", Operator: corev1.TolerationOpExists}}
		}, true},
		{"a cordon", func(_ *placement, n *corev1.Node) { n.Spec.Unschedulable = true }, false},
		{"an unknown topology key", func(p *placement, _ *corev1.Node) {
			p.next.Spec.TopologySpreadConstraints = []corev1.TopologySpreadConstraint{{TopologyKey: "rack", WhenUnsatisfiable: corev1.DoNotSchedule}}
		}, false},
		{"anti-affinity becomes required", func(p *placement, _ *corev1.Node) {
			p.next.Spec.Affinity = &corev1.Affinity{PodAntiAffinity: &corev1.PodAntiAffinity{RequiredDuringSchedulingIgnoredDuringExecution: []corev1.PodAffinityTerm{
				{TopologyKey: "zone", LabelSelector: &metav1.LabelSelector{MatchLabels: p.next.Labels}},
			}}}
		}, false},
	} {
		t.Run(tc.name, func(t *testing.T) {
			p, node, other := placement{next: limited("cpu=1"), present: limited("cpu=1")}, aNode("a"), limited("cpu=1")
			p.present.Spec.NodeName, other.Name = node.Name, "c1-2"
			tc.change(&p, node)
			why := p.whyNotOn(node)
			if why == "" && !p.takesItsPlace(node) {
				why = p.whyNotBeside(node, []corev1.Pod{*p.present, *other})
			}
			if (why == "") != tc.fits {
				t.Errorf("%q; want it to fit: %t", why, tc.fits)
			}
		})
	}
}

func TestAPinnedPodNeedsANodeForAllItsVolumes(t *testing.T) {
	for second, want := range map[string]bool{"a": true, "b": false} {
		pod := placement{next: limited(""), volumes: []*corev1.NodeSelector{inZone("a"), inZone(second)}}.pinned()
		if got, err := nodeaffinity.GetRequiredNodeAffinity(pod).Match(aNode("a")); got != want || err != nil {
			t.Errorf("second volume in zone %s: %t, %v", second, got, err)
		}
	}
}
