package preflight

import (
	"slices"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	resourcehelper "k8s.io/component-helpers/resource"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// usage is what a Pod or PVC counts towards a ResourceQuota, under every name that a quota can use.
func usage(o client.Object) corev1.ResourceList {
	one, list := *resource.NewQuantity(1, resource.DecimalSI), corev1.ResourceList{}
	switch o := o.(type) {
	case *corev1.Pod:
		if list["count/pods"] = one; ended(o) {
			break
		}
		list[corev1.ResourcePods] = one
		for name, amount := range requests(o) {
			list[name], list["requests."+name] = amount, amount
		}
		for name, amount := range resourcehelper.PodLimits(o, resourcehelper.PodResourcesOptions{}) {
			list["limits."+name] = amount
		}
	case *corev1.PersistentVolumeClaim:
		size := *o.Spec.Resources.Requests.Storage()
		if allocated := o.Status.AllocatedResources.Storage(); allocated.Cmp(size) > 0 {
			size = *allocated
		}
		list["count/persistentvolumeclaims"], list[corev1.ResourcePersistentVolumeClaims], list[corev1.ResourceRequestsStorage] = one, one, size
		if class := o.Spec.StorageClassName; class != nil {
			prefix := corev1.ResourceName(*class + ".storageclass.storage.k8s.io/")
			list[prefix+corev1.ResourcePersistentVolumeClaims], list[prefix+corev1.ResourceRequestsStorage] = one, size
		}
	}
	return list
}

func ended(pod *corev1.Pod) bool {
	return pod.Status.Phase == corev1.PodFailed || pod.Status.Phase == corev1.PodSucceeded
}

// requests are those of the whole Pod. As in the API server, a limit without a request is also the request.
func requests(pod *corev1.Pod) corev1.ResourceList {
	pod = pod.DeepCopy()
	for _, containers := range [][]corev1.Container{pod.Spec.InitContainers, pod.Spec.Containers} {
		for i := range containers {
			r := &containers[i].Resources
			if r.Requests == nil {
				r.Requests = corev1.ResourceList{}
			}
			for name, limit := range r.Limits {
				if _, given := r.Requests[name]; !given {
					r.Requests[name] = limit
				}
			}
		}
	}
	return resourcehelper.PodRequests(pod, resourcehelper.PodResourcesOptions{})
}

// Resources are the requests and limits of a whole Pod, as those of one container.
func Resources(pod *corev1.Pod) corev1.ResourceRequirements {
	r := corev1.ResourceRequirements{Requests: requests(pod), Limits: resourcehelper.PodLimits(pod, resourcehelper.PodResourcesOptions{})}
	for name, limit := range r.Limits {
		if request := r.Requests[name]; request.Cmp(limit) > 0 {
			r.Limits[name] = request
		}
	}
	return r
}

// inScope reports whether a quota counts an object.
func inScope(q *corev1.ResourceQuota, o client.Object) bool {
	var all []corev1.ScopedResourceSelectorRequirement
	for _, scope := range q.Spec.Scopes {
		all = append(all, corev1.ScopedResourceSelectorRequirement{ScopeName: scope, Operator: corev1.ScopeSelectorOpExists})
	}
	if s := q.Spec.ScopeSelector; s != nil {
		all = append(all, s.MatchExpressions...)
	}
	return !slices.ContainsFunc(all, func(s corev1.ScopedResourceSelectorRequirement) bool { return !matchesScope(s, o) })
}

// matchesScope is false for a scope that it does not know. The dry run still names such a quota if it is exceeded.
func matchesScope(s corev1.ScopedResourceSelectorRequirement, o client.Object) bool {
	pod, ok := o.(*corev1.Pod)
	if !ok {
		claim, ok := o.(*corev1.PersistentVolumeClaim)
		return ok && s.ScopeName == corev1.ResourceQuotaScopeVolumeAttributesClass && selects(s, text(claim.Spec.VolumeAttributesClassName))
	}
	switch s.ScopeName {
	case corev1.ResourceQuotaScopeTerminating, corev1.ResourceQuotaScopeNotTerminating:
		return (pod.Spec.ActiveDeadlineSeconds != nil) == (s.ScopeName == corev1.ResourceQuotaScopeTerminating)
	case corev1.ResourceQuotaScopeBestEffort, corev1.ResourceQuotaScopeNotBestEffort:
		r := requests(pod)
		return (r.Cpu().IsZero() && r.Memory().IsZero()) == (s.ScopeName == corev1.ResourceQuotaScopeBestEffort)
	case corev1.ResourceQuotaScopePriorityClass:
		return selects(s, pod.Spec.PriorityClassName)
	case corev1.ResourceQuotaScopeCrossNamespacePodAffinity:
		return slices.ContainsFunc(affinityTerms(pod), func(t corev1.PodAffinityTerm) bool { return len(t.Namespaces) > 0 || t.NamespaceSelector != nil })
	default:
		return false
	}
}

func selects(s corev1.ScopedResourceSelectorRequirement, class string) bool {
	switch s.Operator {
	case corev1.ScopeSelectorOpIn:
		return slices.Contains(s.Values, class)
	case corev1.ScopeSelectorOpNotIn:
		return !slices.Contains(s.Values, class)
	case corev1.ScopeSelectorOpDoesNotExist:
		return class == ""
	default:
		return class != ""
	}
}

// affinityTerms are the required and preferred terms of a Pod's affinity and anti-affinity.
func affinityTerms(pod *corev1.Pod) (terms []corev1.PodAffinityTerm) {
	add := func(required []corev1.PodAffinityTerm, preferred []corev1.WeightedPodAffinityTerm) {
		terms = append(terms, required...)
		for _, t := range preferred {
			terms = append(terms, t.PodAffinityTerm)
		}
	}
	if a := pod.Spec.Affinity; a != nil && a.PodAffinity != nil {
		add(a.PodAffinity.RequiredDuringSchedulingIgnoredDuringExecution, a.PodAffinity.PreferredDuringSchedulingIgnoredDuringExecution)
	}
	if a := pod.Spec.Affinity; a != nil && a.PodAntiAffinity != nil {
		add(a.PodAntiAffinity.RequiredDuringSchedulingIgnoredDuringExecution, a.PodAntiAffinity.PreferredDuringSchedulingIgnoredDuringExecution)
	}
	return terms
}

func text(s *string) string {
	if s == nil {
		return ""
	}
	return *s
}
