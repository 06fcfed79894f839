// Package limitrange fits default resources to the LimitRanges of a namespace.
package limitrange

import (
	"context"
	"math"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// FitCPU changes a CPU request to the nearest that a namespace admits. It reports false, and changes nothing, if the
// LimitRanges cannot be read.
func FitCPU(ctx context.Context, objects client.Reader, namespace string, requests corev1.ResourceList) bool {
	ranges := &corev1.LimitRangeList{}
	if objects.List(ctx, ranges, client.InNamespace(namespace)) != nil {
		return false
	}
	requests[corev1.ResourceCPU] = *resource.NewMilliQuantity(withinRanges(requests.Cpu().MilliValue(), ranges.Items), resource.DecimalSI)
	return true
}

// withinRanges returns the request nearest to milli that LimitRanges admit for a container without a CPU limit of its own.
func withinRanges(milli int64, ranges []corev1.LimitRange) int64 {
	var items []corev1.LimitRangeItem
	for i := range ranges {
		items = append(items, ranges[i].Spec.Limits...)
	}
	most, defaultLimit := int64(math.MaxInt64), int64(0)
	for _, item := range items {
		if limit := item.Default.Cpu().MilliValue(); limit > 0 {
			most, defaultLimit = min(most, limit), max(defaultLimit, limit)
		}
	}
	for _, item := range items {
		milli = max(milli, item.Min.Cpu().MilliValue())
		if ratio := item.MaxLimitRequestRatio.Cpu().MilliValue(); ratio > 0 {
			milli = max(milli, (defaultLimit*1000+ratio-1)/ratio)
		}
	}
	return min(milli, most)
}
