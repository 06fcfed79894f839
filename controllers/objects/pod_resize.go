package objects

import (
	"strings"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/pod/podlayout"
)

// Shape is the value of api.AnnotationShape. It has a hash of the Pod's inputs without CPU and memory, then the names of
// the CPU and memory values that are set.
type Shape string

// ShapeOf returns the shape of the Pods that are built from a Cluster's spec.
func ShapeOf(c *api.Cluster) Shape {
	rest := *c
	rest.Spec.Resources = *c.Spec.Resources.DeepCopy()
	size := Size(c)
	var set []string
	for _, name := range []corev1.ResourceName{corev1.ResourceCPU, corev1.ResourceMemory} {
		delete(rest.Spec.Resources.Requests, name)
		delete(rest.Spec.Resources.Limits, name)
		if _, found := size.Requests[name]; found {
			set = append(set, "requests."+string(name))
		}
		if _, found := size.Limits[name]; found {
			set = append(set, "limits."+string(name))
		}
	}
	return Shape(rest.PodRevision() + ":" + strings.Join(set, ","))
}

// Resembles reports whether two Pods differ at most in CPU and memory.
func (s Shape) Resembles(other Shape) bool {
	a, _, _ := strings.Cut(string(s), ":")
	b, _, _ := strings.Cut(string(other), ":")
	return a == b
}

// Size is the CPU and memory of the server's container. As in the API server, a limit without a request is also the
// request.
func Size(c *api.Cluster) corev1.ResourceRequirements {
	all, size := resources(c), corev1.ResourceRequirements{Requests: corev1.ResourceList{}, Limits: corev1.ResourceList{}}
	for _, name := range []corev1.ResourceName{corev1.ResourceCPU, corev1.ResourceMemory} {
		if limit, found := all.Limits[name]; found {
			size.Requests[name], size.Limits[name] = limit, limit
		}
		if request, found := all.Requests[name]; found {
			size.Requests[name] = request
		}
	}
	// 1.1Gi has a fraction of a byte, with which the kubelet may not report a resize as finished.
	for _, list := range []corev1.ResourceList{size.Requests, size.Limits} {
		if memory, found := list[corev1.ResourceMemory]; found {
			list[corev1.ResourceMemory] = *resource.NewQuantity(memory.Value(), memory.Format)
		}
	}
	return size
}

// ResizedTemplateHash is the AnnotationTemplateHash of a Pod that has been resized to its instance's revision. A Pod from
// another operator image stays outdated.
func ResizedTemplateHash(c *api.Cluster, pod *corev1.Pod, o Options) string {
	for i := range pod.Spec.InitContainers {
		if install := &pod.Spec.InitContainers[i]; install.Name == podlayout.ContainerBootstrap && !mayMirror(install.Image, o.OperatorImage) {
			o.OperatorImage = install.Image
		}
	}
	return TemplateHash(c, pod.Name, o)
}
