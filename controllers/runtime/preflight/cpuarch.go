package preflight

import (
	"cmp"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/labels"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/protocol"
)

// The code in cpuarch*.go keeps Pods on the CPU architecture of the server that they clone, because MySQL's CLONE does not copy
// between architectures.
//
// The architecture is added when a Pod is created. It is in no revision or template hash, so it restarts no instance.
// A user's own nodeSelector for the architecture always wins.

// Architecture is a value of the node label kubernetes.io/arch. The empty Architecture constrains nothing.
type Architecture string

// ArchitectureToClone returns the architecture that a clone of donor needs. It is empty if any will do, or if donor is nil.
func ArchitectureToClone(c *api.Cluster, donor *protocol.Report) Architecture {
	d, err := flavor.DialectOf(flavor.Flavor(c.Spec.Flavor))
	if err != nil || len(d.Errors.ClonePlatform) == 0 || donor == nil || donor.Executable == nil {
		return ""
	}
	return Architecture(donor.Executable.Architecture)
}

// Require is for a Pod that would fail on any other architecture.
func (n Architecture) Require(pod *corev1.PodSpec) {
	if n != "" {
		pod.NodeSelector = labels.Merge(labels.Set{corev1.LabelArchStable: string(n)}, pod.NodeSelector)
	}
}

// Prefer is for a Pod that must start even if its volume or the user's rules put it elsewhere. The scheduler normalizes
// weights, so the lowest one counts fully unless the user has preferences too.
func (n Architecture) Prefer(pod *corev1.PodSpec) {
	if n == "" || pod.NodeSelector[corev1.LabelArchStable] != "" {
		return
	}
	pod.Affinity = cmp.Or(pod.Affinity.DeepCopy(), &corev1.Affinity{})
	pod.Affinity.NodeAffinity = cmp.Or(pod.Affinity.NodeAffinity, &corev1.NodeAffinity{})
	terms := &pod.Affinity.NodeAffinity.PreferredDuringSchedulingIgnoredDuringExecution
	*terms = append(*terms, corev1.PreferredSchedulingTerm{Weight: 1, Preference: corev1.NodeSelectorTerm{
		MatchExpressions: []corev1.NodeSelectorRequirement{{Key: corev1.LabelArchStable, Operator: corev1.NodeSelectorOpIn, Values: []string{string(n)}}},
	}})
}
