package limitrange

import (
	"context"
	"math"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// Memory is a container's request and limit, in bytes.
type Memory struct{ Request, Limit int64 }

// FitMemory gives a container that would get a namespace's default memory limit its own: that default or what it needs,
// whichever is more, as far as the LimitRanges admit. It keeps a limit or request that the container has. It changes
// nothing if there is no default, or if the LimitRanges cannot be read.
func FitMemory(ctx context.Context, objects client.Reader, namespace string, r *corev1.ResourceRequirements, need Memory) {
	ranges := &corev1.LimitRangeList{}
	if _, limited := r.Limits[corev1.ResourceMemory]; limited || objects.List(ctx, ranges, client.InNamespace(namespace)) != nil {
		return
	}
	rules := memoryRulesOf(ranges.Items)
	if rules.defaults.Limit == 0 {
		return
	}
	m := rules.fit(need, r.Requests.Memory().Value())
	r.Requests, r.Limits = withMemory(r.Requests, m.Request), withMemory(r.Limits, m.Limit)
}

// memoryRules combines what a namespace's LimitRanges say about memory.
type memoryRules struct {
	defaults    Memory
	least, most int64
	// ratio is the highest limit divided by its request; 0 for any.
	ratio float64
}

func memoryRulesOf(ranges []corev1.LimitRange) memoryRules {
	r := memoryRules{most: math.MaxInt64}
	for i := range ranges {
		for _, item := range ranges[i].Spec.Limits {
			r.defaults.Limit = max(r.defaults.Limit, item.Default.Memory().Value())
			r.defaults.Request = max(r.defaults.Request, item.DefaultRequest.Memory().Value())
			r.least = max(r.least, item.Min.Memory().Value())
			if most := item.Max.Memory().Value(); most > 0 {
				r.most = min(r.most, most)
			}
			if ratio := item.MaxLimitRequestRatio.Memory().AsApproximateFloat64(); ratio > 0 && (r.ratio == 0 || ratio < r.ratio) {
				r.ratio = ratio
			}
		}
	}
	return r
}

// fit returns the admitted values nearest to need. ownRequest is the container's, or 0.
func (r memoryRules) fit(need Memory, ownRequest int64) Memory {
	limit := min(max(need.Limit, r.defaults.Limit, ownRequest), r.most)
	if ownRequest > 0 {
		if r.ratio > 0 {
			limit = int64(min(float64(limit), float64(ownRequest)*r.ratio))
		}
		return Memory{ownRequest, limit}
	}
	request := max(need.Request, r.defaults.Request, r.least)
	if r.ratio > 0 {
		request = max(request, int64(math.Ceil(float64(limit)/r.ratio)))
	}
	return Memory{min(request, limit), limit}
}

func withMemory(list corev1.ResourceList, bytes int64) corev1.ResourceList {
	if list == nil {
		list = corev1.ResourceList{}
	}
	list[corev1.ResourceMemory] = *resource.NewQuantity(bytes, resource.BinarySI)
	return list
}
