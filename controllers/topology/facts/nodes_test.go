package facts

import (
	"testing"

	corev1 "k8s.io/api/core/v1"
)

func TestOnlyAVolumeOnOneNodeIsLocal(t *testing.T) {
	in := func(key string, values ...string) []corev1.NodeSelectorRequirement {
		return []corev1.NodeSelectorRequirement{{Key: key, Operator: corev1.NodeSelectorOpIn, Values: values}}
	}
	host := corev1.NodeSelectorTerm{MatchExpressions: in(corev1.LabelHostname, "host-a")}
	claim := &corev1.PersistentVolumeClaim{}
	claim.Annotations = map[string]string{"volume.kubernetes.io/selected-node": "node-a"}
	for name, tc := range map[string]struct {
		terms []corev1.NodeSelectorTerm
		want  NodePin
	}{
		"host name":      {[]corev1.NodeSelectorTerm{host}, NodePin{Label: corev1.LabelHostname, Node: "host-a"}},
		"node name":      {[]corev1.NodeSelectorTerm{{MatchFields: in("metadata.name", "node-b")}}, NodePin{Node: "node-b"}},
		"driver's label": {[]corev1.NodeSelectorTerm{{MatchExpressions: in("lvm.example.com/node", "node-a")}}, NodePin{Label: "lvm.example.com/node", Node: "node-a"}},
		"zone":           {terms: []corev1.NodeSelectorTerm{{MatchExpressions: in(corev1.LabelTopologyZone, "zone-a")}}},
		"two hosts":      {terms: []corev1.NodeSelectorTerm{{MatchExpressions: in(corev1.LabelHostname, "host-a", "host-b")}}},
		"two terms":      {terms: []corev1.NodeSelectorTerm{host, {MatchExpressions: in(corev1.LabelHostname, "host-b")}}},
		"no affinity":    {},
	} {
		volume := &corev1.PersistentVolume{}
		if tc.terms != nil {
			volume.Spec.NodeAffinity = &corev1.VolumeNodeAffinity{Required: &corev1.NodeSelector{NodeSelectorTerms: tc.terms}}
		}
		if got, local := LocalNode(claim, volume); got != tc.want || local != (tc.want != NodePin{}) {
			t.Errorf("%s: %+v, local %t; want %+v", name, got, local, tc.want)
		}
	}
}
