package preflight

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/objects"
)

// maxNodes bounds the nodes whose Pods are listed in one check. If more are candidates, one is assumed to have room.
const maxNodes = 16

// ChecksScheduling reports whether a Pod is worth keeping until its replacement is known to have a node.
func ChecksScheduling(c *api.Cluster, present *corev1.Pod) bool {
	return objects.PodReady(present) && present.Spec.NodeName != "" && c.Annotations[api.AnnotationSkipSchedulingCheck] != "true"
}

// SkipAdvice is how the user overrules a check of scheduling.
func SkipAdvice(c *api.Cluster) string {
	return fmt.Sprintf("to go ahead anyway, run kubectl annotate mysql %s %s=true", c.Name, api.AnnotationSkipSchedulingCheck)
}

// Scheduled checks that some node fits the next Pod once the present one is gone. It returns nil if so. keeps are the
// PVCs that stay.
func (k Checker) Scheduled(ctx context.Context, c *api.Cluster, present, next *corev1.Pod, keeps []*corev1.PersistentVolumeClaim) (*Refusal, error) {
	if !ChecksScheduling(c, present) {
		return nil, nil
	}
	p := placement{next: next, present: present}
	var err error
	if p.volumes, err = k.volumeAffinities(ctx, keeps); err != nil {
		return nil, err
	}
	if p.rules, err = k.domainRules(ctx, p); err != nil {
		return nil, err
	}
	// The present node nearly always fits, which saves a second dry run and a list of all nodes.
	if why, err := k.whyNoNode(ctx, p, client.MatchingFields{"metadata.name": present.Spec.NodeName}); why == "" {
		return nil, err
	}
	if p.next, err = k.asAdmitted(ctx, present, next); err != nil {
		return nil, err
	}
	why, err := k.whyNoNode(ctx, p)
	if why == "" {
		return nil, err
	}
	p.next = next
	return &Refusal{Reason: api.ReasonPodUnschedulable, Unscheduled: p.pinned(), Message: fmt.Sprintf(
		"no node fits the new Pod %s (%s): correct spec.resources or spec.affinity, or add a node; %s", next.Name, why, SkipAdvice(c))}, nil
}

// asAdmitted adds what admission would: tolerations, default requests, containers and the priority. If the API server
// does not show that, as under a tight quota, the present Pod's tolerations and priority stand in.
func (k Checker) asAdmitted(ctx context.Context, present, next *corev1.Pod) (*corev1.Pod, error) {
	unnamed := next.DeepCopy()
	unnamed.Name, unnamed.GenerateName = "", next.Name+"-"
	admitted, err := k.dryRun(ctx, unnamed)
	if pod, ok := admitted.(*corev1.Pod); ok && err == nil {
		return pod, nil
	}
	if !Rejected(err) {
		return nil, fmt.Errorf("dry run of %s: %w", describe(next), err)
	}
	unnamed.Spec.Tolerations = append(unnamed.Spec.Tolerations, present.Spec.Tolerations...)
	unnamed.Spec.Priority = present.Spec.Priority
	return unnamed, nil
}

func (k Checker) volumeAffinities(ctx context.Context, claims []*corev1.PersistentVolumeClaim) (all []*corev1.NodeSelector, _ error) {
	for _, claim := range claims {
		if claim.Spec.VolumeName == "" {
			continue
		}
		volumes := &corev1.PersistentVolumeList{}
		if err := k.Live.List(ctx, volumes, client.MatchingFields{"metadata.name": claim.Spec.VolumeName}); err != nil {
			return nil, unlessForbidden("reading PersistentVolume "+claim.Spec.VolumeName, err)
		}
		for i := range volumes.Items {
			if a := volumes.Items[i].Spec.NodeAffinity; a != nil && a.Required != nil {
				all = append(all, a.Required)
			}
		}
	}
	return all, nil
}

// whyNoNode counts the nodes by why they do not fit. It is empty if one fits, or none can be read.
func (k Checker) whyNoNode(ctx context.Context, p placement, which ...client.ListOption) (string, error) {
	nodes := &corev1.NodeList{}
	if err := k.Live.List(ctx, nodes, append(which, fromWatchCache())...); err != nil {
		return "", unlessForbidden("listing nodes", err)
	}
	counts, listed := map[string]int{}, 0
	for i := range nodes.Items {
		node := &nodes.Items[i]
		why := p.whyNotOn(node)
		if why == "" && !p.takesItsPlace(node) && listed < maxNodes {
			listed++
			pods := &corev1.PodList{}
			if err := k.Live.List(ctx, pods, client.MatchingFields{"spec.nodeName": node.Name}, fromWatchCache()); err != nil {
				return "", unlessForbidden("listing the Pods of node "+node.Name, err)
			}
			why = p.whyNotBeside(node, pods.Items)
		}
		if why == "" {
			return "", nil
		}
		counts[why]++
	}
	var parts []string
	for _, why := range slices.Sorted(maps.Keys(counts)) {
		parts = append(parts, fmt.Sprintf("%d of %d: %s", counts[why], len(nodes.Items), why))
	}
	return strings.Join(parts, "; "), nil
}

// fromWatchCache spares etcd a list that spans the Kubernetes cluster.
func fromWatchCache() client.ListOption {
	return &client.ListOptions{Raw: &metav1.ListOptions{ResourceVersion: "0"}}
}
