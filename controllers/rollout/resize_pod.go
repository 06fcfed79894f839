package rollout

import (
	"cmp"
	"fmt"
	"strings"

	corev1 "k8s.io/api/core/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/objects"
	"cnmsql.co/operator/internal/mysql/mycnf"
	"cnmsql.co/operator/internal/pod/podlayout"
	"cnmsql.co/operator/internal/pod/serverconfig"
)

// This file reads the CPU and memory of an instance's Pod, and judges whether they can change in place.

// PodSize is the size of a Pod. It shares memory with the object that it was read from.
type PodSize struct {
	// Shape is empty if the Pod lacks the annotation.
	Shape objects.Shape
	// Spec is what the server's container asks for, and Actual what the kubelet reports for it.
	Spec, Actual corev1.ResourceRequirements
	// Reserved are the init container's requests. They cannot be resized, and count for as long as the Pod exists.
	Reserved corev1.ResourceList
	// Unfinished is the kubelet's description of a resize that it has not completed. Infeasible is set if it never will.
	Unfinished string
	Infeasible bool
}

// ReadPodSize returns the size of an instance's Pod.
func ReadPodSize(pod *corev1.Pod) *PodSize {
	p := &PodSize{Shape: objects.Shape(pod.Annotations[api.AnnotationShape])}
	for i := range pod.Spec.InitContainers {
		if c := &pod.Spec.InitContainers[i]; c.Name == podlayout.ContainerBootstrap {
			p.Reserved = c.Resources.Requests
		}
	}
	for i := range pod.Spec.Containers {
		if c := &pod.Spec.Containers[i]; c.Name == podlayout.ContainerMySQL {
			p.Spec = c.Resources
		}
	}
	for i := range pod.Status.ContainerStatuses {
		if s := &pod.Status.ContainerStatuses[i]; s.Name == podlayout.ContainerMySQL && s.Resources != nil {
			p.Actual = *s.Resources
		}
	}
	for _, c := range pod.Status.Conditions {
		if c.Status == corev1.ConditionTrue && (c.Type == corev1.PodResizePending || c.Type == corev1.PodResizeInProgress && p.Unfinished == "") {
			p.Unfinished = strings.TrimSuffix(cmp.Or(c.Reason, "in progress")+": "+c.Message, ": ")
			p.Infeasible = c.Reason == corev1.PodReasonInfeasible
		}
	}
	return p
}

// AsksFor reports whether the Pod's spec has a size. It ignores further values, which a LimitRange may have added.
func (p *PodSize) AsksFor(size corev1.ResourceRequirements) bool { return includes(p.Spec, size) }

// Has reports whether the kubelet has given the Pod a size.
func (p *PodSize) Has(size corev1.ResourceRequirements) bool {
	return p.AsksFor(size) && includes(p.Actual, size) && p.Unfinished == ""
}

// Shrinks reports whether a size lowers the memory limit, and no earlier resize is about to lower it further.
func (p *PodSize) Shrinks(size corev1.ResourceRequirements) bool {
	limit := size.Limits.Memory()
	return !limit.IsZero() && limit.Cmp(*p.Actual.Limits.Memory()) < 0 && limit.Cmp(*p.Spec.Limits.Memory()) <= 0
}

func includes(all, part corev1.ResourceRequirements) bool {
	within := func(all, part corev1.ResourceList) bool {
		for name, amount := range part {
			// The kubelet reports whole bytes, and 1.1Gi has a fraction.
			has := all[name]
			if !has.Equal(amount) && (name != corev1.ResourceMemory || has.Value() != amount.Value()) {
				return false
			}
		}
		return true
	}
	return within(all.Requests, part.Requests) && within(all.Limits, part.Limits)
}

// Unsupported returns why the Pod cannot get a Cluster's CPU and memory in place; empty if it is worth trying. The API
// server has further rules, such as that the QoS class must not change.
func (p *PodSize) Unsupported(c *api.Cluster) string {
	if p.Shape != objects.ShapeOf(c) {
		return "a request or limit is added or removed"
	}
	size := objects.Size(c)
	for _, name := range []corev1.ResourceName{corev1.ResourceCPU, corev1.ResourceMemory} {
		reserved := p.Reserved[name]
		if request, found := size.Requests[name]; found && request.Cmp(reserved) < 0 {
			return fmt.Sprintf("its node would keep reserving the %s request of %s that the Pod was created with", name, &reserved)
		}
	}
	in := serverconfig.Input(c)
	in.MemoryLimitBytes = uint64(max(size.Limits.Memory().Value(), 0)) // #nosec G115 -- not negative
	if mycnf.Sets(in.Parameters, in.AdditionalFiles, "innodb_dedicated_server") {
		return "innodb_dedicated_server sizes the server only at startup"
	}
	// The kubelet checks only the present usage, and the pool may not be full yet.
	if m := in.Memory(); p.Shrinks(size) && m.Pool+in.Server.Dialect().Options.BaseMemory > m.Limit {
		return fmt.Sprintf("a buffer pool of %d MiB leaves the server too little of the memory limit of %s", m.Pool>>20, size.Limits.Memory())
	}
	return ""
}
