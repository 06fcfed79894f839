package v1alpha1

import (
	"context"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/pod/limitrange"
)

// This file gives a new Cluster a CPU request. On a busy node, a Pod without one may get no CPU for a whole lease duration.

// annotationDefaultCPU is the request that a Cluster gets whenever its spec sets no CPU. It is chosen once, at creation.
const annotationDefaultCPU = "mysql.cnmsql.co/default-cpu-request"

const (
	milliCPUPerGiB = 100
	minMilliCPU    = 100
	maxMilliCPU    = 2000
)

// cpuDefault returns the default request of a Cluster, or nil if it has none. stored is nil for a new Cluster, which gets
// none if the LimitRanges cannot be read: a wrong request would keep its Pods from being created.
func cpuDefault(ctx context.Context, objects client.Reader, c, stored *api.Cluster) *resource.Quantity {
	if stored != nil {
		return recordedCPU(stored)
	}
	if objects == nil || setsCPU(c) {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, 3*relatedTimeout)
	defer cancel()
	r := c.Spec.Resources
	gibibytes := max(r.Limits.Memory().Value(), r.Requests.Memory().Value()) >> 30
	milli := min(max(gibibytes*milliCPUPerGiB, minMilliCPU), maxMilliCPU)
	requests := corev1.ResourceList{corev1.ResourceCPU: *resource.NewMilliQuantity(milli, resource.DecimalSI)}
	if !limitrange.FitCPU(ctx, objects, c.Namespace, requests) {
		return nil
	}
	return requests.Cpu()
}

// recordedCPU returns nil if the annotation is absent or invalid. Its length is limited, because a huge exponent is slow to parse.
func recordedCPU(c *api.Cluster) *resource.Quantity {
	text := c.Annotations[annotationDefaultCPU]
	if len(text) > len("999999m") {
		return nil
	}
	if q, err := resource.ParseQuantity(text); err == nil && q.Sign() > 0 {
		return &q
	}
	return nil
}

func setsCPU(c *api.Cluster) bool {
	_, requested := c.Spec.Resources.Requests[corev1.ResourceCPU]
	_, limited := c.Spec.Resources.Limits[corev1.ResourceCPU]
	return requested || limited
}

// defaultCPURequest stores a default request, which may be nil. It removes that request once the user sets a lower limit,
// because an apply cannot remove a field that its manifest never had.
func defaultCPURequest(c *api.Cluster, request *resource.Quantity) {
	if request == nil {
		return
	}
	metav1.SetMetaDataAnnotation(&c.ObjectMeta, annotationDefaultCPU, request.String())
	r := &c.Spec.Resources
	switch limit, limited := r.Limits[corev1.ResourceCPU]; {
	case !setsCPU(c):
		if r.Requests == nil {
			r.Requests = corev1.ResourceList{}
		}
		r.Requests[corev1.ResourceCPU] = *request
	case limited && limit.Cmp(*request) < 0 && r.Requests.Cpu().Equal(*request):
		delete(r.Requests, corev1.ResourceCPU)
	}
}
