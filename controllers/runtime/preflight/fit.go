package preflight

import (
	"fmt"
	"maps"
	"slices"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/equality"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	scheduling "k8s.io/component-helpers/scheduling/corev1"
	"k8s.io/component-helpers/scheduling/corev1/nodeaffinity"
	"k8s.io/klog/v2"
)

// placement is a Pod that needs a node. Its rules are a subset of the scheduler's, so the scheduler also rejects every
// node that they reject. Each returns a phrase that follows "2 of 3: ", or "" if the node fits.
type placement struct {
	next, present *corev1.Pod
	// volumes are the node affinities of the volumes that it keeps.
	volumes []*corev1.NodeSelector
	rules   []domainRule
}

// whyNotOn judges a node as if it were empty.
func (p placement) whyNotOn(node *corev1.Node) string {
	for _, s := range p.volumes {
		if ok, _ := scheduling.MatchNodeSelectorTerms(node, s); !ok {
			return "cannot attach its volumes"
		}
	}
	if ok, _ := nodeaffinity.GetRequiredNodeAffinity(p.next).Match(node); !ok {
		return "not selected by spec.affinity"
	}
	taints := node.Spec.Taints
	if node.Spec.Unschedulable {
		taints = append(slices.Clone(taints), corev1.Taint{Key: corev1.TaintNodeUnschedulable, Effect: corev1.TaintEffectNoSchedule})
	}
	binding := func(t *corev1.Taint) bool { return t.Effect != corev1.TaintEffectPreferNoSchedule }
	if taint, found := scheduling.FindMatchingUntoleratedTaint(klog.Logger{}, taints, p.next.Spec.Tolerations, binding, true); found {
		return "taint " + taint.Key + " is not tolerated"
	}
	for _, key := range p.topologyKeys() {
		if _, labelled := node.Labels[key]; !labelled {
			return "no label for the topology key " + key
		}
	}
	for _, r := range p.rules {
		if why := r.whyNotOn(node); why != "" {
			return why
		}
	}
	return p.lacks(node.Status.Allocatable, "allocatable")
}

// topologyKeys are the labels that a node must have.
func (p placement) topologyKeys() (keys []string) {
	for _, s := range p.next.Spec.TopologySpreadConstraints {
		if s.WhenUnsatisfiable == corev1.DoNotSchedule {
			keys = append(keys, s.TopologyKey)
		}
	}
	for _, t := range podAffinity(p.next) {
		keys = append(keys, t.TopologyKey)
	}
	return keys
}

// lacks names a request of the Pod that exceeds what there is.
func (p placement) lacks(there corev1.ResourceList, kind string) string {
	needs := requests(p.next)
	for _, name := range slices.Sorted(maps.Keys(needs)) {
		if need := needs[name]; need.Cmp(there[name]) > 0 {
			return fmt.Sprintf("less than the requested %s of %s %s", &need, name, kind)
		}
	}
	return ""
}

// takesItsPlace reports whether the Pod fits where the present one is, whatever else runs on that node.
func (p placement) takesItsPlace(node *corev1.Node) bool {
	return node.Name == p.present.Spec.NodeName && p.lacks(requests(p.present), "") == "" &&
		equality.Semantic.DeepEqual(antiAffinity(p.next), antiAffinity(p.present))
}

// whyNotBeside judges a node with its Pods. Those that the new Pod would preempt do not count.
func (p placement) whyNotBeside(node *corev1.Node, pods []corev1.Pod) string {
	free, policy := node.Status.Allocatable.DeepCopy(), p.next.Spec.PreemptionPolicy
	for i := range pods {
		other := &pods[i]
		preempted := scheduling.PodPriority(other) < scheduling.PodPriority(p.next) && (policy == nil || *policy != corev1.PreemptNever)
		if other.Namespace == p.present.Namespace && other.Name == p.present.Name || ended(other) || other.DeletionTimestamp != nil || preempted {
			continue
		}
		if slices.ContainsFunc(antiAffinity(p.next), func(t corev1.PodAffinityTerm) bool { return p.repels(t, other, node) }) {
			return "a Pod there is excluded by the required anti-affinity"
		}
		for name, amount := range requests(other) {
			if left, there := free[name]; there {
				free[name] = minus(left, amount)
			}
		}
	}
	return p.lacks(free, "free")
}

// repels judges only the terms that select by labels within the Pod's own namespace.
func (p placement) repels(t corev1.PodAffinityTerm, other *corev1.Pod, node *corev1.Node) bool {
	_, labelled := node.Labels[t.TopologyKey]
	plain := len(t.Namespaces)+len(t.MatchLabelKeys)+len(t.MismatchLabelKeys) == 0 && t.NamespaceSelector == nil
	selector, err := metav1.LabelSelectorAsSelector(t.LabelSelector)
	return labelled && plain && err == nil && other.Namespace == p.next.Namespace && selector.Matches(labels.Set(other.Labels))
}

func antiAffinity(pod *corev1.Pod) []corev1.PodAffinityTerm {
	if a := pod.Spec.Affinity; a != nil && a.PodAntiAffinity != nil {
		return a.PodAntiAffinity.RequiredDuringSchedulingIgnoredDuringExecution
	}
	return nil
}

// pinned is the Pod with the node affinities of its volumes added to its own.
func (p placement) pinned() *corev1.Pod {
	pod := p.next.DeepCopy()
	for _, volume := range p.volumes {
		if pod.Spec.Affinity == nil {
			pod.Spec.Affinity = &corev1.Affinity{}
		}
		if pod.Spec.Affinity.NodeAffinity == nil {
			pod.Spec.Affinity.NodeAffinity = &corev1.NodeAffinity{}
		}
		a := pod.Spec.Affinity.NodeAffinity
		a.RequiredDuringSchedulingIgnoredDuringExecution = intersect(a.RequiredDuringSchedulingIgnoredDuringExecution, volume)
	}
	return pod
}

// intersect selects the nodes that both select. a may be nil.
func intersect(a, b *corev1.NodeSelector) *corev1.NodeSelector {
	if a == nil {
		return b
	}
	both := &corev1.NodeSelector{}
	for _, s := range a.NodeSelectorTerms {
		for _, t := range b.NodeSelectorTerms {
			both.NodeSelectorTerms = append(both.NodeSelectorTerms, corev1.NodeSelectorTerm{
				MatchExpressions: slices.Concat(s.MatchExpressions, t.MatchExpressions), MatchFields: slices.Concat(s.MatchFields, t.MatchFields),
			})
		}
	}
	return both
}
