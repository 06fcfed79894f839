package preflight

import (
	"context"
	"fmt"
	"slices"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/equality"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	scheduling "k8s.io/component-helpers/scheduling/corev1"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// domainRule is a required term of pod affinity or anti-affinity.
type domainRule struct {
	term   corev1.PodAffinityTerm
	repels bool
	// domains are the values of the topology key where the term's Pods run.
	domains []string
}

func (r domainRule) whyNotOn(node *corev1.Node) string {
	domain, labelled := node.Labels[r.term.TopologyKey]
	switch near := labelled && slices.Contains(r.domains, domain); {
	case r.repels && near:
		return "a Pod in its " + r.term.TopologyKey + " is excluded by the required anti-affinity"
	case !r.repels && !near:
		return "no Pod in its " + r.term.TopologyKey + " matches the required pod affinity"
	}
	return ""
}

func podAffinity(pod *corev1.Pod) []corev1.PodAffinityTerm {
	if a := pod.Spec.Affinity; a != nil && a.PodAffinity != nil {
		return a.PodAffinity.RequiredDuringSchedulingIgnoredDuringExecution
	}
	return nil
}

// newRules are the terms that the present Pod lacks, and that select Pods by labels and names of namespaces alone.
func (p placement) newRules() (rules []domainRule) {
	add := func(terms func(*corev1.Pod) []corev1.PodAffinityTerm, repels bool) {
		for _, t := range terms(p.next) {
			known := slices.ContainsFunc(terms(p.present), func(old corev1.PodAffinityTerm) bool { return equality.Semantic.DeepEqual(old, t) })
			if !known && t.LabelSelector != nil && t.NamespaceSelector == nil && len(t.MatchLabelKeys)+len(t.MismatchLabelKeys) == 0 {
				if len(t.Namespaces) == 0 {
					t.Namespaces = []string{p.next.Namespace}
				}
				rules = append(rules, domainRule{term: t, repels: repels})
			}
		}
	}
	add(podAffinity, false)
	add(antiAffinity, true)
	return rules
}

// domainRules returns newRules with their domains; none if the operator may not read what they need.
func (k Checker) domainRules(ctx context.Context, p placement) (found []domainRule, _ error) {
	rules, nodes := p.newRules(), &corev1.NodeList{}
	if len(rules) == 0 {
		return nil, nil
	}
	if err := k.Live.List(ctx, nodes, fromWatchCache()); err != nil {
		return nil, unlessForbidden("listing nodes", err)
	}
	for _, r := range rules {
		selector, err := metav1.LabelSelectorAsSelector(r.term.LabelSelector)
		if err != nil {
			return nil, fmt.Errorf("reading spec.affinity: %w", err)
		}
		for _, namespace := range r.term.Namespaces {
			pods := &corev1.PodList{}
			if err := k.Live.List(ctx, pods, client.InNamespace(namespace), client.MatchingLabelsSelector{Selector: selector}, fromWatchCache()); err != nil {
				return nil, unlessForbidden("listing the Pods of namespace "+namespace, err)
			}
			r.domains = append(r.domains, p.domainsOf(r, pods.Items, nodes.Items)...)
		}
		// The first of several Pods that attract each other may go anywhere.
		if first := len(r.domains) == 0 && selector.Matches(labels.Set(p.next.Labels)); !first {
			found = append(found, r)
		}
	}
	return found, nil
}

// domainsOf leaves out the present Pod, and repelling Pods that might be preempted.
func (p placement) domainsOf(r domainRule, pods []corev1.Pod, nodes []corev1.Node) (domains []string) {
	hosts := map[string]bool{}
	for i := range pods {
		other := &pods[i]
		yields := other.DeletionTimestamp != nil || scheduling.PodPriority(other) < scheduling.PodPriority(p.present)
		if client.ObjectKeyFromObject(other) != client.ObjectKeyFromObject(p.present) && !ended(other) && (!r.repels || !yields) {
			hosts[other.Spec.NodeName] = true
		}
	}
	for i := range nodes {
		if domain, labelled := nodes[i].Labels[r.term.TopologyKey]; labelled && hosts[nodes[i].Name] {
			domains = append(domains, domain)
		}
	}
	return domains
}
